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
    public void A_copy_fails_after_a_minute_without_bytes_or_two_at_a_low_rate(int rate, int? end) =>
        Assert.Equal(end, EndOf(second => (long)second * rate));

    [Fact]
    public void A_fast_start_does_not_excuse_what_follows() => Assert.Equal(240, EndOf(second => (1L << 30) + second));

    [Fact]
    public void The_commit_is_waited_for()
    {
        _progress.Stores();

        Assert.Null(EndOf(_ => 0));
    }

    private int? EndOf(Func<int, long> bytesAt)
    {
        for (var second = 5; second < 600; second += 5)
        {
            _progress.Report(bytesAt(second));
            if (_progress.Judge(Instant.Epoch + TimeSpan.FromSeconds(second)) is not null)
                return second;
        }
        return null;
    }
}
