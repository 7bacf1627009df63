using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>
/// Real nodes with the role qdb under a nemesis; `./eos chaos` is the same for as long as wanted.
/// </summary>
[Collection(AloneCollection.Name)]
public class ChaosTests(ITestOutputHelper output)
{
    /// <summary>
    /// The nemesis, and beside it an instance whose leader stands still for longer than any lease lasts, because both
    /// mostly wait. `./eos chaos` runs for longer, `--pause` stops another node as well.
    /// </summary>
    [Fact]
    public async Task Three_nodes_under_a_nemesis_stay_linearizable_and_a_node_that_was_stopped_serves_again_within_half_a_minute()
    {
        var pause = new LongPause(Tell).RunAsync(TimeSpan.FromSeconds(15), victims: 1);
        var result = await ProcessChaos.RunAsync(3, TimeSpan.FromSeconds(25), Tell);
        Assert.True(await pause);
        Assert.True(result.Fault is null, result.Fault);
        Assert.True(result.Acknowledged > 1000, $"only {result.Acknowledged} operations were acknowledged");

        void Tell(string line)
        {
            lock (output)
                output.WriteLine(line);
        }
    }
}
