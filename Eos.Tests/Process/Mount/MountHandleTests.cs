using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests file handles and other ways back to a file that a mount knows, also through NFS.</summary>
[Collection(nameof(MountCollection))]
public sealed class MountHandleTests(MountedInstance eos)
{
    private const string Calls = "python3 $REPOSITORY/Eos.Tests/Support/mount-handles.py";

    [FuseFact("python3")]
    public Task A_handle_opens_its_file_after_the_inode_is_dropped_and_after_a_remount() =>
        eos.RunAsync($"{Calls} unchanged");

    [FuseFact("python3")]
    public Task A_handle_follows_a_rename_by_another_mount() => eos.RunAsync($"{Calls} renamed");

    [FuseFact("python3")]
    public Task A_handle_opens_the_new_contents_of_a_rewritten_file() => eos.RunAsync($"{Calls} rewritten");

    [FuseFact("python3")]
    public Task The_handle_of_a_removed_file_is_stale_even_if_its_name_is_reused() => eos.RunAsync($"{Calls} removed");

    [FuseFact("python3")]
    public Task A_handle_opens_nothing_outside_the_mounted_directory() => eos.RunAsync($"{Calls} outside");

    [FuseFact("python3")]
    public Task A_handle_in_a_snapshot_survives_a_remount() => eos.RunAsync($"{Calls} in_snapshot");

    [FuseFact]
    public Task A_file_can_be_linked_by_each_of_its_cached_names() =>
        eos.RunAsync("cd $A; touch a; link a b; link a c; link b d; link a e; link c f; is 6 $(stat -c %h $B/a)");

    [FuseFact("python3", "setpriv")]
    public Task A_handle_grants_no_more_access_than_the_path() =>
        eos.RunAsync(
            "cp $REPOSITORY/Eos.Tests/Support/mount-handles.py .; /usr/bin/python3 mount-handles.py permissions"
        );

    [FuseFact("python3", "ganesha.nfsd", "nfs-cp", "ip", "nsenter")]
    public Task Ganesha_exports_a_mount_and_its_handles_survive_a_restart_and_a_remount() =>
        eos.RunAsync(
            """
            mkdir m recovery; eos mount m --path $E --allow-other
            sed -e "s,Path = /eos,Path = $L/m," -e "/^NFSV4/a RecoveryRoot = $L/recovery; Graceless = true;" \
                $REPOSITORY/deploy/ganesha.conf > ganesha.conf
            unshare -n sh -c 'ip link set lo up; touch isolated; exec sleep 540' & network=$!
            trap 'status=$?; kill -9 $(jobs -p); [ $status = 0 ] || tail -n 30 ganesha.log >&2' EXIT
            soon test -e isolated; inside="nsenter -t $network -n"
            url() { echo "nfs://127.0.0.1/eos/$1?version=4&uid=${2:-4001}&gid=${2:-4001}"; }
            nfs() { $inside python3 $REPOSITORY/Eos.Tests/Support/nfs-handles.py "$@"; }
            start() {
              DBUS_SYSTEM_BUS_ADDRESS=unix:path=$L/no-bus \
                  $inside ganesha.nfsd -F -f $L/ganesha.conf -L $L/ganesha.log -p $L/ganesha.pid & server=$!
              soon nfs lookup /eos &> /dev/null
            }
            stop() { kill -9 $server; wait $server || true; }

            mkdir -m 777 $A/d; mkdir -m 700 $A/private; head -c 3000000 /dev/urandom > large
            for name in d/kept d/moved d/removed private/f; do echo $name > $A/$name; done
            # Over NFSv4, libnfs 4.0 cannot write more than 4 KB at once.
            start; seq 500 > small; $inside nfs-cp small "$(url d/large)"; cmp small $B/d/large
            nfs write $(nfs lookup /eos/d/large) < large; cmp large $B/d/large; is 4001 "$(stat -c %u $B/d/large)"
            $inside nfs-cp "$(url d/large)" back; cmp large back
            listed() { [ "$1" = "$($inside nfs-ls "$(url d)" | awk '{ print $NF }' | sort | xargs)" ]; }
            listed "kept large moved removed"; echo new > $B/d/new; soon listed "kept large moved new removed"
            is new "$($inside nfs-cat "$(url d/new)")"; echo longer > $B/d/new
            has() { [ "$1" = "$($inside nfs-cat "$(url $2)")" ]; }; soon has longer d/new
            for user in 4001 0; do fails NFS4ERR_ACCESS $inside nfs-cat "$(url private/f $user)"; done

            kept=$(nfs lookup /eos/d/kept); stop; start; is d/kept "$(nfs read $kept)"; stop
            # Ganesha's handles contain the device number, which changes if other mounts come or go in between.
            remount() {
              start; local device=$(stat -c %d m)
              kept=$(nfs lookup /eos/d/kept); moved=$(nfs lookup /eos/d/moved); removed=$(nfs lookup /eos/d/removed)
              stop; eos umount m && eos mount m --path $E --allow-other && [ $device = "$(stat -c %d m)" ]
            }
            remount || remount || remount
            mv $B/d/moved $B/elsewhere; rm $B/d/removed; echo another | tee $B/d/moved > $B/d/removed
            start; is "d/kept d/moved" "$(nfs read $kept) $(nfs read $moved)"; fails 'NFS error 70' nfs read $removed
            stop; eos umount m
            """
        );
}
