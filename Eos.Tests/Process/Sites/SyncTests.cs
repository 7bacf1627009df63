using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>eos sync</c> between local trees and three nodes, and verifies the results with rsync.</summary>
[Collection(nameof(TreeCopyCollection))]
public sealed class SyncTests(MountedInstance eos)
{
    private const string Tree = """
        mkdir -p in/d/e in/empty in/closed; cd in; head -c 3000000 /dev/urandom > d/large; : > none
        for name in a 'b c' $'line\nbreak' $'\xe9' -x; do echo "$name" > "./$name"; done; echo secret > d/private
        ln a d/e/hard; ln -s ../a d/link; ln -s pid:1 odd; mkfifo pipe; mknod null c 1 3; echo x > closed/f
        chown 4001:4002 a d/private d/e; chown -h 4003 d/link; chmod 600 d/private; chmod 4751 ./-x; chmod 3775 d/e
        python3 - <<'END'
        import os, struct
        entries = (1, 6, -1), (2, 4, 4005), (4, 0, -1), (0x10, 4, -1), (0x20, 0, -1)
        acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *one) for one in entries)
        os.setxattr("b c", "system.posix_acl_access", acl); os.setxattr("empty", "system.posix_acl_default", acl)
        os.setxattr("d", "user.acl", b"z:rwx"); os.setxattr("a", "user.a b=c", bytes(range(256)) * 4)
        END
        chmod 555 closed; touch -d 1960-01-01 none; touch -hd @1234567890.123456789 d/link d; cd ..
        trap 'rm -rf in out' EXIT
        same() { silent rsync -naHAXci --modify-window=-1 --delete "$1/" "$2/"; }
        """;

    [FuseFact("python3", "rsync")]
    public Task A_tree_survives_a_round_trip_and_a_second_run_changes_nothing() =>
        eos.RunAsync(
            $$"""
            {{Tree}}
            eos sync in $E/t --dry-run | grep -x "create $E/t/d/e/hard"; fails errc=2 eos ls $E/t
            eos sync in $E/t; eos sync $E/t out; same in out
            changes() { find $A/t out -printf '%C@ %p\n' | md5sum; }; before=$(changes)
            synced() { eos sync "$@" -v | sed '/ unchanged/d'; }
            for how in "" --checksum; do
                silent synced in $E/t $how
                silent synced $E/t out $how
            done
            uncache; is "$before" "$(changes)"
            fails denied as 4005 cat $A/t/d/private; is 'b c' "$(as 4005 cat "$A/t/b c")"
            fails denied as 4006 touch $A/t/d/f

            cd in; echo more >> a; rm d/large pipe; mkdir pipe; chmod 640 none; rm -r empty; echo file > empty
            rm d/e/hard; cp -p a d/e/hard; ln -sf other odd
            touch -r 'b c' ../time; echo 'B C' > 'b c'; touch -r ../time 'b c'; cd ..
            fails 'use --delete to replace it' eos sync in $E/t; eos stat $E/t/d/large
            eos sync in $E/t --delete --checksum; eos sync $E/t out --delete --checksum; same in out
            """
        );

    [FuseFact("rsync")]
    public Task A_killed_run_is_resumed() =>
        eos.RunAsync(
            """
            for d in $(seq 20); do mkdir -p in/$d; (cd in/$d; seq 30 | split -l 1); done
            for pair in "in $E/t" "$E/t out"; do
                eos sync $pair -v --jobs 2 > log & soon grep -q /xa log; kill -9 $! || true; wait $! || true
                eos sync $pair; rm log
            done
            silent rsync -naci --delete in/ out/
            """
        );

