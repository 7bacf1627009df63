using Eos.Tests.Support.Raft;

namespace Eos.Tests.Simulation;

/// <summary>
/// Checks that a Raft group that loses only its leader rarely needs more than one election to replace it. The times are
/// deterministic for each seed.
/// </summary>
public class FailoverTimes
{
    [Theory]
    [InlineData("default", 1.9)]
    [InlineData("tight", 0.4)]
    public void Failover_almost_always_takes_a_single_election_round(string preset, double seconds)
    {
        var settings = LeaderLoss.SettingsOf(preset);
        var times = LeaderLoss.Times(settings, kills: 300);
        Assert.True(times[times.Count * 99 / 100] < TimeSpan.FromSeconds(seconds), LeaderLoss.Describe(preset, times));
        Assert.True(times[^1] < settings.ElectionMax * 2 + settings.Heartbeat * 2, LeaderLoss.Describe(preset, times));
    }

    [Fact]
    public void A_leader_that_stops_gracefully_is_replaced_immediately()
    {
        var settings = LeaderLoss.SettingsOf("default");
        var times = LeaderLoss.Times(settings, kills: 300, asked: true);
        Assert.True(times[times.Count * 9 / 10] < settings.Heartbeat, LeaderLoss.Describe("asked to stop", times));
    }
}
