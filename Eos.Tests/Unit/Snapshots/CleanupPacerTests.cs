using Eos.Api;
using Eos.Kernel;
using Eos.Services;

namespace Eos.Tests.Unit.Snapshots;

public sealed class CleanupPacerTests
{
    private static readonly TreeCounts Totals = default(TreeCounts) with { Files = 100 };

    private readonly CleanupPacer _pacer = new();

    private static Instant At(int seconds) => Instant.Epoch + TimeSpan.FromSeconds(seconds);

    [Fact]
    public void Only_pages_without_removals_lengthen_the_pause()
    {
        Assert.True(_pacer.TryBeginPass(At(0), Totals));
        _pacer.RecordPage(At(0), At(2), hasRemoved: false);
        _pacer.RecordPage(At(2), At(100), hasRemoved: true);

        Assert.True(_pacer.IsPaused(At(119)));
        Assert.False(_pacer.IsPaused(At(120)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Unchanged_totals_skip_a_pass_only_if_the_last_one_removed_nothing(bool hasRemoved)
    {
        Assert.True(_pacer.TryBeginPass(At(0), Totals));
        _pacer.RecordPage(At(0), At(1), hasRemoved);

        Assert.Equal(hasRemoved, _pacer.TryBeginPass(At(60), Totals));
        Assert.True(hasRemoved || _pacer.TryBeginPass(At(1 + 86_400), Totals));
    }
}