    [FuseFact]
    public Task A_failure_causes_no_deletion_and_access_is_never_widened() =>
        eos.RunAsync(
            """
            mkdir -p in/d nothing; echo text > in/d/f; echo secret > in/private; echo team > in/group
            chmod 600 in/private; chmod 640 in/group; chown -R 4001:4002 in
            eos -r 4001 4001 sync in $E/own; is "600 600" "$(stat -c %a $A/own/private $A/own/group | xargs)"
            fails 'would remove everything' eos sync nothing $E/own --delete
            chmod 0 $A/own/d; mkdir -p out/d; echo kept > out/d/f
            fails "$E/own/d" eos -r 4001 4001 sync $E/own out --delete; is kept "$(cat out/d/f)"

            printf 'user 4001 4007 # ann\r\n' > map; eos sync in $E --map map; uncache; is 755 "$(stat -c %a $B)"
            is "4007 4002" "$(stat -c '%u %g' $A/private)"; fails denied as 4005 cat $A/private
            eos attr set 'sys.acl=u:4005:!r' $E/d
            fails '--widen to copy it' eos sync $E back; test ! -e back/d; eos sync $E back --widen; test -e back/d/f
            echo text > 'in/.sys.a#.z'; fails 'name is reserved' eos sync in $E/own
            for to in own new; do fails 'name is reserved' eos sync in $E/$to --dry-run; done
            echo 'user ann 5' > map; fails 'line 1' eos sync in $E --map map; fails 'must be local' eos sync in out
            """
        );

    [FuseFact]
    public Task The_permissions_of_a_target_expose_nothing_that_was_private() =>
        eos.RunAsync(
            """
            mkdir -p in/closed; for name in public group private closed/f; do echo text > in/$name; done
            chmod 640 in/group; chmod 600 in/private; chmod 700 in/closed
            eos mkdir $E/shared; eos attr set sys.acl=u:4005:rx $E/shared
            fails 'in/group: skipped because the ACL' eos sync in $E/shared/t
            is "closed private public" "$(cd $A/shared/t; find * | sort | xargs)"
            fails denied as 4005 cat $A/shared/t/private; eos sync in $E/shared/t --widen; eos stat $E/shared/t/closed/f

            eos mkdir $E/open; eos attr rm sys.permissions $E/open; eos chmod 755 $E/open
            fails 'because the mode' eos sync in/closed $E/open
            chmod 604 in/public; fails 'in/public: skipped' eos sync in $E/open; fails errc=2 eos ls $E/open/f
            """
        );

    [FuseFact("setfacl")]
    public Task Homes_and_team_directories_keep_their_permissions_and_no_existing_directory_is_opened() =>
        eos.RunAsync(
            """
            mkdir -p in/d; echo text > in/d/f; eos user add ann --home $E/ann; eos team add lab ann --directory $E/lab
            access() { getfacl -pn $B/ann $B/lab; }; before=$(access)
            eos -r ann ann sync in $E/ann; eos sync in $E/ann --widen; eos -r ann ann sync in $E/lab; eos sync in $E/lab
            mkdir all; cp -r in all/ann; eos sync all $E --widen; uncache; is "$before" "$(access)"
            chmod 700 in; fails 'would let other users read' eos sync in $E/lab; chmod 755 in

            eos sync in $E/t; mkdir -m 700 out
            eos sync $E/t/d out 2>&1 | grep 'warning: .*stays closed'; is 700 "$(stat -c %a out)"
            chmod 700 $A/t/d; echo new > in/d/g
            fails 'd: stays closed' eos sync in $E/t; is "700 new" "$(stat -c %a $B/t/d) $(cat $B/t/d/g)"
            eos sync in $E/t --widen; uncache; is 755 "$(stat -c %a $B/t/d)"

            chmod 644 in/d/g; eos chmod 600 $E/t/d/g; echo newer > in/d/g
            eos sync in $E/t 2>&1 | grep 'g: stays private'; uncache
            is "600 newer" "$(stat -c %a $B/t/d/g) $(cat $B/t/d/g)"
            eos sync in $E/t --widen; uncache; is 644 "$(stat -c %a $B/t/d/g)"

            chmod 750 in; chgrp 4001 in; eos mkdir $E/group; eos attr rm sys.permissions $E/group
            eos chmod 750 $E/group; eos chown 0:4002 $E/group
            fails 'would let other users read' eos sync in $E/group
            eos mkdir $E/rules $E/linked; eos attr set sys.acl=u:4005:rx $E/rules; eos attr link $E/rules $E/linked
            fails 'because the ACL' eos sync in $E/linked/t
            """
        );

