using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests that a mirror stays whole and private, and that people can work at its site afterward.</summary>
public sealed class TakeoverTests : IAsyncLifetime
{
    private const string Start = """
        cat > functions <<'END'
        a() { on site-a eos "$@"; }
        b() { on site-b eos "$@"; }
        put() { echo "$3" | $1 cp -s - "$2"; }
        field() { $1 mirror status /eos/$1/$2 -m | grep -oP " $3=\K\S+"; }
        synced_after() {
            local now=$EPOCHSECONDS
            [[ $($1 mirror status /eos/$1/$2 -m) =~ state=in-sync\ lag=([0-9]+) ]] && ((now - BASH_REMATCH[1] > $3))
        }
        in_sync() { soon synced_after $1 $2 $EPOCHSECONDS; }
        # connect VERB SITE OTHER-SITE TREE OPTION...
        connect() {
            $3 token --path /eos/$3/$4/ --tree --owner root --expires ${LIFE:-365d} > token
            $2 mirror $1 /eos/$2/$4 --from http://site-$3:8000 /eos/$3/$4 --token-file token "${@:5}"
        }
        END
        source functions; link 0
        for site in a b; do start site-$site --set eos.instance=$site --set eos.gateway.snapshots=off; done
        for site in a b; do $site network plain on; done
        """;

    private readonly LongLink _sites = new();

    public Task InitializeAsync() => _sites.RunAsync(Start);

    public async Task DisposeAsync() => await _sites.DisposeAsync();

    [SiteFact("python3", "curl")]
    public Task Followed_users_work_after_a_failover_and_nobody_gets_the_files_of_another() =>
        _sites.RunAsync(
            """
            a user add ann bob gone --quota 1G; a team add lab bob; b user add eve --home /eos/b/eve
            put "a -r ann ann" /eos/a/home/ann/diary private; put a /eos/a/teams/lab/plan plan
            a -r bob bob mkdir /eos/a/home/bob/d; put "a -r bob bob" /eos/a/home/bob/d/thesis text
            a tree add /eos/a/home; a tree add /eos/a/teams
            fails 'uid 70000 is ann there and eve here' connect add b a home
            connect add b a home --force --accounts; in_sync b home
            fails errc= b -r eve eve cat /eos/b/home/ann/diary
            has 'closed the files.*uid 70000' b health; has 'cannot follow user ann' b health
            has 'state=disabled.*home=/eos/b/home/bob' b user show bob -m; fails followed b user enable bob
            fails 'another path with --home' b user add new; lacks new b user ls
            b user add new --home /eos/b/new; has uid=70004 b user show new -m
            a user rm gone; a quota set -g 99 -v 1M -p /eos/a/home/bob
            a rm -r -F --no-confirmation /eos/a/home/gone; in_sync b home; lacks gone b user ls
            fails errc=30 b mv /eos/b/home /eos/b/other
            connect add b a teams --force; in_sync b teams
            LIFE=1d connect peer a b home; has 'token for the other site that expires' a health
            echo wrong > token; fails 'cannot be followed' a mirror peer /eos/a/home --token-file token

            for tree in home teams; do b mirror promote /eos/b/$tree --force; done
            has '^bob .*#invitation=' b mirror invite; is plan "$(b -r bob bob cat /eos/b/teams/lab/plan)"
            b -r bob bob rm /eos/b/home/bob/d/thesis; has thesis b -r bob bob recycle ls
            head -c 3000000 /dev/urandom > large; fails quota b -r bob bob cp large /eos/b/home/bob/
            b user disable bob; a mirror follow /eos/a/home --accounts; in_sync a home
            soon has 'eos user disable bob' a health
            is private "$(a -r ann ann cat /eos/a/home/ann/diary)"; is 0 "$(field a home conflicts)"
            fails 'specify --accounts' a mirror set /eos/a/home

            b team leave lab bob; b mirror demote /eos/b/home
            fails "user disable bob', 'eos team leave lab bob', or add --force" a mirror promote /eos/a/home
            has state=in-sync a mirror status /eos/a/home -m; is private "$(a cat /eos/a/home/ann/diary)"
            a user disable bob; fails "run 'eos team leave lab bob'" a mirror promote /eos/a/home
            a team leave lab bob; is "success: /eos/a/home takes writes" "$(a mirror promote /eos/a/home)"
            put "a -r ann ann" /eos/a/home/ann/diary again
            """
        );

    [SiteFact("python3", "curl")]
    public Task A_membership_that_returns_through_a_mirror_revives_no_share() =>
        _sites.RunAsync(
            """
            A=/eos/a/all B=/eos/b/all
            for user in ann bob; do a user add $user --home $A/$user; done; a team add lab ann --directory $A/lab
            a -r ann ann mkdir $A/ann/own; a -r ann ann mkdir $A/lab/plans; a tree add $A
            connect add b a all --accounts; in_sync b all; connect peer a b all
            a mirror demote $A; b mirror promote $B; a mirror follow $A
            for path in ann/own lab/plans; do b -r ann ann share add $B/$path --with bob; done
            b mirror demote $B; a mirror promote $A
            a team leave lab ann; b mirror follow $B --accounts; soon lacks ann b team ls
            has lab/plans b share ls --all

            a team join lab ann; soon has ann b team ls

            lacks lab/plans b share ls --all; has ann/own b share ls --all
            """
        );

