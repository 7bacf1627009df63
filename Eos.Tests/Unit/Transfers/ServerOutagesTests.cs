using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

public sealed class ServerOutagesTests
{
    private readonly StoppedClock _clock = new();
    private readonly ServerOutages _outages;
    private bool _isInService = true;

    public ServerOutagesTests() => _outages = new(() => _isInService, _clock);

    [Fact]
    public void A_server_that_keeps_running_has_no_outage()
    {
        RunFor(seconds: 30);

        Assert.Null(_outages.LatestBegan);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_freeze_is_noticed_although_the_cluster_has_confirmed_the_server_again(bool ticksFirst)
    {
        RunFor(seconds: 5);
        var frozenAt = _clock.Now;
        _clock.Advance(TimeSpan.FromSeconds(6));
        if (ticksFirst)
            _outages.Tick();

        Assert.Equal(frozenAt, _outages.LatestBegan);
        RunFor(seconds: 5);
        Assert.True(_outages.Poll());
        Assert.Equal(frozenAt, _outages.LatestBegan);
    }

    [Fact]
    public void A_cut_link_is_noticed_although_nothing_was_written_meanwhile()
    {
        RunFor(seconds: 5);
        var cutAt = _clock.Now;
        _isInService = false;
        RunFor(seconds: 2);
        _isInService = true;
        RunFor(seconds: 5);

        Assert.Equal(cutAt, _outages.LatestBegan);
    }

    private void RunFor(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            _outages.Tick();
        }
    }
}
