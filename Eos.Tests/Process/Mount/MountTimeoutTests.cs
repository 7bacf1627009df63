using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Processes;

/// <summary>
/// Tests that wait for locks, delegations and open files to expire. Nodes and mounts of all releases must agree on
/// those timeouts, so they are not settings, and the tests wait for them together.
/// </summary>
[Overlapping]
[Collection(nameof(MountTimeoutCollection))]
public sealed class MountTimeoutTests(MountedInstance eos)
{
    private const string Sharing = "python3 $REPOSITORY/Eos.Tests/Support/mount-sharing.py";

    [FuseFact("python3")]
    public Task An_open_file_keeps_its_contents_when_it_is_replaced_or_removed() =>
        eos.RunAsync(
            $"""
            mkdir $A/coded $A/versions $A/bin; eos attr set sys.forced.layout=rs:2+1 $E/coded
            eos attr set sys.versioning=1 $E/versions; eos recycle config --add-bin $E/bin
            {Sharing} replaced . coded versions bin
            """
        );

    [FuseFact("python3")]
    public Task A_new_file_that_another_mount_removes_stays_usable_and_its_writes_stay_in_the_spool() =>
        eos.RunAsync($"{Sharing} emptied; soon grep -rqax onetwo $ROOT/spool");

    [FuseFact("python3", "pgrep")]
    public Task A_paused_mount_stores_what_others_have_only_read_and_keeps_the_rest_in_its_spool() =>
        eos.RunAsync(
            $"""
            mkdir m spool; eos mount m --path $E --spool spool --foreground 2> log & server=$!; soon mountpoint -q m
            {Sharing} paused $L/m $(pgrep -P $server); eos umount m; grep 'unresponsive for too long' log
            """
        );

    [FuseFact("python3", "pgrep")]
    public Task SQLite_in_WAL_mode_works_from_one_mount_at_a_time_also_when_that_mount_sleeps() =>
        eos.RunAsync(
            $"""
            mkdir m; eos mount m --path $E --spool $L --foreground & server=$!; soon mountpoint -q m
            {Sharing} write_ahead $L/m $(pgrep -P $server); eos umount m
            """
        );

    [FuseFact("python3")]
    public Task Reopening_a_file_after_a_conflict_does_not_commit_its_rejected_writes() =>
        eos.RunAsync(
            """
            mkdir m spool; setsid eos mount m --path $E --spool $L/spool --foreground 2> log & group=$!
            soon mountpoint -q m; python3 $REPOSITORY/Eos.Tests/Support/mount-reopen.py m $group
            eos umount m; wait $group; is 24 "$(grep -l stale spool/* | wc -l)"
            """
        );

    [FuseFact("python3", "pgrep")]
    public Task A_sleeping_mount_loses_only_the_delegations_that_others_need() =>
        eos.RunAsync(
            """
            mkdir m; eos mount m --path $E --spool $L --foreground > log 2>&1 & server=$!; soon mountpoint -q m
            python3 $REPOSITORY/Eos.Tests/Support/mount-locks.py paused $L/m $(pgrep -P $server); eos umount m
            """
        );

    [FuseFact("pgrep")]
    public Task The_lock_of_a_killed_mount_expires() =>
        eos.RunAsync(
            """
            mkdir m; eos mount m --path $E --foreground & server=$!; soon mountpoint -q m
            exec 3> m/l; flock 3; kill -9 $server $(pgrep -P $server); killed=$SECONDS
            exec 3>&-; eos umount m --lazy; is 75 $(flock -n -E 75 $B/l true || echo $?)
            flock $B/l true; test $((SECONDS - killed)) -ge 20; is l "$(eos ls $E)"
            """
        );

    [FuseFact("python3")]
    public async Task Locks_outlast_an_outage_of_all_nodes()
    {
        var own = new MountedInstance();
        await own.InitializeAsync();
        try
        {
            await own.RunAsync(
                $"""
                mkdir m; eos mount m --path $E --foreground & server=$!; soon mountpoint -q m
                {Sharing} outage $L/m $(pgrep -P $server) $(eos status | grep -oP '^node\d pid=\K\d+'); eos umount m
                """
            );
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    [FuseFact("python3")]
    public Task Open_and_locked_files_agree_with_the_model_while_mounts_are_suspended() =>
        Seeds.RunAsync(async seed =>
        {
            var outcome = await ProtocolModel.RunOpenFilesAsync(seed);
            Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
        });
}
