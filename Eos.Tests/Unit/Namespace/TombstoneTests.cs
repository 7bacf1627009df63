using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

public sealed class TombstoneTests
{
    private static readonly DirectoryId Id = new(7);
    private static readonly OpId Op = new(Guid.Parse("00000000-0000-0000-0000-000000000001"), 1);

    private static readonly DirectoryState Removed = new()
    {
        Life = Life.Gone,
        Self = new(
            Id,
            DirectoryId.Root,
            default,
            0x1ff,
            Times.At(Instant.Epoch),
            ImmutableSortedDictionary<string, string>.Empty
        ),
        Seen = Outcomes.Empty.With(new Stamp(Op, 0, Instant.Epoch), new Done(Id, Op)),
        Departed = [(new FileId(9), Instant.Epoch)],
        Away = [new FileId(9)],
    };

    [Fact]
    public void A_removed_directory_drops_its_expired_records_and_cannot_be_revived()
    {
        var facts = FactsAfter(TombstoneRules.Delay);

        var tombstone = Removed.Apply(Assert.Single(EventsOf(Removed, facts)));

        Assert.Empty(tombstone.Seen.Clients);
        Assert.Empty(tombstone.Departed);
        Assert.Empty(EventsOf(tombstone, facts));
        var begin = new Begin(Id, new Call(Op, 0, Caller.Root), Removed.Self!);
        Assert.IsType<Gone>(DirectoryRules.Decide(tombstone, begin, facts).Reply);
    }

    [Fact]
    public void Records_stay_while_retries_can_arrive() => Assert.Empty(EventsOf(Removed, FactsAfter(Outcomes.Keep)));

    [Fact]
    public void A_live_directory_is_not_buried() =>
        Assert.Empty(EventsOf(Removed with { Life = Life.Live }, FactsAfter(TombstoneRules.Delay)));

    private static Facts FactsAfter(TimeSpan time) => new(Instant.Epoch + time, DirectoryModel.Settings);

    private static ImmutableArray<IEvent> EventsOf(DirectoryState state, Facts facts) =>
        TombstoneRules.Decide(state, new Condense(Id, Op), facts).Events;
}
