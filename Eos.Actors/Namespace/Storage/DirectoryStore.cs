using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.RecordShapes;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.EntryShapes;

namespace Eos.Namespace;

/// <summary>Defines the persistent format of directory events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryStore
{
    private static readonly Shape<KeyValuePair<FsId, ImmutableSortedSet<FileId>>> UnlinkedCodec = new(
        "unlinked",
        (v, w) =>
        {
            w.UInt(1, v.Key.Value);
            w.Files(2, v.Value);
        },
        r => KeyValuePair.Create(new FsId(r.UInt32(1)), r.Files(2).ToImmutableSortedSet())
    );

    private static readonly Shape<KeyValuePair<ulong, Outcomes.Outcome>> OutcomeCodec = new(
        "outcome",
        (v, w) =>
        {
            w.UInt(1, v.Key);
            w.Part(2, Remembered, v.Value.Reply);
            w.At(3, v.Value.At);
        },
        r => KeyValuePair.Create(r.UInt(1), new Outcomes.Outcome(r.Part(2, Remembered), r.At(3)))
    );

    private static readonly Shape<KeyValuePair<Guid, Outcomes.Client>> ClientCodec = new(
        "outcomes-of-client",
        (v, w) =>
        {
            w.Id(1, v.Key);
            w.UInt(2, v.Value.Floor);
            w.At(3, v.Value.Last);
            w.Parts(4, OutcomeCodec, v.Value.Results);
        },
        r =>
            KeyValuePair.Create(
                r.Id(1),
                new Outcomes.Client(r.UInt(2), r.At(3), r.Parts(4, OutcomeCodec).ToImmutableSortedDictionary())
            )
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            .. DirectoryWire.Remaining.Where(one => one.Type.IsAssignableTo(typeof(IEvent))),
            NameVacated.Manifest,
            Manifest.Create<DirectoryState>("dir.snapshot", WriteState, ReadState),
        ];

    private static void WriteState(DirectoryState s, FieldWriter w)
    {
        w.UInt(1, (ulong)s.Life);
        w.Part(2, RecordShapes.Directory, s.Self);
        if (s.Removal is { } removal)
        {
            w.Value(3, KernelShapes.Op, removal.Op);
            w.At(4, removal.At);
        }
        w.Value(5, Counts, s.Counts);
        w.Parts(6, Open, s.Opens.Values.OrderBy(o => o.Name, StringComparer.Ordinal).ThenBy(o => o.Rank));
        w.Parts(7, UnlinkedCodec, s.Unlinked);
        w.Parts(8, AbortedRemoval.Codec, s.Aborted);
        w.Parts(9, ClientCodec, s.Seen.Clients.OrderBy(c => c.Key));
        w.UInt(10, (ulong)s.Seen.SinceSweep);
        MoveWire.WriteState(s, w);
        DetachedWire.WriteState(s, w);
        HandoverWire.WriteState(s, w);
        w.Parts(50, PageStore.Page, s.Entries.Pages);
        TotalsCodec.Write(s.Totals, w);
        w.Part(35, QuotaStore.NodeCodec, s.Quota);
        w.UInts(51, s.ReplacedPages);
        w.Parts(70, PosixProtocol.LockedCodec, s.Locked);
        w.Parts(71, OpenStateProtocol.KeptCodec, s.Kept);
        w.Parts(72, NameVacated.Codec, s.Saves.Vacated);
        w.UInts(73, [.. s.Saves.Arrivals.Select(born => (ulong)born.Nanoseconds)]);
    }

    private static DirectoryState ReadState(FieldReader r)
    {
        var opens = r.Parts(6, Open);
        var removal = r.OptionalValue(3, KernelShapes.Op);
        var since = r.At(4);
        var state = new DirectoryState
        {
            Life = (Life)r.UInt(1),
            Self = r.OptionalPart(2, RecordShapes.Directory),
            Removal = removal is { } op ? (op, since) : null,
            Counts = r.Part(5, Counts),
            Opens = opens.ToImmutableDictionary(o => o.Id),
            Current = opens.GroupBy(o => o.Name).ToImmutableDictionary(name => name.Key, name => name.Last().Id),
            Unlinked = r.Parts(7, UnlinkedCodec).ToImmutableSortedDictionary(),
            Aborted = [.. r.Parts(8, AbortedRemoval.Codec)],
            Seen = new Outcomes
            {
                Clients = r.Parts(9, ClientCodec).ToImmutableDictionary(),
                SinceSweep = (int)r.UInt(10),
            },
            Entries = EntryPages.FromPages(r.Parts(50, PageStore.Page)),
            Totals = TotalsCodec.Read(r),
            Quota = r.Part(35, QuotaStore.NodeCodec),
            ReplacedPages = r.UInts(51),
            Kept = r.Parts(71, OpenStateProtocol.KeptCodec).ToImmutableSortedDictionary(),
            Locked = DirectoryState.Unborn.Locked.AddRange(r.Parts(70, PosixProtocol.LockedCodec)),
            Saves = new(r.Parts(72, NameVacated.Codec), [.. r.UInts(73).Select(born => new Instant((long)born))]),
        };
        return DetachedWire.ReadState(MoveWire.ReadState(HandoverWire.ReadState(state, r), r), r);
    }
}