    [SiteFact("python3", "curl")]
    public Task A_mirror_repairs_its_files_limits_its_use_and_keeps_versions_through_a_failback() =>
        _sites.RunAsync(
            """
            for site in a b; do
                $site s3 key add | grep -oP 'AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=\K\S+' | paste -sd: > $site.key
            done
            s3() { on site-$1 curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u $(< $1.key) \
                -H x-amz-content-sha256:UNSIGNED-PAYLOAD "${@:3}" "http://site-$1:8003/$2"; }
            store() { s3 $1 $2 -X PUT --data-binary $3 "${@:4}" -D - | grep -oiP 'x-amz-version-id: \K[^\r]+'; }
            versions() { s3 $1 'box?versions=' | grep -oP '<(VersionId|IsLatest)>[^<]+' | xargs; }
            A=/eos/a/s3 B=/eos/b/s3
            s3 a box -X PUT -H x-amz-bucket-object-lock-enabled:true
            first=$(store a box/k one -H x-amz-object-lock-legal-hold:ON); second=$(store a box/k two)
            put a $A/box/by-file one; store a box/deleted one; s3 a box/deleted -X DELETE
            a mkdir -p $A/d/e $A/v; a attr set sys.versioning=3 $A/v; put a $A/v/f one; put a $A/v/f two
            yes MARK | head -c 2000000 > large || true; a ln $A/link lost; a cp large $A/lost
            a user add ann --home $A/ann; a team add lab ann --directory $A/lab; put a $A/lab/plan plan
            a -r ann ann mkdir $A/ann/d; put "a -r ann ann" $A/ann/d/thesis text
            a mkdir $A/open $A/opened; put a $A/open/f text; put a $A/opened/f text; a chmod 700 $A/opened
            mkdir in; echo text > in/one; ln in/one in/two; a sync in /eos/a/links; a mv /eos/a/links $A/links
            a tree add $A; connect add b a s3; in_sync b s3; connect peer a b s3
            store a box/k three; s3 a "box/k?versionId=$second" -X DELETE; in_sync b s3
            is "$(versions a)" "$(versions b)"; is one "$(s3 b "box/k?versionId=$first")"
            has '>ON<' s3 b "box/k?legal-hold=&versionId=$first"

            lose() { grep -rlx MARK site-b.disk | xargs rm; }
            lose; is "success: 1 differences were repaired" "$(b mirror verify $B)"; b cat $B/lost | cmp - large
            in_sync b s3; lose; soon has MARK b cat $B/lost

            b mirror set $B --bwlimit 200K; head -c 30000000 /dev/urandom > slow; b mirror pause $B
            a chmod 700 $A/d; a cp slow $A/d/e/slow; put a $A/d/e/small text; b mirror resume $B
            soon has text b cat $B/d/e/small; is 1 "$(field b s3 waiting)"; fails errc= b -r 4001 4001 cat $B/d/e/small
            b mirror set $B --bwlimit 0; in_sync b s3; b cat $B/d/e/slow | cmp - slow
            for state in 1 2 3 4 5 6 7; do put a $A/log $state; soon has $state b cat $B/log; done
            a rm $A/link $A/d/e/slow; in_sync b s3; kept=$(field b s3 kept)/replaced
            states() { [[ $(b ls $kept | grep -c '\.log$') = [45] ]]; }; soon states
            has "sys.mirror.path=.$B/link" b attr ls "$kept/$(b ls $kept | grep '\.link$')"
            b mirror set $B --max-replaced 1M; soon has 'paused.*limit' b health; b mirror set $B --max-replaced 0
            in_sync b s3

            b mirror pause $B; put a $A/log only-at-a; a chmod 600 $A/lab/plan
            a chmod 700 $A/open; a chmod 600 $A/links/one; b mirror promote $B --force
            b mv $B/open $B/moved; put b $B/moved/new text; b chmod 755 $B/opened
            put b $B/log new; put b $B/d/e/small new; b rm $B/v/f; store b box/k four
            b user add ann --uid 70000 --gid 70000 --home $B/ann --quota 1M; b team add lab ann --directory $B/lab
            is plan "$(b -r ann ann cat $B/lab/plan)"; fails quota b -r ann ann cp large $B/ann/
            b -r ann ann rm $B/ann/d/thesis; has thesis b -r ann ann recycle ls
            a mirror follow $A; in_sync a s3; is 4 "$(field a s3 conflicts)"; has '4 conflicts' a health
            other() { a -r 4001 4001 cat $A/$1; }; a mirror verify $A; is text "$(other opened/f)"
            for file in moved/f moved/new links/one links/two; do fails errc= other $file; done
            is "$(versions b)" "$(versions a)"; is one "$(s3 a "box/k?versionId=$first")"
            lacks sys.v a ls -a $A/v; a rm "$(field a s3 kept)/conflicts/*"; soon has conflicts=0 a mirror status -m
            soon other moved/new; soon other links/two
            """
        );
}
