using Eos.Kv;

namespace Eos.Tests.Unit.Kv;

public sealed class ExportHoldTests
{
    [Theory]
    [InlineData(30, 1, 1000)] // progress for eight hours
    [InlineData(30, 0, 119)] // no progress
    [InlineData(60, 1, 0)]
    public void The_log_is_retained_while_a_member_makes_progress(int secondsApart, ulong step, int held)
    {
        var now = TimeSpan.Zero;
        var hold = new ExportHold(TimeSpan.FromMinutes(1), () => now);
        hold.Begin();

        var reads = 0;
        for (; reads < 1000; reads++)
        {
            now += TimeSpan.FromSeconds(secondsApart);
            if (!hold.IsHeld)
                break;
            hold.Read((ulong)(reads + 1) * step);
        }

        Assert.Equal(held, reads);
    }
}
