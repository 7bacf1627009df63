using Eos.Tests.Support;

namespace Eos.Tests.Architecture;

public sealed class ProcessLanesTests
{
    [Fact]
    public void A_free_lane_goes_to_the_lowest_waiting_rank()
    {
        var lanes = new ProcessLanes(2);
        Task[] turns = [lanes.EnterAsync(9), lanes.EnterAsync(8), lanes.EnterAsync(7), lanes.EnterAsync(1)];
        Assert.Equal([true, true, false, false], turns.Select(turn => turn.IsCompleted));

        lanes.Exit();

        Assert.Equal([true, true, false, true], turns.Select(turn => turn.IsCompleted));
        Assert.Equal(2, lanes.Taken);
    }
}