    [FuseFact]
    public Task A_directory_is_narrowed_before_its_files_arrive_and_removals_come_last() =>
        eos.RunAsync(
            """
            mkdir in; echo old > in/old; eos sync in $E/t; eos sync $E/t out
            rm in/old; chmod 700 in; echo secret > in/a; head -c 3000000 /dev/zero > in/large
            for pair in "in $E/t $B/t" "$E/t out out"; do
                set -- $pair; eos sync $1 $2 --delete --bwlimit 10K & soon test -e $3/a; kill -9 $!; wait $! || true
                test -e $3/old; closed() { [ $(stat -c %a $1) = 700 ]; }; soon closed $3; test ! -e $3/large
                eos sync $1 $2 --delete; uncache; is "a large" "$(ls -A $3 | xargs)"
            done
            """
        );

    [FuseFact]
    public Task Removals_respect_exclusions_and_limits_and_refuse_a_wrong_source() =>
        eos.RunAsync(
            """
            mkdir -p in/d in/cache disk/lost+found; touch in/{a,b.tmp,d/a,d/b.tmp,cache/a}; eos sync in $E/t
            eos sync in $E/t --dry-run --exit-code --delete; rm -r in/d in/cache/a; touch in/new.tmp
            code=0; eos sync in $E/t --dry-run --exit-code || code=$?; is 1 $code
            fails 'would remove everything' eos sync disk $E/t --delete
            fails '4 entries exceed --max-delete 3' eos sync in $E/t --delete --max-delete 3 --exclude new.tmp
            eos sync in $E/t --delete --max-delete 1 --exclude '*.tmp' --exclude /cache/
            is "a b.tmp cache cache/a d d/b.tmp" "$(cd $B/t; find * | sort | xargs)"

            ln -s $A/t/cache link; fails overlap eos sync link $E/t --delete; fails overlap eos sync $E/t/cache $B/t --delete
            fails overlap eos sync $A/t $E/t/new; eos sync $A/t $E/other --delete
            fails 'requires --dry-run' eos sync in $E/t --exit-code; fails 'must be a rate' eos sync in $E/t --bwlimit fast
            """
        );

    [FuseFact("rsync")]
    public Task Hard_links_follow_the_source_and_keep_their_names_and_versions() =>
        eos.RunAsync(
            """
            both() { eos sync in $E/t; eos sync $E/t out; silent rsync -naHci in/ out/; silent rsync -naHci out/ in/; }
            eos attr set sys.versioning=5 $E; mkdir in; echo one > in/a; both; echo second > in/a; echo own > in/own
            for name in b c d; do ln in/a in/$name; done; both
            cp -p in/a in/x; mv in/x in/c; ln -f in/c in/d; both; is 2 "$(stat -c %h out/a)"
            echo third > in/a; both; eos find -f "$E/t/.sys.v#.a" | xargs -n1 eos cat | grep -x one

            cp -al out snapshot; eos sync $E/t out | grep '^0 created, 0 replaced, 0 updated'
            chmod 600 in/own; both; is 644 "$(stat -c %a snapshot/own)"

            head -c 200000 /dev/zero > in/a; while :; do touch in/a; done & trap "kill $!" EXIT
            fails 'has changed' eos sync in $E/t --bwlimit 100K; is "third third" "$(cat $B/t/a $B/t/b | xargs)"
            """
        );

    [FuseFact]
    public Task A_file_without_a_readable_replica_is_copied_again() =>
        eos.RunAsync(
            """
            mkdir in; for name in known unknown; do { echo "$N-$name"; head -c 2000000 /dev/urandom; } > in/$name; done
            eos sync in $E/t; find $ROOT/data -path '*/fst/*' -type f -size +1000k -exec grep -l "^$N-" {} + | xargs rm
            lost() { ! eos cat $E/t/known > /dev/null && eos fileinfo $E/t/known | grep -q locations::lost; }; soon lost
            eos sync in $E/t -v | grep -x "replace $E/t/known"; eos sync in $E/t --checksum; diff -r in $B/t
            """
        );

    [FuseFact]
    public Task A_file_is_replaced_although_it_and_its_directory_are_read_only_for_their_owner() =>
        eos.RunAsync(
            """
            mkdir -p in/d; echo one > in/d/f; chmod 444 in/d/f; chmod 555 in/d; chown -R 4001:4001 in
            eos -r 4001 4001 sync in $E/t; echo longer > in/d/f; eos -r 4001 4001 sync in $E/t
            is "longer 555" "$(cat $B/t/d/f) $(stat -c %a $B/t/d)"
            """
        );

