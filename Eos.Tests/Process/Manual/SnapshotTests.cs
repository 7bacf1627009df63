using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the snapshots of the first-day instance, on three machines. Each test has its own users.</summary>
public sealed class SnapshotTests(SiteNetwork site) : IClassFixture<SiteNetwork>
{
    [SiteFact("curl")]
    public Task No_snapshot_has_a_gap_or_lacks_an_acknowledged_write_while_nodes_are_killed() =>
        site.RunAsync(
            """
            enroll kim; H=/eos/dev/home/kim; as kim eos mkdir $H/d{0,1,2}; echo 0 >acknowledged; echo text >text
            for ((i = 1; ; i++)); do
              [ ! -e enough ] || break
              until DAV=https://host$((RANDOM % 3 + 1)):8444 dav kim $H/d$((i % 3))/$i -m 20 -T text >/dev/null 2>&1
              do sleep 0.1; done
              echo $i >next; mv next acknowledged
            done & writer=$!
            take() {
              local name=k$((++count)) last=$(<acknowledged)
              soon on $1 eos snapshot create /eos/dev $name; echo $name $last >>taken
            }
            count=0
            for pair in host1:host2 host2:host3 host3:host1; do
              victim=${pair%:*} other=${pair#*:}
              take $other; kill -9 $(<$victim/node); take $other; take $other
              on $victim systemctl; soon on $victim eos ls /eos/dev; take $victim
              soon web https://$victim:8445/minio/health/ready
            done
            touch enough; wait $writer
            while read -r name last; do
              admin find -f $H/.snap/$name | sed 's,.*/,,' | sort -n >found
              seq $(wc -l <found) | cmp - found; test $(wc -l <found) -ge $last
              admin snapshot rm /eos/dev $name
            done <taken
            test $(<acknowledged) -gt 12
            """
        );

    [SiteFact("curl")]
    public Task The_allowance_stops_a_mount_that_keeps_rewriting_a_file_until_the_snapshots_are_gone() =>
        site.RunAsync(
            """
            enroll una; H=/eos/dev/home/una; as una sh -ec "mkdir m; eos mount m --path $H"
            admin snapshot pause /eos/dev; admin snapshot allowance /eos/dev 10%; admin quota set -g 99 -v 1M -p $H
            head -c 300K /dev/urandom >data
            for name in u1 u2 u3 u4; do as una eos cp /mnt/data $H/f || true; admin snapshot create /eos/dev $name; done
            admin cp /mnt/data $H/g; admin snapshot create /eos/dev u5; admin rm -F $H/g
            is_full() { [[ $(admin health || true) = *"snapshot allowance for the home of una"* ]]; }
            soon is_full
            ! as una dd if=/mnt/data of=m/f conv=notrunc,fsync || exit 1
            for name in u{1..5}; do echo snapshot rm /eos/dev $name; done | admin -b
            soon as una eos cp /mnt/data $H/f
            admin snapshot allowance /eos/dev 100%; admin snapshot resume /eos/dev
            """
        );

    [SiteFact("curl")]
    public Task Writes_go_on_while_snapshots_are_created() =>
        site.RunAsync(
            """
            enroll lea; H=/eos/dev/home/lea; as lea sh -ec "mkdir m; eos mount m --path $H"
            head -c 200M /dev/urandom >large; as lea eos cp /mnt/large $H/log; admin snapshot create /eos/dev before
            (for i in $(seq 12); do admin snapshot create /eos/dev w$i; done; touch created) & creator=$!
            as lea sh -ec 'echo appended >>m/log; sync m/log'
            as lea bash -ec '
              echo kept >m/removed; exec 3<m/removed 4>>m/journal; rm m/removed
              for ((i = 1; i < 20; i++)); do
                echo $i >&4; sync m/journal; echo $i >m/saved; echo $i >>m/lines
              done
              until [ -e /mnt/created ]; do echo x >>m/busy; done
              [ "$(cat <&3)" = kept ]'
            wait $creator
            for name in journal lines; do seq 19 | cmp - <(as lea eos cat $H/$name); done
            for i in $(seq 12); do
              as lea cat m/.snap/w$i/lines >found 2>/dev/null || true; seq $(wc -l <found) | cmp - found
            done
            as lea cat m/.snap/before/log | cmp - large; is appended "$(as lea tail -c 9 m/log)"
            fails Read-only as lea touch m/.snap/before/log; fails Read-only as lea rm -f m/.snap/before/log
            test "$(as lea stat -c %i m/log)" != "$(as lea stat -c %i m/.snap/w12/log)"
            for name in before w{1..12}; do echo snapshot rm /eos/dev $name; done | admin -b
            """
        );

