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
    [Fact]
    public Task Three_nodes_under_a_nemesis_stay_linearizable() =>
        Seeds.RunAsync(async seed =>
        {
            var result = await ProcessChaos.RunAsync(3, TimeSpan.FromSeconds(25), seed, output.WriteLine);
            Assert.True(result.Fault is null, result.Fault);
            Assert.True(result.Acknowledged > 1000, $"only {result.Acknowledged} operations were acknowledged");
        });

    /// <summary>It stands still longer than any lease lasts. `./eos chaos --pause` stops another node too.</summary>
    [Fact]
    public async Task A_leader_that_was_stopped_serves_again_within_half_a_minute() =>
        Assert.True(await new LongPause(output.WriteLine).RunAsync(TimeSpan.FromSeconds(15), victims: 1));
}