    [FuseFact]
    public Task A_sync_creates_versions_uses_the_recycle_bin_and_stops_at_the_quota() =>
        eos.RunAsync(
            """
            mkdir in; echo one > in/f; echo gone > in/g; chown -R 4001:4001 in
            sync() { eos -r 4001 4001 sync in $E "$@"; }
            eos chown 4001:4001 $E; eos attr set sys.versioning=3 $E; eos recycle config --add-bin $E; sync
            echo second > in/f; rm in/g; sync --delete
            is 1 "$(eos ls "$E/.sys.v#.f" | wc -l)"; eos recycle ls --all -m | grep "restore-path=$E/g"
            eos quota set -u 4001 -v 100k -p $E --enforce; head -c 300000 /dev/zero > in/f; chown 4001 in/f
            refused() { ! sync 2> said && grep -i quota said; }; refused; is second "$(cat $B/f)"
            mv in/f in/renamed; fails 'nothing was removed' sync --delete; is second "$(eos cat $E/f)"
            """
        );

    [FuseFact("curl")]
    public Task A_bucket_is_imported_with_metadata_and_tags_and_stays_private() =>
        eos.RunAsync(
            """
            eval "export $(eos s3 key add | grep -o 'AWS_\(ACCESS_KEY_ID\|SECRET_ACCESS_KEY\)=\S*' | xargs)"
            export AWS_ENDPOINT_URL=http://$(eos status | grep -oPm1 ' s3=\K\S+') NO_PROXY='*' no_proxy='*'
            s3() { curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY \
                -H x-amz-content-sha256:UNSIGNED-PAYLOAD "${@:2}" "$AWS_ENDPOINT_URL/$1"; }
            s3 old -X PUT; s3 new -X PUT; head -c 3000000 /dev/urandom > large; echo text > small
            s3 old/d/large -T large; s3 old/a%20b%2Bc -T small; s3 old/empty/ -X PUT -d ''
            s3 old/f -T small -H x-amz-meta-color:red -H x-amz-tagging:k=v -H content-type:text/x-own
            eos sync s3://old $E/t --owner 4001:4002; cmp large $A/t/d/large; is text "$(cat "$A/t/a b+c")"
            is "4001 700 4001 600" "$(stat -c '%u %a' $A/t/empty $A/t/f | xargs)"
            eos sync s3://old $E/t | grep '^0 created, 0 replaced, 0 updated, 0 removed'
            eos sync s3://old $E/t --widen --owner 4003:4003 | grep ' 0 unchanged'
            uncache; is "4003 755 4003 644" "$(stat -c '%u %a' $B/t/empty $B/t/f | xargs)"
            fails overlap eos sync s3://old/d /eos/dev/s3/old --delete; s3 old/f
            eos sync s3://old/ /eos/dev/s3/new
            heads() { s3 $1/f -I | grep -i '^etag\|^x-amz-meta\|^content-type' | sort; }
            is "$(heads old)" "$(heads new)"; heads new | grep red; s3 'new/f?tagging=' | grep '<Value>v<'

            s3 'new?versioning=' -X PUT -d '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
            s3 new/gone/below/f -T small; eos sync s3://old /eos/dev/s3/new --delete | grep ' 1 removed, .* 0 failed'
            eos sync s3://old /eos/dev/s3/new --delete | grep ' 0 removed, .* 0 failed'
            s3 'new?prefix=gone&versions=' | grep '<DeleteMarker>'
            mkdir linked; echo text > linked/a; ln linked/a linked/b; eos sync linked /eos/dev/s3/new/linked
            eos sync linked /eos/dev/s3/new/linked | grep ' 3 unchanged'; is text "$(s3 new/linked/b)"

            s3 old/f -X DELETE; s3 old/d -T small
            fails 'a directory has the same name' eos sync s3://old $E/t --delete
            fails errc=2 eos ls $E/t/f; eos cat $E/t/d/large | cmp large
            fails 'no key has this prefix' eos sync s3://old/none $E/t --delete
            AWS_SECRET_ACCESS_KEY=wrong fails 'errc=13' eos sync s3://old $E/t --delete; eos stat $E/t/d/large
            AWS_ENDPOINT_URL= fails 'specify --endpoint' eos sync s3://old $E/t
            """
        );

