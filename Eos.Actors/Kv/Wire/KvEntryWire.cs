using System.Collections.Immutable;
using Eos.Wire;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Defines the wire format of the metadata store's log entries.</summary>
internal static class KvEntryWire
{
    public static readonly Manifest UserCommands = Manifest.Create<UserCommands>(
        "kv.entry.user-commands",
        (m, w) => w.Requests(1, 2, m.Requests),
        r => new UserCommands(r.Requests(1, 2))
    );

    public static readonly Manifest ClearKeys = Manifest.Create<ClearKeys>(
        "kv.entry.clear-keys",
        (m, w) =>
        {
            w.Bytes(1, m.From.Span);
            w.UInt(2, m.Rows);
            w.UInt(3, m.Bytes);
        },
        r => new ClearKeys(r.Bytes(1), r.UInt(2), r.UInt(3))
    );

    public static readonly Manifest Once = Manifest.Create<Once>(
        "kv.entry.once",
        (m, w) =>
        {
            w.Value(1, KernelShapes.Op, m.Op);
            w.UInt(2, m.AnsweredBelow);
            w.Part(3, KvWire.Entry, m.Entry);
        },
        r => new Once(r.Part(1, KernelShapes.Op), r.UInt(2), r.Part(3, KvWire.Entry))
    );

    public static readonly Manifest AcquireLease = Manifest.Create<AcquireLease>(
        "kv.entry.acquire-lease",
        (m, w) =>
        {
            w.Text(1, m.Name);
            w.Text(2, m.Holder);
            w.Span(3, m.Duration);
        },
        r => new AcquireLease(r.Text(1), r.Text(2), r.Span(3))
    );

    public static readonly Manifest AcquireRole = Manifest.Create<AcquireRole>(
        "kv.entry.acquire-role",
        (m, w) =>
        {
            w.Text(1, m.Name);
            w.Text(2, m.Holder);
            w.Span(3, m.Duration);
            w.Text(4, m.Sessions);
        },
        r => new AcquireRole(r.Text(1), r.Text(2), r.Span(3), r.Text(4))
    );

    public static readonly Manifest RenewLease = Manifest.Create<RenewLease>(
        "kv.entry.renew-lease",
        (m, w) =>
        {
            w.Text(1, m.Name);
            w.UInt(2, m.Token);
            w.Span(3, m.Duration);
        },
        r => new RenewLease(r.Text(1), r.UInt(2), r.Span(3))
    );

    public static readonly Manifest AcquireBound = Manifest.Create<AcquireBound>(
        "kv.entry.acquire-bound",
        (m, w) =>
        {
            w.Text(1, m.Name);
            w.Text(2, m.Holder);
            w.Value(3, KvCodecs.Fence, m.Session);
        },
        r => new AcquireBound(r.Text(1), r.Text(2), r.Part(3, KvCodecs.Fence))
    );

    public static readonly Manifest ReleaseLease = Manifest.Create<ReleaseLease>(
        "kv.entry.release-lease",
        (m, w) =>
        {
            w.Text(1, m.Name);
            w.UInt(2, m.Token);
        },
        r => new ReleaseLease(r.Text(1), r.UInt(2))
    );

