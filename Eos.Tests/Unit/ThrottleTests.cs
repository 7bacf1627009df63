using Eos.Kernel;

namespace Eos.Tests.Unit;

public sealed class ThrottleTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(32)]
    public void All_workers_together_are_busy_for_a_quarter_of_the_time(int workers)
    {
        var throttle = new Throttle();
        var piece = TimeSpan.FromMilliseconds(10);
        var ends = new PriorityQueue<int, TimeSpan>(Enumerable.Range(0, workers).Select(worker => (worker, piece)));
        var worked = TimeSpan.Zero;
        while (ends.TryDequeue(out var worker, out var now) && now < TimeSpan.FromSeconds(100))
        {
            worked += piece;
            ends.Enqueue(worker, now + throttle.PauseAfter(piece, now) + piece);
        }

        Assert.InRange(worked.TotalSeconds, 24.5, 25.5);
    }

    [Fact]
    public void A_pause_is_capped_at_two_seconds_and_the_excess_is_not_carried_over()
    {
        var throttle = new Throttle();
        var minute = TimeSpan.FromMinutes(1);

        Assert.Equal(2, throttle.PauseAfter(minute, minute).TotalSeconds);
        Assert.Equal(2, throttle.PauseAfter(minute, minute).TotalSeconds);
        Assert.Equal(30, throttle.PauseAfter(TimeSpan.FromMilliseconds(10), minute * 2).TotalMilliseconds);
    }
}