    [FuseFact("xrootd", "python3")]
    public Task A_tree_is_imported_from_an_XRootD_server() =>
        eos.RunAsync(
            """
            mkdir -p old/t/d/empty old/t/closed run; head -c 3000000 /dev/urandom > old/t/d/large; : > old/t/none
            echo text > 'old/t/a b'; echo text > old/t/closed/f; touch -d 2020-01-01 old/t/d/large
            chown -R 4001 old run
            port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
            printf '%s\n' "oss.localroot $L/old" "all.export /" "all.adminpath $L/run" "all.pidpath $L/run" \
                "xrootd.chksum adler32" "xrd.port $port" > run/conf
            setpriv --reuid 4001 --regid 4001 --clear-groups xrootd -c run/conf > log 2>&1 & trap "kill -9 $!" EXIT
            soon grep -q 'initialization completed' log; url=root://127.0.0.1:$port//t

            eos sync $url $E/t --widen; diff -r old/t $A/t; is 644 "$(stat -c %a $A/t/none)"
            is "$(stat -c %Y old/t/d/large)" "$(stat -c %Y $A/t/d/large)"
            eos sync $url $E/t --checksum | grep '^0 created, 0 replaced, 0 updated, 0 removed'
            chmod 0 old/t/closed; rm old/t/none; fails "$url/closed" eos sync "$url?authz=secret" $E/t --delete
            eos stat $E/t/closed/f; eos stat $E/t/none; [[ $said != *secret* ]]
            eos sync $url $E/t --delete --exclude closed; eos stat $E/t/closed/f; fails errc=2 eos ls $E/t/none
            ln -s .. old/t/d/up; ln -s .. old/t/up; fails 'link to a directory above' eos sync $url $E/t --exclude closed
            is $E/t/d/large "$(eos find -f $E/t | grep /large)"
            fails overlap eos sync root://$(eos status | grep -oPm1 ' root=\K\S+')/$E/t/d?authz=$TOKEN $E/t --delete
            fails 'errc=2' eos sync $url/missing $E/t --delete
            """
        );

    [FuseFact("xrootd", "cmsd", "python3", "unshare")]
    public Task All_data_servers_of_a_redirector_are_listed_and_one_that_fails_prevents_removals() =>
        eos.RunAsync(
            """
            ports=($(python3 -c 'import socket; print(*[s.getsockname()[1] for s in [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]])'))
            mkdir -p 0/t/both 1/t/both 2/t/both 2/t/own; for f in 1/t/{a,both/a} 2/t/{b,both/b,own/b}; do echo $f > $f; done
            pids=; trap 'kill -9 $pids' EXIT; chown -R 4001 .
            for n in 0 1 2; do
                printf '%s\n' "all.role $([ $n = 0 ] && echo manager || echo server)" "all.manager localhost:${ports[3]}" \
                    "all.export /" "all.adminpath $L" "all.pidpath $L" "oss.localroot $L/$n" "cms.space min 1m 1m" \
                    "xrd.port ${ports[n]} if exec xrootd" "cms.delay startup 1 lookup 1 servers 2" > conf$n
                for daemon in cmsd xrootd; do
                    unshare -u sh -c 'hostname localhost; exec "$@"' - setpriv --reuid 4001 --regid 4001 --clear-groups \
                        $daemon -n n$n -I v4 -c conf$n > $daemon$n.log 2>&1 & pids+=" $!"
                done
            done
            soon grep -q 'service enabled' cmsd0.log; url=root://localhost:${ports[0]}//t

            eos sync $url $E/t --delete --data-servers 2
            is "a b both/a both/b own/b" "$(cd $B/t; find * -type f | sort | xargs)"

            # A third server, which holds this file, is down.
            eos touch $E/t/c
            fails 'not those that are down' eos sync $url $E/t
            fails 'not those that are down' eos sync $url $E/t --delete
            fails 'not those that are down' eos sync $url $E/t --dry-run --exit-code
            fails 'knows 2 data servers' eos sync $url $E/t --delete --data-servers 3; eos stat $E/t/c

            chmod 0 2/t/both; fails 'on the data server' eos sync $url $E/t --delete --data-servers 2
            eos stat $E/t/both/b
            """
        );
}
