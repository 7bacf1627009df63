using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

public class SmallUploadTurnsTests
{
    [Theory]
    [InlineData(500, 500)]
    [InlineData(5000, 10)]
    public void Uploads_share_their_turns_only_while_they_come_thick(int perSecond, int turnsOfASecond)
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
