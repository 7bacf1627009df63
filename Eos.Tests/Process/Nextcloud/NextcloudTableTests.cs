using Eos.Tests.Support;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Runs <c>Support/Sync/table.py</c>, which crosses changes on a laptop with those in Eos.</summary>
public sealed class NextcloudTableTests(ITestOutputHelper output)
{
    /// <summary>Divides the table, so that each half ends in time on a busy machine.</summary>
    private const string KeepingChanges = "none|edit|add-inside|new-[^/]+|close|open|read-only";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(14);

    [NextcloudFact]
    public Task No_save_is_lost_or_published_while_the_instance_adds_edits_closes_or_opens_entries() =>
        RunTableAsync("--only", $"/({KeepingChanges})$");

    [NextcloudFact]
    public Task No_save_is_lost_or_published_while_the_instance_removes_or_moves_entries() =>
        RunTableAsync("--only", $"/(?!({KeepingChanges})$)[^/]+$");

    [NextcloudFact]
    public async Task A_laptop_of_the_last_release_loses_and_publishes_nothing_in_the_upgrade()
    {
        var built = await Child.RunAsync(RepositoryFile.Path("eos"), ["build", "--last-release"], timeout: Limit);
        Assert.True(built.Code == 0, built.Error);

        await RunTableAsync("--release", Path.GetDirectoryName(built.Output.Trim())!, "--only", "finish/");
    }

    private async Task RunTableAsync(params string[] options)
    {
        var script = RepositoryFile.Path("Eos.Tests/Support/Sync/table.py");
        string[] arguments = [Child.PathOf(""), "--logs", RepositoryFile.Path("artifacts"), .. options];

        var outcome = await Child.RunAsync(script, arguments, timeout: Limit);

        output.WriteLine(outcome.Output);
        Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
    }
}
