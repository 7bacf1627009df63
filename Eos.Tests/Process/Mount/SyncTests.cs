using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>`eos sync` between local trees and three nodes, compared by rsync.</summary>
public sealed class SyncTests(MountedInstance eos) : IClassFixture<MountedInstance>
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
        same() { is "" "$(rsync -naHAXci --modify-window=-1 --delete "$1/" "$2/")"; }
        """;

    [FuseFact("python3", "rsync")]
    public Task A_tree_goes_in_and_out_again_and_a_second_run_changes_nothing() =>
        eos.RunAsync(
            $$"""
            {{Tree}}
            eos sync in $E/t --dry-run | grep -x "create $E/t/d/e/hard"; test ! -e $A/t
            eos sync in $E/t; eos sync $E/t out; same in out
            changes() { find $A/t out -printf '%C@ %p\n' | md5sum; }; before=$(changes)
            for how in "" --checksum; do
                is "" "$(eos sync in $E/t $how -v | grep -v ' unchanged' || true)"
                is "" "$(eos sync $E/t out $how -v | grep -v ' unchanged' || true)"
            done
            sleep 1.1; is "$before" "$(changes)"
            fails denied as 4005 cat $A/t/d/private; is 'b c' "$(as 4005 cat "$A/t/b c")"
            fails denied as 4006 touch $A/t/d/f

            cd in; echo more >> a; rm d/large pipe; mkdir pipe; chmod 640 none; rm -r empty; echo file > empty
            rm d/e/hard; cp -p a d/e/hard; ln -sf other odd
            touch -r 'b c' ../time; echo 'B C' > 'b c'; touch -r ../time 'b c'; cd ..
            fails '--delete replaces it' eos sync in $E/t; test -e $A/t/d/large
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
            is "" "$(rsync -naci --delete in/ out/)"
            """
        );

    [FuseFact]
    public Task Nothing_is_deleted_for_a_failure_and_no_access_is_widened() =>
        eos.RunAsync(
            """
            mkdir -p in/d nothing; echo text > in/d/f; echo secret > in/private; echo team > in/group
            chmod 600 in/private; chmod 640 in/group; chown -R 4001:4002 in
            eos -r 4001 4001 sync in $E/own; is "600 600" "$(stat -c %a $A/own/private $A/own/group | xargs)"
            fails 'would remove everything' eos sync nothing $E/own --delete
            chmod 0 $A/own/d; mkdir -p out/d; echo kept > out/d/f
            fails "$E/own/d" eos -r 4001 4001 sync $E/own out --delete; is kept "$(cat out/d/f)"

            printf 'user 4001 4007 # ann\r\n' > map; eos sync in $E --map map; is 777 "$(stat -c %a $B)"
            is "4007 4002" "$(stat -c '%u %g' $A/private)"; fails denied as 4005 cat $A/private
            eos attr set 'sys.acl=u:4005:!r' $E/d
            fails '--widen copies it' eos sync $E back; test ! -e back/d; eos sync $E back --widen; test -e back/d/f
            echo 'user ann 5' > map; fails 'line 1' eos sync in $E --map map; fails 'must be local' eos sync in out
            """
        );
}
