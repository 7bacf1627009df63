using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests real programs on two mounts of a three-node instance.</summary>
[Collection(nameof(MountCollection))]
public sealed class MountTests(MountedInstance eos)
{
    private const string Calls = "python3 $REPOSITORY/Eos.Tests/Support/mount-calls.py";

    [FuseFact("git", "make", "gcc", "rsync")]
    public Task Git_tar_make_and_rsync_work() =>
        eos.RunAsync(
            """
            mkdir -p tree/src; cp $REPOSITORY/docs/internals/*.md tree/; : > tree/empty; ln -s src/x.c tree/link
            echo 'int main() { return 7; }' > tree/src/x.c; ln tree/src/x.c tree/src/same.c
            touch -d '2001-02-03 04:05:06.123456789' tree/src/x.c tree/empty; chmod 700 tree/src
            tar -c --format=posix tree | tar -x -C $A
            list() { (cd $1; find tree -printf '%p %y %m %n %l %T@\n' | sort); }
            is "$(list .)" "$(list $B)"; diff -r tree $B/tree
            soon eos cp -r $E/tree/ copied; cmp tree/empty copied/*/empty || cmp tree/empty copied/empty

            cd $A/tree; git init -q; git add .; git -c user.name=a -c user.email=a@b commit -qm one
            git clone -q $B/tree $B/clone; cd $A/clone; git fsck --strict; silent git status --short
            make -s src/x; make -q src/x; is 7 "$($B/clone/src/x || echo $?)"
            cd $L; rsync -aH tree/ $A/synced; silent rsync -aHci tree/ $B/synced
            rm -rf $A/*; silent eos ls $E
            """
        );

    [FuseFact("rsync", "flock")]
    public Task Hard_links_work_across_directories() =>
        eos.RunAsync(
            """
            mkdir -p tree/{a,b/c}; seq 3 > tree/a/f; ln tree/a/f tree/b/c/g; ln -s a/f tree/link; echo h > tree/b/h
            list() { (cd $1; find . ! -type l -printf '%p %y %n %s %T@\n' | sed '/ d /s/ [0-9]* [0-9]* / /' | sort); }
            tar -c --format=posix tree | tar -x -C $A; is "$(list tree)" "$(list $B/tree)"
            cd $A; cp -al tree one; rsync -aH --link-dest=$A/one $L/tree/ two; is a/f "$(readlink one/link)"
            is "6 $(stat -c %i tree/a/f)" "$(stat -c '%h %i' two/b/c/g)"

            counted() { [ "$1" = "$(stat -c '%h %s' $B/two/b/c/g)" ]; }
            soon counted "6 6"; echo 4 >> one/a/f; soon counted "6 8"
            echo new | eos cp - $E/one/b/c/g; is "new new" "$(cat $B/tree/a/f) $(eos cat $E/two/a/f)"
            flock one/a/f sh -c "! flock -n $B/two/b/c/g true"

            exec 3<> $B/two/a/f; rm -r tree; eos rm -r $E/one; mv two/a/f moved; rm two/b/c/g
            echo N | dd conv=fsync status=none >&3; exec 3>&-; is "N w" "$(eos cat $E/moved | xargs)"
            is "moved two" "$(eos ls -a $E | grep -v '^\.*$' | xargs)"; lacks sys.h eos find -f $E
            eos find -f $E | grep -x $E/moved; last() { [ "1 4" = "$(stat -c '%h %s' $B/moved)" ]; }; soon last
            rm -r moved two; silent eos ls $E; cd $L; soon eos rmdir $E
            """
        );

    [FuseFact("python3")]
    public Task Random_changes_to_replicated_and_erasure_coded_files_match_a_model() =>
        eos.RunAsync(
            $"""
            {Calls} random_changes f
            mkdir $A/coded; eos attr set sys.forced.layout=rs:2+1 $E/coded
            {Calls} random_changes coded/f; eos fileinfo $E/coded/f | grep -c 'Stripes: 3'
            echo end | dd of=$A/sparse bs=1 seek=100G status=none
            is "107374182404 end" "$(stat -c %s $B/sparse) $(tail -c 4 $B/sparse)"
            """
        );

