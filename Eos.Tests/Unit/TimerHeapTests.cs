using Akka.Actor;
using Eos.Host;

namespace Eos.Tests.Unit;

public sealed class TimerHeapTests
{
    private readonly TimerHeap _timers = new(Ms(10));

    [Theory]
    [InlineData(3, 0, 10)]
    [InlineData(3, 20, 30)]
    [InlineData(3, 250, 260)]
    [InlineData(3, 499, 510)]
    [InlineData(3, 500, 550)]
    [InlineData(50, 3000, 3050)]
    public void A_short_timer_is_rounded_up_to_the_resolution_and_a_long_one_to_five_times_that(
        int now,
        int delay,
        int firesAt
    )
    {
        var entry = Once();
        Assert.Equal(Ms(firesAt), _timers.Add(entry, Ms(now), Ms(delay)));
        Assert.Null(_timers.TakeDue(Ms(firesAt - 1)));
        Assert.Same(entry, _timers.TakeDue(Ms(firesAt)));
        Assert.Null(_timers.FindNextTime());
    }

    [Fact]
    public void Timers_with_the_same_due_time_fire_in_insertion_order()
    {
        var entries = Enumerable.Range(0, 100).Select(_ => Once()).ToList();
        entries.ForEach(entry => _timers.Add(entry, Ms(1), Ms(20)));
        Assert.All(entries, entry => Assert.Same(entry, _timers.TakeDue(Ms(30))));
    }

    [Theory]
    [InlineData(25, new[] { 30, 60, 80, 110, 130 })]
    [InlineData(100, new[] { 110, 250, 350, 450, 550 })]
    [InlineData(520, new[] { 550, 1050, 1600, 2100, 2650 })]
    public void A_periodic_timer_keeps_its_average_rate_despite_rounding(int interval, int[] expected)
    {
        _timers.Add(Periodic(interval), Ms(3), Ms(interval));
        Assert.Equal(expected.Select(Ms), expected.Select(_ => FireNext()).ToList());
    }

    [Fact]
    public void Periodic_timers_with_different_phases_share_their_wake_ups()
    {
        var random = new Random(1);
        foreach (var interval in (int[])[50, 100, 250, 250, 500, 500, 1000, 1000])
            _timers.Add(Periodic(interval), Ms(random.Next(1000)), TimeSpan.Zero);

        var times = Enumerable.Range(0, 1000).Select(_ => FireNext()).ToList();
        Assert.Equal(20, times.Where(time => time >= Ms(2000) && time < Ms(3000)).Distinct().Count());
    }

    [Fact]
    public void Polls_with_different_phases_wake_the_scheduler_twice_a_second()
    {
        var random = new Random(1);
        foreach (var interval in (int[])[500, 500, 500, 1000, 1000, 2000, 5000])
            _timers.Add(Periodic(interval), Ms(random.Next(1000)), TimeSpan.Zero);

        var times = Enumerable.Range(0, 100).Select(_ => FireNext()).ToList();
        Assert.Equal([Ms(3000), Ms(3500)], times.Where(time => time >= Ms(3000) && time < Ms(4000)).Distinct());
    }

    [Fact]
    public void A_periodic_timer_skips_the_periods_missed_during_a_pause()
    {
        _timers.Add(Periodic(100), Ms(0), Ms(100));
        _timers.Repeat(_timers.TakeDue(Ms(5020))!, Ms(5020));
        Assert.Equal(Ms(5100), _timers.FindNextTime());
    }

    [Fact]
    public void A_canceled_timer_causes_no_wake_up()
    {
        _timers.Add(Canceled(), Ms(0), Ms(10));
        _timers.Add(Once(), Ms(0), Ms(40));
        Assert.Equal(Ms(40), _timers.FindNextTime());
    }

    [Fact]
    public void Canceled_timers_do_not_accumulate_behind_a_pending_one()
    {
        var pending = Once();
        _timers.Add(pending, Ms(0), Ms(10));
        for (var i = 0; i < 10 * TimerHeap.MinCountToPurge; i++)
            _timers.Add(Canceled(), Ms(0), Ms(60_000));

        Assert.InRange(_timers.Count, 1, TimerHeap.MinCountToPurge);
        Assert.Same(pending, _timers.TakeDue(Ms(10)));
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private static TimerHeap.Entry Once() => new(() => { }, TimeSpan.Zero, null);

    private static TimerHeap.Entry Periodic(int interval) => new(() => { }, Ms(interval), null);

    private static TimerHeap.Entry Canceled() => new(() => { }, TimeSpan.Zero, Cancelable.CreateCanceled());

    private TimeSpan FireNext()
    {
        var now = _timers.FindNextTime()!.Value;
        _timers.Repeat(_timers.TakeDue(now)!, now);
        return now;
    }
}
