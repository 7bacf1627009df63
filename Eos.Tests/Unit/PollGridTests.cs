using Eos.Kernel;

namespace Eos.Tests.Unit;

public sealed class PollGridTests
{
    [Theory]
    [InlineData(250, 250)]
    [InlineData(500, 500)]
    [InlineData(750, 250)]
    [InlineData(1000, 1000)]
    [InlineData(60_000, 1000)]
    public void A_poll_is_due_just_before_a_grid_point_and_no_later_than_its_interval(int interval, int step)
    {
        var random = new Random(interval);
        for (var i = 0; i < 1000; i++)
        {
            var now = Ms(random.Next(100_000));
            var delay = PollGrid.NextDelay(Ms(interval), now);
            Assert.InRange(delay, Ms(1), Ms(interval + 10));
            Assert.Equal(step - 2, (now + delay).TotalMilliseconds % step);
        }
    }

    [Fact]
    public void A_timer_that_fired_slightly_early_waits_for_the_following_grid_point() =>
        Assert.Equal(Ms(503), PollGrid.NextDelay(Ms(500), now: Ms(995)));

    [Fact]
    public void Other_intervals_are_not_aligned() => Assert.Equal(Ms(130), PollGrid.NextDelay(Ms(130), now: Ms(995)));

    [Fact]
    public async Task A_disposed_timer_ends_its_loop()
    {
        var timer = new PollTimer(Ms(10));
        Assert.True(await timer.WaitForNextTickAsync());
        timer.Dispose();
        Assert.False(await timer.WaitForNextTickAsync());
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
