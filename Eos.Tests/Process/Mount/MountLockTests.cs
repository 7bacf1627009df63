using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests delegated locks.</summary>
[Collection(nameof(CountedMountCollection))]
public sealed class MountLockTests(CountedInstance eos)
{
    private const string Calls = "python3 $REPOSITORY/Eos.Tests/Support/mount-locks.py";

    [FuseFact("python3")]
    public Task A_cached_select_needs_no_request_and_sees_the_update_of_another_mount() =>
        eos.RunAsync($"{Calls} selects");

    [FuseFact("python3")]
    public Task Another_mount_conflicts_only_with_the_locks_that_programs_hold() => eos.RunAsync($"{Calls} recalled");

    [FuseFact("python3")]
    public Task A_lock_shows_the_changes_of_other_clients_and_keeps_unchanged_pages() =>
        eos.RunAsync($"{Calls} changed");

    [FuseFact("python3")]
    public Task A_banned_user_gets_no_delegated_lock() => eos.RunAsync($"{Calls} banned");

    [FuseFact("python3", "pgrep")]
    public Task Delegated_locks_survive_a_kill_of_the_worker() =>
        eos.RunAsync(
            $"""
            mkdir m; eos mount m --path $E --spool $L --foreground > log 2>&1 & server=$!; soon mountpoint -q m
            {Calls} killed $L/m $(pgrep -P $server); eos umount m
            """
        );
}
