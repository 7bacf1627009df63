using Eos.Tests.Support;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Counts the requests that real programs cause on a mount. The limits are in the script.</summary>
[Collection(nameof(CountedMountCollection))]
public sealed class MountRequestCountTests(CountedInstance eos, ITestOutputHelper output)
{
    private const string Counts = "python3 $REPOSITORY/Eos.Tests/Support/mount-counts.py";

    [FuseFact("python3", "tar", "rsync", "git", "sqlite3")]
    public Task Everyday_programs_stay_within_their_requests() =>
        RunAsync($"{Counts} tar rsync clone commit sqlite append");

    [FuseFact("python3", "tar", "git")]
    public Task A_change_in_a_leased_directory_takes_one_request() =>
        RunAsync($"{Counts} mkdir chmod rename move unlink rmdir");

    [FuseFact("python3", "tar", "git")]
    public Task Two_mounts_in_one_directory_need_no_more_requests_than_without_leases() =>
        RunAsync($"mkdir m; eos mount m --path $E; B=$L/m {Counts} shared; eos umount m"); // Also by the first node.

    private async Task RunAsync(string lines) => output.WriteLine(await eos.RunForOutputAsync(lines));
}
