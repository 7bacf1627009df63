using Eos.Host.Http;
using Eos.Kernel;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests when a third-party copy is aborted under the default settings.</summary>
public sealed class CopyProgressTests
{
    private readonly CopyProgress _progress = new(
        CopySettings.From(new Settings(Settings.Reference, "eos.grid.copy")),
        Instant.Epoch
    );

    [Theory]
    [InlineData(0, 60)]
    [InlineData(9_999, 120)]
    [InlineData(10_000, null)]
    public void A_copy_fails_after_one_minute_without_data_or_two_minutes_at_a_low_rate(int rate, int? end) =>
        Assert.Equal(end, EndOf(second => (long)second * rate));

    [Fact]
    public void A_copy_that_starts_fast_still_fails_if_it_slows_down() =>
        Assert.Equal(240, EndOf(second => (1L << 30) + second));

    [Fact]
    public void A_copy_does_not_time_out_while_it_waits_for_the_commit()
    {
        _progress.BeginCommit();

        Assert.Null(EndOf(_ => 0));
    }

    [Fact]
    public void The_time_that_a_checksum_takes_does_not_count_as_a_stall()
    {
        Assert.Equal(TimeSpan.FromMinutes(30), _progress.BeginChecksum(isRequired: true));
        Assert.Null(EndOf(_ => 0));

        _progress.EndChecksum();

        Assert.Null(_progress.CheckForStall(Instant.Epoch + TimeSpan.FromSeconds(600)));
        Assert.NotNull(_progress.CheckForStall(Instant.Epoch + TimeSpan.FromSeconds(660)));
    }

    private int? EndOf(Func<int, long> bytesAt)
    {
        for (var second = 5; second < 600; second += 5)
        {
            _progress.Report(bytesAt(second));
            if (_progress.CheckForStall(Instant.Epoch + TimeSpan.FromSeconds(second)) is not null)
                return second;
        }
        return null;
    }
}
