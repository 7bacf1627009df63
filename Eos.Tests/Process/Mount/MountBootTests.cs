using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests mounts that begin before their node, and their end when the machine shuts down.</summary>
[Collection(nameof(MountCollection))]
public sealed class MountBootTests(MountedInstance eos)
{
    [FuseFact]
    public Task A_mount_from_fstab_covers_its_mount_point_and_serves_once_a_node_responds() =>
        eos.RunAsync(
            """
            mkdir m dropped wrong; socket=$(find $EOS_DATA -name socket -print -quit)
            helper() { sh $REPOSITORY/deploy/mount.fuse.eos "$@"; }
            helper $E m -o _netdev,timeout=10,socket=$L/later & first=$!
            helper $E dropped -o socket=$L/later & second=$!
            helper $E/none wrong -o socket=$L/later; wait $first; wait $second

            echo early > m/f & writer=$!
            code=0; timeout 11 ls m || code=$?; is 124 $code
            kill -HUP $(pgrep -of "mount m .*$L/later")
            eos umount dropped; gone() { ! pgrep -f "mount dropped .*$L/later"; }; soon gone

            ln -s $socket later; wait $writer; is early "$(eos cat $E/f)"
            ls wrong || true; fails 'not connected' ls wrong
            eos umount m; eos umount wrong; silent ls m
            """
        );

    [FuseFact]
    public Task A_waiting_mount_can_be_stopped_and_reports_a_wrong_path_to_its_caller() =>
        eos.RunAsync(
            """
            mkdir m; listed() { grep -q " $L/m " /proc/mounts; }
            eos mount m --wait --foreground --socket none & server=$!; soon listed
            kill $server; wait $server; silent ls m
            fails 'no such file' eos mount m --wait --path /eos/none; silent ls m
            """
        );

    [FuseFact("unshare")]
    public Task At_shutdown_mounts_end_after_their_programs_and_store_the_last_writes() =>
        eos.RunAsync(
            """
            socket=$(find $EOS_DATA -name socket -print -quit)
            unshare -mpf --mount-proc --kill-child bash $REPOSITORY/Eos.Tests/Support/mount-shutdown.sh $socket $E
            is late "$(eos cat $E/late)"; is last "$(eos cat $E/open)"
            """
        );
}