    [SiteFact("curl", "aws", "xrdcp", "chromium", "node")]
    public Task Every_protocol_reads_old_data_after_compaction_a_drain_and_a_lost_disk_and_nothing_is_left() =>
        site.RunAsync(
            """
            enroll max; H=/eos/dev/home/max; as max sh -ec "mkdir m; eos mount m --path $H"
            mkdir -p tree/d; head -c 3M /dev/urandom >tree/large; for i in $(seq 30); do echo "file $i" >tree/d/$i; done
            as max cp -r /mnt/tree m/; s3 max s3api create-bucket --bucket old
            s3 max s3 cp --quiet --recursive tree s3://old/
            admin snapshot create /eos/dev then; admin snapshot schedule /eos/dev off
            admin snapshot ls -m | sed -nE '/name=then /d; s,.*name=(\S+).*,snapshot rm /eos/dev \1,p' | admin -b
            admin rm -r -F --no-confirmation $H/tree; s3 max s3 rm --quiet --recursive s3://old/
            holds() { [[ $(admin snapshot ls -m) = *"held.files=$1 "* ]]; }
            soon holds 62

            pack() { admin fileinfo --fullpath $H/.snap/then/tree/d/7 | grep -oP 'eospacks/[^@]+' | sort; }
            first=$(pack); is_compacted() { [ "$(pack)" != "$first" ]; }
            mkdir filler; head -c 15M /dev/urandom | split -b 60K - filler/
            admin cp -r /mnt/filler $H/; admin rm -r -F --no-confirmation $H/filler
            test "$first"; soon is_compacted; soon holds 62

            second=$(admin fs ls -m | grep host2 | grep -oP ' id=\K\d+')
            for host in host1 host2; do on $host mkdir /srv/more; admin fs add $host /srv/more; done
            says() { [[ $(admin health) = *"$1"* ]]; }
            gone() { lacks " id=$1 " admin fs ls -m; }
            admin fs retire 1; soon gone 1; soon says 'health: OK'
            on host2 sh -c 'mv /srv/eos /srv/dead; mkdir /srv/eos'; soon says "filesystem $second is broken"
            admin fs replace $second; soon says 'health: OK'

            as max diff -r /mnt/tree m/.snap/then/tree
            as max eos cat $H/.snap/then/tree/large | cmp - tree/large
            is 'file 7' "$(dav max $H/.snap/then/tree/d/7)"; has then "$(dav max $H/.snap/ -X PROPFIND -H Depth:1)"
            s3 max s3 cp --quiet --recursive s3://old/.snap/then/ by-s3; diff -r tree by-s3
            is '' "$(s3 max s3 ls s3://old/)"
            mkdir authorities; cp ca.pem authorities; openssl rehash authorities
            by_root() {
              local token=$(as max eos token --path $1 --tree --expires 1d)
              X509_CERT_DIR=authorities xrdcp -s "roots://host3:1094/$H/.snap/then/tree/large?authz=$token" -
            }
            by_root $H/.snap/ | cmp - tree/large; ! by_root $H/ >/dev/null 2>&1 || exit 1
            browse open:https://host1:8443/console/ type:user=max "type:password=max's password" \
              'click:Log in with password' see:max \
              "open:https://host1:8443/console/#entry?path=$H" see:Versions click:then see:tree \
              "open:https://host1:8443/console/#entry?path=$H" see:then \
              click:Restore see:Newer 'click:Restore from the snapshot' see:Restored
            as max diff -r /mnt/tree m/tree

            admin snapshot purge $H/tree/large --yes; soon holds 61
            admin snapshot rm /eos/dev then
            soon holds 0; admin ns check
            admin snapshot disable /eos/dev; soon lacks . admin ls /eos/dev/proc/snapshots
            admin snapshot schedule /eos/dev hourly=24 daily=30
            """
        );

    [SiteFact("curl", "chromium", "node")]
    public Task A_forced_restore_replaces_only_the_named_files_and_narrows_their_modes() =>
        site.RunAsync(
            """
            enroll ida; H=/eos/dev/home/ida; as ida sh -ec "mkdir m; eos mount m --path $H"
            as ida sh -ec 'mkdir m/d; cd m/d; for f in a b c fixed opened; do echo $f >$f; done; mkfifo pipe
              chmod 444 fixed; chmod 600 opened'
            admin snapshot create /eos/dev links
            as ida sh -ec 'cd m/d; ln -f a b; echo work >c; ln c ../kept; chmod 666 opened
              rm -f fixed; echo other >fixed; chmod 444 fixed'
            has ' 4 entries restored' "$(as ida eos snapshot restore $H/d links --force)"
            is 'a b c fixed work' "$(as ida eos cat $H/d/{a,b,c,fixed} $H/kept | xargs)"
            is 'a b c fixed opened pipe' "$(as ida ls -A m/d | xargs)"; is 600 "$(as ida stat -c %a m/d/opened)"
            has ' 0 entries restored' "$(as ida eos snapshot restore $H/d links --force)"
            as ida sh -ec 'echo newer >m/d/c'
            browse open:https://host1:8443/console/ type:user=ida "type:password=ida's password" \
              'click:Log in with password' see:ida "open:https://host1:8443/console/#entry?path=$H/d/c" see:links \
              click:Restore see:Replaces 'click:Restore from the snapshot' see:Restored
            is c "$(as ida eos cat $H/d/c)"
            as ida eos recycle restore --replace $H/d/c; is newer "$(as ida eos cat $H/d/c)"
            echo text >text; fails 403 dav ida $H/d/.snap -T text
            admin snapshot rm /eos/dev links
            """
        );
}
