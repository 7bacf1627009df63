using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>
/// Compares the namespace with a model while nodes are killed. <c>./eos chaos --trees</c> runs this for any duration.
/// </summary>
public sealed class TreeChaosTests(ITestOutputHelper output)
{
    [Fact]
    public Task The_namespace_matches_an_in_memory_tree_while_nodes_are_killed() =>
        Seeds.RunAsync(async seed =>
        {
            var faults = await new TreeChaos((ulong)seed, output.WriteLine).RunAsync(rounds: 2);
            Assert.True(faults.Count == 0, string.Join("\n\n", faults));
        });
}