    [FuseFact("python3")]
    public Task A_truncate_preserves_data_that_another_writer_syncs_after_it() =>
        eos.RunAsync(
            $"""
            {Calls} truncates
            chmod 777 $A; printf ol > $A/patched; url=$(eos status | grep -om1 ' http=[^ ]*' | sed 's, http=,http://,')
            patch="curl -fsSL --noproxy '*' -X PATCH -H 'Content-Range: bytes 1-1/*' -d B $url$E/patched?authz=$TOKEN"
            {Calls} rewrite_around patched "$patch"
            is AB "$(cat $B/patched)"
            """
        );

    [FuseFact]
    public Task A_process_with_an_encryption_secret_stores_nothing() =>
        eos.RunAsync(
            """
            echo old > $A/f; echo new > new
            fails 'not supported' env EOS_FUSE_SECRET=s cp new $A/f
            fails 'not supported' env EOS_FUSE_SECRET=s cp new $A/g
            (export EOS_FUSE_SECRET=s; fails 'neither encrypts' eos cp new $E/f; fails 'neither encrypts' eos cat $E/f)
            fails 'neither encrypts' eos cp new "$E/f?eos.key=s"
            is "f old" "$(ls $A) $(cat $B/f)"
            """
        );

    [FuseFact("python3")]
    public Task Open_files_outlive_their_names_and_follow_renames() => eos.RunAsync($"{Calls} open_files");

    [FuseFact("python3")]
    public Task Programs_stay_in_their_directory_across_renames_and_with_very_long_paths() =>
        eos.RunAsync(
            $"""
            {Calls} directories
            is 1 "$(eos find -f $E | grep -c '/large$')"; eos rm -r $E; fails 'no such' eos ls $E
            """
        );

    [FuseFact("python3", "sqlite3")]
    public Task Locks_and_appends_are_consistent_across_mounts() =>
        eos.RunAsync(
            $$"""
            {{Calls}} locks
            flock $A/l sh -c '! flock -n $B/l true && ! flock -n $A/l true'; flock -w 60 $B/l true

            sqlite3 $A/db 'create table t(n); insert into t values (0)'
            work() {
              for i in $(seq 10); do
                sqlite3 -cmd '.timeout 200000' $1/db 'begin immediate; update t set n = n + 1; commit'
                echo same >> $1/log
              done
            }
            work $A & one=$!; work $B; wait $one
            is "20 ok" "$(sqlite3 $B/db 'select n from t; pragma integrity_check' | xargs)"
            is 20 "$(grep -c '^same$' $A/log)"
            """
        );

    [FuseFact]
    public Task Removing_a_large_tree_leaves_nothing_behind() =>
        eos.RunAsync(
            """
            for d in $(seq 20); do mkdir -p tree/$d; (cd tree/$d; seq 40 | split -l 1); done
            mkdir $A/tree; ls -d tree/* | xargs -P 20 -I D bash -o pipefail -c 'tar -c D | tar -x -C $A'
            tar -c tree | tar -d -C $A; ls -d $A/tree/* | xargs -P 20 -n 1 rm -rf; rmdir $A/tree
            silent eos ls $E
            """
        );

