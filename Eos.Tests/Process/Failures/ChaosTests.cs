using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>
/// Tests real qdb nodes under random fault injection. <c>./eos chaos</c> does the same for any duration.
/// </summary>
[Collection(AloneCollection.Name)]
public class ChaosTests(ITestOutputHelper output)
{
    [Fact]
    public Task Three_nodes_stay_linearizable_under_random_faults() =>
        Seeds.RunAsync(async seed =>
        {
            var result = await ProcessChaos.RunAsync(3, TimeSpan.FromSeconds(25), seed, output.WriteLine);
            Assert.True(result.Fault is null, result.Fault);
            Assert.True(result.Acknowledged > 1000, $"only {result.Acknowledged} operations were acknowledged");
        });

    [Fact]
    public async Task The_failover_report_gives_the_time_of_the_election()
    {
        var lines = new List<string>();

        Assert.Equal(0, await Failover.RunAsync(count: 1, "default", lines.Add));

        Assert.Contains(lines, line =>
            line.Contains("until another leader serves:   median", StringComparison.Ordinal)
        );
    }

    /// <summary>
    /// The leader is paused for longer than any lease lasts. <c>./eos chaos --pause</c> also pauses a second node.
    /// </summary>
    [Fact]
    public async Task A_paused_leader_serves_again_within_30_seconds_of_resuming() =>
        Assert.True(await new LongPause(output.WriteLine).RunAsync(TimeSpan.FromSeconds(15), victims: 1));
}
