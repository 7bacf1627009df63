using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Two builds with different levels in one instance.</summary>
[Collection(AloneCollection.Name)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Three_nodes_are_upgraded_and_one_goes_back_while_no_request_fails() =>
        Assert.Equal("", string.Join('\n', await UpgradeChaos.RunAsync(null, output.WriteLine)));
}