    public static readonly Manifest ClaimJournal = Manifest.Create<ClaimJournal>(
        "kv.entry.claim-journal",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
        },
        r => new ClaimJournal(r.Text(1), r.Part(2, KvCodecs.Fence))
    );

    public static readonly Manifest AppendJournal = Manifest.Create<AppendJournal>(
        "kv.entry.append-journal",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
            w.Int(3, m.ExpectedSequenceNr);
            w.ByteStrings(4, m.Events);
            w.Parts(5, KvCodecs.Index, m.Index);
        },
        r => new AppendJournal(
            r.Text(1),
            r.Part(2, KvCodecs.Fence),
            r.Int(3),
            r.ByteStrings(4),
            r.Parts(5, KvCodecs.Index)
        )
    );

    public static readonly Manifest TrimJournal = Manifest.Create<TrimJournal>(
        "kv.entry.trim-journal",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
            w.Int(3, m.ToSequenceNr);
        },
        r => new TrimJournal(r.Text(1), r.Part(2, KvCodecs.Fence), r.Int(3))
    );

    public static readonly Manifest PutSnapshot = Manifest.Create<PutSnapshot>(
        "kv.entry.put-snapshot",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
            w.Int(3, m.SequenceNr);
            w.Int(4, m.Timestamp);
            w.Int(5, m.Chunk);
            w.Int(6, m.Chunks);
            w.Bytes(7, m.Bytes.Span);
        },
        r => new PutSnapshot(
            r.Text(1),
            r.Part(2, KvCodecs.Fence),
            r.Int(3),
            r.Int(4),
            checked((int)r.Int(5)),
            checked((int)r.Int(6)),
            r.Bytes(7)
        )
    );

    public static readonly Manifest DropSnapshots = Manifest.Create<DropSnapshots>(
        "kv.entry.drop-snapshots",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
            w.Int(3, m.MinSequenceNr);
            w.Int(4, m.MaxSequenceNr);
            w.Int(5, m.MinTimestamp);
            w.Int(6, m.MaxTimestamp);
        },
        r => new DropSnapshots(r.Text(1), r.Part(2, KvCodecs.Fence), r.Int(3), r.Int(4), r.Int(5), r.Int(6))
    );

    public static readonly Manifest PutPages = Manifest.Create<PutPages>(
        "kv.entry.put-pages",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
            w.Pages(3, 4, m.Pages);
        },
        r => new PutPages(r.Text(1), r.Part(2, KvCodecs.Fence), r.Pages(3, 4))
    );

    public static readonly Manifest DropPages = Manifest.Create<DropPages>(
        "kv.entry.drop-pages",
        (m, w) =>
        {
            w.Text(1, m.PersistenceId);
            w.Value(2, KvCodecs.Fence, m.Fence);
            w.UInts(3, m.Keys);
        },
        r => new DropPages(r.Text(1), r.Part(2, KvCodecs.Fence), r.UInts(3))
    );

    public static readonly Manifest TakeNumbers = Manifest.Create<TakeNumbers>(
        "kv.entry.take-numbers",
        (m, w) =>
        {
            w.Text(1, m.Counter);
            w.UInt(2, m.Count);
        },
        r => new TakeNumbers(r.Text(1), r.UInt(2))
    );

    public static readonly Manifest SetConfiguration = Manifest.Create<SetConfiguration>(
        "kv.entry.set-configuration",
        (m, w) =>
        {
            w.Optional(1, m.IfVersion);
            w.Parts(2, KvCodecs.Setting, m.Changes);
            if (m.Fence is { } fence)
                w.Value(3, KvCodecs.Fence, fence);
        },
        r => new SetConfiguration(
            r.Optional(1),
            ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, r.Parts(2, KvCodecs.Setting)),
            r.OptionalValue(3, KvCodecs.Fence)
        )
    );

    /// <summary>
    /// Estimates an entry's encoded size. For entries that can be large, the estimate is an upper bound, so that they
    /// are written without growing the buffer.
    /// </summary>
    public static int EstimateSize(IEntry entry) =>
        entry switch
        {
            UserCommands x => EstimateSize(x),
            AppendJournal x => 64
                + 3 * x.PersistenceId.Length
                + 3 * x.Fence.Lease.Length
                + EstimateSize(x.Events)
                + x.Index.Sum(i => 32 + 3 * i.Index.Length + i.Key.Length + i.Value.Length),
            PutSnapshot x => 96 + 3 * x.PersistenceId.Length + 3 * x.Fence.Lease.Length + x.Bytes.Length,
            PutPages x => 96
                + 3 * x.PersistenceId.Length
                + 3 * x.Fence.Lease.Length
                + x.Pages.Sum(p => 16 + p.Bytes.Length),
            ClearKeys x => 32 + x.From.Length,
            Once x => 48 + EstimateSize(x.Entry),
            _ => 128,
        };

    private static int EstimateSize(UserCommands entry)
    {
        var room = 16 + entry.Requests.Length;
        foreach (var request in entry.Requests)
            room += EstimateSize(request.Words);
        return room;
    }

    private static int EstimateSize(ImmutableArray<ReadOnlyMemory<byte>> args)
    {
        var room = 0;
        foreach (var arg in args)
            room += arg.Length + (arg.Length < 128 ? 1 : 5);
        return room;
    }
}
