using Eos.Journal;

namespace Eos.Tests.Unit.Journal;

public sealed class GroupFiguresTests
{
    private readonly GroupFigures _figures = new();

    [Fact]
    public void Latencies_are_zero_before_the_first_response()
    {
        _figures.Began();
        Assert.Equal(
            new GroupFigures.Reading(1, 1, default, default, default, default, default, default),
            _figures.Read(Minute(9))
        );
    }

    [Fact]
    public void Latencies_are_aggregated_and_peaks_expire_minute_by_minute()
    {
        RecordCall(30, Minute(10));
        RecordCall(2, Minute(12));
        RecordCall(4, Minute(12));
        Assert.Equal(Of(2, 12, 30, 4, 30, 30), _figures.Read(Minute(12)));
        Assert.Equal(Of(2, 12, 30, 0, 4, 30), _figures.Read(Minute(14)));
        Assert.Equal(Of(2, 12, 30, 0, 0, 4), _figures.Read(Minute(16)));
        RecordCall(8, Minute(16)); // This reuses the slot of minute 10.
        Assert.Equal(Of(2, 11, 30, 8, 8, 8), _figures.Read(Minute(16)));
        Assert.Equal(Of(2, 11, 30, 0, 0, 0), _figures.Read(Minute(99)));
    }

    [Fact]
    public void The_peak_number_of_pending_calls_is_recorded()
    {
        for (var i = 0; i < 3; i++)
            _figures.Began();
        _figures.Ended(TimeSpan.FromSeconds(1), Minute(1));
        _figures.Began();
        Assert.Equal((3L, 3L), (_figures.Read(Minute(1)).Pending, _figures.Read(Minute(1)).MostPending));
    }

    private void RecordCall(int seconds, TimeSpan at)
    {
        _figures.Began();
        _figures.Ended(TimeSpan.FromSeconds(seconds), at);
    }

    private static GroupFigures.Reading Of(int least, int mean, int longest, int peak1, int peak2, int peak5) =>
        new(
            0,
            1,
            TimeSpan.FromSeconds(least),
            TimeSpan.FromSeconds(mean),
            TimeSpan.FromSeconds(longest),
            TimeSpan.FromSeconds(peak1),
            TimeSpan.FromSeconds(peak2),
            TimeSpan.FromSeconds(peak5)
        );

    private static TimeSpan Minute(int number) => TimeSpan.FromMinutes(number) + TimeSpan.FromSeconds(1);
}