    [FuseFact("getfattr")]
    public Task Names_and_attributes_on_a_mount_match_those_in_the_instance() =>
        eos.RunAsync(
            """
            cd $A; echo one > f; inode=$(stat -c %i f); chmod 640 f; is one "$(cat $B/f)"
            echo other > f; is "other 640 $inode" "$(cat $B/f) $(stat -c '%a %i' $B/f)"
            echo third | eos cp - $E/f; is third "$(cat f)"
            mkfifo pipe; is fifo "$(stat -c %F $B/pipe)"
            setfattr -n user.bytes -v 0x00ff f; is 'user.bytes=0x00ff' "$(getfattr -d -e hex $B/f 2>&1 | grep user)"
            is "$E/f" "$(getfattr --only-values -n eos.name f)"
            mkdir d; ln f g; is third "$(eos cat $E/g)"
            fails 'File name too long' touch $(printf '%0256d' 0)
            mkdir many; (cd many; seq 300 | xargs mkfifo); is 300 "$(ls $B/many | sort -u | wc -l)"
            fails 'not empty' rmdir many
            eos attr set sys.versioning=2 $E/d; echo 1 > d/v; echo 2 > d/v
            is "v 1 2" "$(ls -A d) $(cat d/.sys.v#.v/* d/v | xargs)"
            exec 3<> d/v; echo 3 > $B/d/v; ls -l d/.sys.v#.v; echo 4 | dd conv=fsync >&3
            exec 3>&-; is "1 2 4" "$(cat $B/d/.sys.v#.v/* d/v | sort | xargs)"
            chmod 6755 f; touch -a -d @7 d; is "6755 7" "$(stat -c %a f) $(stat -c %X d)"
            """
        );

    [FuseFact("python3")]
    public Task Permissions_are_checked_per_user_and_a_rejected_write_fails_at_close() =>
        eos.RunAsync(
            """
            as 4001 mkdir -m 700 $A/own; as 4001 sh -c 'echo secret > $A/own/f'; is 4001 "$(stat -c %u $B/own/f)"
            fails 'Permission denied' as 4002 cat $A/own/f; fails 'Permission denied' as 4002 ls $A/own
            fails 'Permission denied' as 4002 touch $A/own/g; fails 'not permitted' as 4002 chmod 777 $A/own
            eos acl --sys u:4002=rx $E/own; soon as 4002 grep -q secret $A/own/f
            fails 'Permission denied' as 4002 truncate -s 0 $A/own/f; fails 'Permission denied' as 4002 ls $B
            echo private > $A/p; as 4002 cat $A/p; chmod 600 $A/p; fails 'Permission denied' as 4002 cat $A/p
            exec 3<>$A/gone; echo kept >&3; rm $A/gone; is kept "$(cat /dev/fd/3)"
            fails 'Permission denied' as 4002 cat /dev/fd/3; exec 3>&-
            mkdir m; eos mount m --path $E --allow-other --check-modes
            fails 'Permission denied' as 4002 cat m/p; eos umount m

            eos attr set sys.forced.maxsize=10 $E; echo small > $A/f; seq 100 > large
            fails 'File too large' cp large $A/f; soon grep -qx small $A/f
            """
        );

    [FuseFact("python3")]
    public Task Programs_continue_when_the_node_of_their_mount_is_killed() =>
        eos.RunWithNodeKillAsync($"{Calls} through_a_failure $NODE");

    [FuseFact("python3", "pgrep")]
    public Task Open_handles_survive_a_kill_and_an_upgrade_of_the_worker() =>
        eos.RunAsync(
            $"""
            mkdir m; eos mount m --path $E --foreground 2> log & server=$!; soon mountpoint -q m
            {Calls} what_is_open $server $L/m
            is "1 1 2" "$(grep -c 'has died' log) $(grep -c 'takes over from' log) $(wc -l < log)"
            worker=$(pgrep -P $server); kill -9 $server; echo alone > m/f; is alone "$(cat $B/f)"
            eos umount m; soon test ! -e /proc/$worker/fd/0
            """
        );

    [FuseFact("python3", MinKernel = "6.9")]
    public Task In_flight_calls_take_effect_once_when_the_worker_is_killed() =>
        eos.RunAsync(
            $$"""
            mkdir m; eos mount m --path $E --foreground & server=$!; soon mountpoint -q m
            {{Calls}} calls_under_way $server $L/m 5
            eos umount m; wait $server
            """
        );

