using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

public class SmallUploadTurnsTests
{
    [Theory]
    [InlineData(500, 500)]
    [InlineData(5000, 10)]
    public void Small_uploads_share_a_placement_turn_only_at_a_high_upload_rate(int perSecond, int turnsOfASecond)
    {
        var turns = new SmallUploadTurns();
        var taken = Enumerable
            .Range(0, 2 * perSecond)
            .Select(i => turns.Take((ulong)i, Instant.Epoch + TimeSpan.FromMicroseconds(1_000_000L * i / perSecond)))
            .ToList();

        var later = taken.Skip(perSecond).Distinct().ToList();
        Assert.Equal(turnsOfASecond, later.Count);
        Assert.Equal((ulong)turnsOfASecond - 1, later[^1] - later[0]); // Turns are consecutive, so no group is skipped.
    }
}
