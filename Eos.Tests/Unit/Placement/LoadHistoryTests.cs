using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Tests.Unit;

public class LoadHistoryTests
{
    private static readonly Instant Begin = Instant.Epoch + TimeSpan.FromDays(1000);
    private static readonly Load OneRequest = Load.OfRequest(TimeSpan.FromMilliseconds(2), isDone: true, Errno.None);

    [Fact]
    public void Samples_expire_from_the_hour_but_stay_in_the_day_and_a_reused_bin_starts_empty()
    {
        var history = new LoadHistory();
        history.Add(OneRequest, Begin);
        history.Add(OneRequest, Begin + TimeSpan.FromSeconds(9));
        history.Add(OneRequest, Begin + TimeSpan.FromSeconds(10));
        Assert.Equal([1UL, 2UL], RequestsOf(LoadHistory.Hour, Begin + TimeSpan.FromSeconds(10)));

        var later = Begin + TimeSpan.FromSeconds(3610);
        history.Add(OneRequest, later);
        Assert.Equal([1UL], RequestsOf(LoadHistory.Hour, later + TimeSpan.FromSeconds(20)));
        Assert.Equal([1UL, 3UL], RequestsOf(LoadHistory.Day, later));
        Assert.Equal(8000UL, history.Total.Microseconds);

        IEnumerable<ulong> RequestsOf(int span, Instant now) =>
            history.Read(span, now).Select(row => Load.FromValues(row.Values.AsSpan()).Requests).Order();
    }

    [Theory]
    [InlineData(Errno.NoEntry, 1, 0)]
    [InlineData(Errno.QuotaExceeded, 1, 0)]
    [InlineData(Errno.NoSpace, 0, 1)]
    [InlineData(Errno.None, 0, 1)]
    public void Client_errors_are_counted_as_refused_and_server_errors_as_failed(Errno why, ulong refused, ulong failed)
    {
        var load = Load.OfRequest(TimeSpan.Zero, isDone: false, why);
        Assert.Equal((refused, failed), (load.Refused, load.Failed));
    }
}