    [FuseFact]
    public Task Df_shows_the_quota_of_the_caller() =>
        eos.RunAsync(
            """
            room() { [ "$(as $1 stat -f -c '%b %a %c %d' $A)" = "$2" ]; }
            eos attr set sys.forced.layout=plain $E; eos attr set sys.forced.nstripes=1 $E
            eos quota set -u 4001 -v 409600 -i 10 -p $E; eos space quota default on
            trap 'eos space quota default off' EXIT
            soon room 4001 '100 100 10 10'; as 4001 sh -c 'head -c 40960 /dev/zero > $A/f'
            soon room 4001 '100 90 10 9'; room 4002 '0 0 0 0'; test $(stat -f -c %b $A) -gt 100
            """
        );

    [FuseFact]
    public Task Each_process_logs_in_with_its_own_token_or_key() =>
        eos.RunAsync(
            """
            mkdir m; mkdir -m 700 $A/own; echo secret > $A/own/f; chown 1:1 $A/own
            end=$((EPOCHSECONDS + 900))
            token=$(eos token --path $E/ --tree --permission rx --owner daemon --group daemon --expires $end)
            eos vid set map -https key:of-daemon vuid:1 vgid:1
            fails 'requires --mgm' eos mount m --own-logins
            http=http://$(eos status | grep -oPm1 ' http=\K\S+')
            EOSAUTHZ=$token eos mount m --path $E --allow-other --own-logins --mgm $http
            is secret "$(as 4002 env EOSAUTHZ=$token cat m/own/f)"
            fails 'Permission denied' as 4002 cat m/own/f; fails 'Permission denied' as 1 cat m/own/f
            fails 'Permission denied' as 4002 env EOSAUTHZ=$token touch m/own/g
            fails 'Permission denied' as 4002 env XrdSecsssENDORSEMENT=wrong cat m/own/f
            soon as 4002 env XrdSecsssENDORSEMENT=of-daemon touch m/own/g; is 1 "$(stat -c %u $A/own/g)"
            eos umount m
            """
        );

    [FuseFact("curl", "xrdcp")]
    public Task A_file_created_by_touch_can_be_read_over_every_protocol() =>
        eos.RunAsync(
            """
            port() { eos status | grep -oPm1 " $1=\K\S+"; }
            mkdir -m 777 $A/coded; eos attr set sys.forced.layout=rs:2+1 $E/coded
            for file in f coded/f; do
              eos touch $E/$file; touch $A/$file-by-mount; rm -f by-*
              eos cp $E/$file-by-mount by-other
              eos cp $E/$file by-cp; curl -fsSL -o by-http http://$(port http)$E/$file?authz=$TOKEN
              xrdcp -s root://$(port root)/$E/$file?authz=$TOKEN by-root; cp $B/$file by-mount
              is "0 0 0 0 0" "$(stat -c %s by-* | xargs)"
              seq 9 | xrdcp -sf - root://$(port root)/$E/$file-by-mount?authz=$TOKEN
              is 9 "$(wc -l < $B/$file-by-mount)"
            done
            """
        );

    [FuseFact("sftp")]
    public Task Two_users_share_files_over_SFTP() =>
        eos.RunAsync(
            """
            by() { printf '%s\n' "${@:2}" | as $1 sftp -b - -D "/usr/lib/openssh/sftp-server -d $A"; }
            seq 50000 > first; echo second > second
            by 1 'put first f' 'mkdir own' 'put first own/f'
            fails 'Permission denied' by 65534 'put second f'; by 1 'chmod 666 f'
            by 65534 'put second f' 'rename f g' 'put second h' 'rm h'
            fails 'Permission denied' by 65534 'rm own/f'
            cmp first $B/own/f; is "g own second 1" "$(ls $B | xargs) $(cat $B/g) $(stat -c %u $B/g)"
            """
        );

