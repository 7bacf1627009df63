using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests two single-node instances, 100 ms apart, that mirror a directory or a whole instance.</summary>
public sealed class MirrorTests : IAsyncLifetime
{
    private const string CreateFiles = """
        cat > functions <<'END'
        A=/eos/a/lab B=/eos/b/lab
        a() { on site-a eos "$@"; }
        b() { on site-b eos "$@"; }
        put() { echo "$3" | $1 cp -s - "$2"; }
        field() { $1 mirror status -m | grep -oP " $2=\K\S+"; }
        synced_after() {
            local now=$EPOCHSECONDS
            [[ $($1 mirror status -m) =~ state=in-sync\ lag=([0-9]+) ]] && ((now - BASH_REMATCH[1] > $2))
        }
        in_sync() { soon synced_after ${1:-b} $EPOCHSECONDS; }
        differences() {
            a sync $A copy-a --delete --widen > said && b sync $B copy-b --delete --widen > said &&
                rsync -naHAXci --modify-window=-1 --delete copy-a/ copy-b/ || echo failed
        }
        same() { in_sync "$@"; silent differences; }
        END
        source functions; link 100
        mkdir -p in/d/e m; head -c 3000000 /dev/urandom > in/d/large; echo secret > in/private; chmod 600 in/private
        echo linked > in/d/f; ln in/d/f in/d/e/hard; ln -s d/f in/link; mkfifo in/pipe; chown -R 4001:4002 in
        a sync in $A; a attr set sys.acl=u:4005:rx $A/d; a attr set sys.lru.expire.match=tmp:1d $A/d
        """;

    private readonly LongLink _sites = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _sites.DisposeAsync();

    [SiteFact("python3", "rsync", "curl", "openssl")]
    public async Task A_mirror_follows_random_changes_despite_crashes_and_network_partitions()
    {
        await _sites.StartTwoInstancesAsync("--set eos.feed.max-rows=2000");
        await _sites.RunAsync(CreateFiles);
        await _sites.RunAsync(
            """
            a vid anonymous off; b vid anonymous off
            fails 'eos tree rm --snapshots /eos/a' a tree add $A
            a tree rm --snapshots /eos/a; b tree rm --snapshots /eos/b
            a tree add $A --feed; a token --path $A/ --tree --owner root --expires 365d > a.token
            b mirror add $B --from https://site-a:8443 $A --token-file a.token --authority a.pem --accounts; same
            has u:4005:rx b attr ls $B/d; lacks lru b attr ls $B/d
            fails 'errc=30' put b $B/new text; fails 'errc=30' b rm $B/private; fails 'errc=30' b chmod 777 $B/d
            fails 'errc=30' b mv $B/d $B/e; fails 'errc=18' a mv $A/d /eos/a/out
            soon has 'eos_mirror_lag_seconds.*pid:' on site-b curl -s site-b:8000/metrics
            lacks /eos/ on site-b curl -s site-b:8000/metrics

            mkdir many; (cd many; seq 300 | split -l 1 -a 3); a sync many $A/many; same; bytes=$(field b bytes)
            a mv $A/many $A/d/e/moved; a mv $A/d/large $A/large; same; is $bytes "$(field b bytes)"
            put a $A/large replaced; same; has 3000000 b ls -l "$(field b kept)/replaced"

            a mount m --path $A; change() { python3 $SUPPORT/random-changes.py $PWD/m $1 60; }
            a rm -r --no-confirmation $A/d/e/moved; change 1; same
            change 2 & writer=$!; sleep 0.5; crash site-b; start site-b; wait $writer; same
            link cut; change 3; link 100; change 4 & writer=$!; sleep 0.5; crash site-a; start site-a; wait $writer
            same
            is "success: 0 differences were repaired" "$(b mirror verify $B)"

            a recycle config --add-bin $A; a sync in $A/back; same; a rm -r --no-confirmation $A/back; same
            a recycle restore "$(a recycle ls --all -m | grep "$A/back" | grep -oPm1 'restore-key=\K\S+')"
            put a $A/back/d/e/later text; same; has later b ls $B/back/d/e

            b mirror pause $B; files=$(field b files); cursor=$(a changes $A --since now | cut -d' ' -f2)
            mkdir flood; (cd flood; seq 1100 | xargs touch); a sync flood $A/flood
            a rm -r -F --no-confirmation $A/flood
            put a $A/last text; soon has errc=116 a changes $A --since $cursor
            # The walk meets the new link before the file's first name.
            ln m/back/d/e/later m/linked
            b mirror resume $B; same; is $((files + 1)) "$(field b files)"
            a mv $A/linked $A/renamed; a rm $A/back/d/f; same; is linked "$(b -r 4001 4002 cat $B/back/d/e/hard)"

            # The feed does not report a change above the tree.
            reads() { b -r 4006 4006 cat $B/last 2>&1 || true; }; has text reads
            a chmod 700 /eos/a; soon has errc=13 reads; a chmod 755 /eos/a; soon has text reads
            """
        );
    }

    [SiteFact("python3", "rsync", "curl", "openssl")]
    public async Task Failover_and_failback_lose_no_acknowledged_file()
    {
        await _sites.StartMirrorGuideAsync();
        await _sites.RunAsync(CreateFiles);
        await _sites.FollowAsync(Guide.Mirror, "Set up the mirror");
        await _sites.RunAsync("put 'a -r ann ann' /eos/a/teams/physics/plan agreed; same");
        await _sites.FollowAsync(Guide.Mirror, "Prepare the way back");
        await _sites.RunAsync(
            """
            link cut; put a $A/only-a first; put a $A/d/f changed-at-a; crash site-a
            """
        );
        Assert.Contains("it lacks the changes", await _sites.FollowAsync(Guide.Runbook, "A site is lost"));
        await _sites.FollowAsync(Guide.Mirror, "Let the users in");
        await _sites.RunAsync(
            """
            is agreed "$(b -r bob bob cat /eos/b/teams/physics/plan)"; put 'b -r cem cem' /eos/b/home/cem/new text
            put b $B/only-b second; put b $B/private changed-at-b; b mv $B/d/e $B/e
            start site-a; put a $A/d/late third; link 100
            soon has state=demoted a mirror status -m; fails 'errc=30' put a $A/refused text; has demoted a health
            """
        );
        await _sites.FollowAsync(Guide.Runbook, "The lost site is back");
        await _sites.RunAsync(
            """
            same a; test "$(field a bytes)" -lt 1000; is "second changed-at-b" "$(a cat $A/only-b $A/private | xargs)"
            a sync "$(field a kept)/conflicts" conflicts --widen
            for text in first changed-at-a third; do grep -rx $text conflicts; done
            for i in $(seq 1000); do put b $B/w$i $i 2> /dev/null || break; echo $i > acknowledged; done &
            soon test -e acknowledged
            """
        );
        await _sites.FollowAsync(Guide.Mirror, "Move the writers to the other site");
        await _sites.RunAsync(
            """
            last=$(cat acknowledged); is $last "$(a cat $A/w$last)"; put a $A/again fourth; same
            is 0 "$(field b conflicts)"; is text "$(a -r cem cem cat /eos/a/home/cem/new)"

            a backup --folder $PWD/backups > made; put a $A/after-backup fifth; same; crash site-a
            eos restore "$(grep -oP '^success: \K\S+' made)" --data $PWD/site-a --cluster a-2 > restored
            start site-a
            soon has restored b mirror status; is fifth "$(b cat $B/after-backup)"
            """
        );
    }
}
