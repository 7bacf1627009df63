using Eos.Tests.Support;

namespace Eos.Tests.Architecture;

public sealed class LanesTests
{
    [Fact]
    public void A_free_lane_goes_to_the_lowest_waiting_rank()
    {
        var lanes = new Lanes(2);
        Task[] turns = [lanes.EnterAsync(9), lanes.EnterAsync(8), lanes.EnterAsync(7), lanes.EnterAsync(1)];
        Assert.Equal([true, true, false, false], turns.Select(turn => turn.IsCompleted));

        lanes.Exit();

        Assert.Equal([true, true, false, true], turns.Select(turn => turn.IsCompleted));
        Assert.Equal(2, lanes.Taken);
    }

    [Fact]
    public void A_higher_limit_admits_at_once_and_a_lower_one_holds_back_the_next()
    {
        var lanes = new Lanes(1);
        Task[] turns = [lanes.EnterAsync(0), lanes.EnterAsync(0), lanes.EnterAsync(0)];

        lanes.Resize(2);
        lanes.Resize(1);
        lanes.Exit();

        Assert.Equal([true, true, false], turns.Select(turn => turn.IsCompleted));
        Assert.Equal(1, lanes.Taken);
    }
}
