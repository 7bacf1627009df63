using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs after the gate's other tests, because collections that run alone come last.</summary>
[Collection(AloneCollection.Name)]
public sealed class GateTests
{
    /// <summary>Each start adds about ten seconds to the gate. Put new tests that start nodes in a suite.</summary>
    private const int MaxNodeStarts = 24;

    [Fact]
    public async Task The_gate_starts_a_limited_number_of_nodes()
    {
        if (GateNodes.Count == 0) // This test is the only one in the run.
            await (await EosProcess.StartedAsync()).DisposeAsync();

        Assert.InRange(GateNodes.Count, 1, MaxNodeStarts);
    }

    [Fact]
    public void A_test_that_starts_processes_holds_the_process_lane() => Assert.True(SuiteRunner.IsProcessLaneTaken);
}
