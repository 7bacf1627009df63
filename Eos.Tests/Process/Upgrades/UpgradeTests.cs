using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Tests two builds with different message and format levels in one instance.</summary>
[Collection(AloneCollection.Name)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Three_nodes_are_upgraded_and_one_is_rolled_back_while_no_request_fails()
    {
        using var folder = new TemporaryFolder();
        var faults = await UpgradeChaos.RunAsync(
            UpgradeChaos.Step.FromThisBuild(NextBuild.Create(folder)),
            output.WriteLine
        );

        Assert.True(faults.Length == 0, string.Join('\n', faults));
    }
}