    [FuseFact("smbclient", "smbpasswd", "python3")]
    public Task Two_users_share_files_over_Samba() =>
        eos.RunAsync(
            $$"""
            { sed "s,= /eos/dev,= $A," $REPOSITORY/deploy/smb.conf
              printf '%s\n' '[global]' 'interfaces = 127.0.0.1' 'bind interfaces only = yes' 'smb ports = {{FreePort.Take(
                1
            )[0]}}'
              for folder in private\ dir {lock,state,cache,pid}\ directory ncalrpc\ dir; do echo "$folder = $L"; done
              echo "log file = $L/log"
            } > smb.conf
            for user in daemon bin; do printf 'pw\npw\n' | smbpasswd -c smb.conf -s -a $user; done
            setsid smbd -F --no-process-group -s smb.conf & trap "kill -- -$!" EXIT
            by() { smbclient -s smb.conf -p $(sed -n 's/^smb ports = //p' smb.conf) -U $1%pw //127.0.0.1/eos -c "$2"; }
            seq 50000 > first; echo second > second
            soon by daemon ls; by daemon 'put first f; mkdir own; put second f; put first own/f'
            by bin 'rename f g; put second h; del h; get own/f back'
            fails ACCESS_DENIED by bin 'put second own/f'
            cmp first back; is "g own second 1" "$(ls $B | xargs) $(cat $B/g) $(stat -c %u $B/g)"

            mkfifo hold; {{Calls}} hold_lock $B/g < hold > held & exec 3> hold; soon test -s held
            fails FILE_LOCK_CONFLICT by bin 'get g locked'; fails FILE_LOCK_CONFLICT by daemon 'get g locked'
            exec 3>&-; soon by bin 'get g free'; cmp second free

            stamp=$(eos snapshot create /eos/dev | grep -o '@GMT.*')
            by daemon 'put second own/f'; has_stamp() { by daemon 'allinfo own/f' | grep -F $stamp; }; soon has_stamp
            by daemon "get $stamp/own/f earlier"; cmp first earlier; fails NT_STATUS by daemon "put second $stamp/own/f"
            by daemon 'rename own renamed; mkdir own; put second own/f'; has_stamp
            by daemon "get $stamp/own/f replaced"; cmp first replaced
            """
        );

    [FuseFact("pgrep")]
    public Task A_mount_starts_stops_and_replaces_a_dead_mount() =>
        eos.RunAsync(
            """
            mkdir m; echo kept > $A/f
            fails 'No such file' eos mount none; fails 'no such file' eos mount m --path /eos/none
            fails '0 to 3600' eos mount m --cache soon; fails 'not an Eos mount' eos umount m
            http=http://$(eos status | grep -oPm1 ' http=\K\S+'); fails 'without a login' eos mount m --mgm $http
            eos vid anonymous on; fails 'sudoer' eos mount m --allow-other --mgm $http; eos vid anonymous off
            fails 'unknown option' sh $REPOSITORY/deploy/mount.fuse.eos $E m -o sideways

            eos mount m --path $E --foreground & server=$!; soon test -e m/f
            fails 'already mounted' eos mount m
            mkfifo more; cat more > m/open & exec 3> more; echo unsynced >&3; soon test -s m/open
            fails 'busy' eos umount m
            kill $server; wait $server; exec 3>&-; is "unsynced" "$(cat $B/open)$(ls m)"

            eos mount m --path $E --foreground & server=$!; soon test -e m/f
            kill -9 $server $(pgrep -P $server); wait $server || true
            ls m || true; fails 'not connected' ls m
            is kept "$(sh $REPOSITORY/deploy/mount.fuse.eos $E m -n -o ro,_netdev,cache=0 2>&1; cat m/f)"
            fails 'Read-only' touch m/g; eos umount m; silent ls m
            """
        );
}
