using Eos.Api;
using Eos.Fst;
using Eos.Mount;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

public sealed class UpdateSeriesTests
{
    private const ulong Size = 3;

    private readonly StoppedClock _clock = new();
    private readonly UpdateSeries _series;

    public UpdateSeriesTests() => _series = new UpdateSeries(_clock);

    [Fact]
    public void Only_the_third_sync_in_quick_succession_asks_for_a_follow_up()
    {
        Assert.Equal([false, false, true, true], [Commit(), Commit(), Commit(), Commit()]);
        Assert.Equal([false, false, false, true], [Commit(isSync: false), Commit(), Commit(), Commit()]);
        _clock.Advance(TimeSpan.FromMilliseconds(100));
        Assert.False(Commit());
    }

    [Theory]
    [InlineData(false, false, 0ul, 0, true)]
    [InlineData(false, true, 0ul, 0, false)]
    [InlineData(false, false, 0ul, 1001, false)]
    [InlineData(true, false, Size, 0, true)]
    [InlineData(true, false, Size - 1, 0, false)]
    public void A_follow_up_serves_one_prompt_change_of_its_kind(
        bool keepsSnapshotData,
        bool isAppend,
        ulong firstOffset,
        int milliseconds,
        bool isUsed
    )
    {
        _series.OnCommitted(new FollowUp(Open(keepsSnapshotData), null!, IsAppend: false));
        _clock.Advance(TimeSpan.FromMilliseconds(milliseconds));

        Assert.Equal((milliseconds == 0, milliseconds > 0), (_series.IsActive, _series.IsOutdated));
        Assert.Equal(isUsed, _series.Take(null!, isAppend, firstOffset) is not null);
        Assert.Null(_series.Take(null!, isAppend: false, Size));
    }

    private static Redirect Open(bool keepsSnapshotData)
    {
        var eos = new NamespaceInMemory();
        eos.Put("/eos/dev/f");
        var open = Assert.IsType<Redirect>(eos.Do(h => new OpenUpdate(h, "/eos/dev/f")));
        var capability = SignedCapability.Peek(open.Capability)! with
        {
            Lineage = keepsSnapshotData ? new PreservedName(open.File, 0) : null,
        };
        return open with { Capability = SignedCapability.Sign(capability, NamespaceInMemory.Key), Size = Size };
    }

    private bool Commit(bool isSync = true)
    {
        var wantsNext = _series.Count(isSync);
        _series.OnCommitted(null);
        return wantsNext;
    }
}
