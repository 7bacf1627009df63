using System.Buffers;
using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Transfers;

/// <summary>A batch of small uploads that one node forwards to a filesystem on another node.</summary>
internal static class ReplicaBatch
{
    public const string MediaType = "application/x-eos-replicas";

    /// <summary>The size in bytes at which a batch accepts no more entries.</summary>
    public const int FullBytes = 512 << 10;

    /// <summary>The size in bytes above which a batch is rejected.</summary>
    public const int MaxBytes = 2 * FullBytes;

    /// <summary>More than a full batch can hold, since each entry includes a capability.</summary>
    private const int MaxEntries = 8192;

    private static readonly Shape<Entry> EntryCodec = new(
        "batch-entry",
        (v, w) =>
        {
            w.Text(1, v.Capability);
            w.UInt(2, (ulong)v.Position);
            w.Optional(3, (ulong?)v.Settlement);
            w.At(4, v.Modified);
            w.Bytes(5, v.Bytes.Span);
        },
        r => new Entry(r.Text(1), (int)r.UInt(2), (Settlement?)r.Optional(3), r.At(4), r.Bytes(5))
    );

    private static readonly Shape<Outcome> OutcomeCodec = new(
        "batch-outcome",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Why);
            w.Text(2, v.Text);
            w.UInt(3, v.Stored.Size);
            w.Part(4, KernelShapes.Sum, v.Stored.Checksum);
            w.Filesystems(5, v.Stored.Lost);
        },
        r => new Outcome(
            (Errno)r.UInt(1),
            r.Text(2),
            new PeerReplica(r.UInt(3), r.OptionalPart(4, KernelShapes.Sum)) { Lost = r.Filesystems(5) }
        )
    );

    public static readonly Shape<ImmutableArray<Entry>> Entries = new(
        "batch",
        (v, w) => w.Parts(1, EntryCodec, v),
        r => r.Parts(1, EntryCodec)
    );

    /// <summary>The codec for the outcomes, which are in entry order.</summary>
    public static readonly Shape<ImmutableArray<Outcome>> Outcomes = new(
        "batch-outcomes",
        (v, w) => w.Parts(1, OutcomeCodec, v),
        r => r.Parts(1, OutcomeCodec)
    );

    /// <exception cref="EosException">EINVAL if the batch is malformed.</exception>
    public static ImmutableArray<Entry> Read(byte[] bytes)
    {
        try
        {
            return Entries.Decode(bytes) is { Length: <= MaxEntries } entries
                ? entries
                : throw new InvalidDataException($"it has more than {MaxEntries} entries");
        }
        catch (Exception malformed) when (malformed is not OutOfMemoryException)
        {
            throw new EosException(Errno.Invalid, $"malformed batch of replicas: {ErrorText.Of(malformed)}");
        }
    }

    /// <summary>Runs all entries concurrently, so that they share a sync. Each needs its own capability.</summary>
    public static async Task<ImmutableArray<Outcome>> RunAsync(
        DataServer server,
        ImmutableArray<Entry> entries,
        CancellationToken cancel
    ) => [.. await Task.WhenAll(entries.Select(entry => RunAsync(server, entry, cancel)))];

    private static async Task<Outcome> RunAsync(DataServer server, Entry entry, CancellationToken cancel)
    {
        var (to, refusal) = server.Admit(entry.Capability, CapabilityOperation.Write, entry.Position);
        if (to is null)
            return Outcome.Of(refusal!);
        if (!to.Grant.Capability.IsSmall || entry.Position == 0)
            return Outcome.Of(
                new TransferRefusal(
                    Errno.Invalid,
                    "a batch may contain only the non-head replicas or stripes of small uploads"
                )
            );
        if (entry.Settlement is { } settlement)
        {
            DataServer.Settle(to, settlement);
            return new Outcome(Errno.None, "", new PeerReplica(0, null));
        }

        var checks = new UploadChecks((ulong)entry.Bytes.Length, []);
        (var writer, refusal) = await server.OpenWriteAsync(to, checks, entry.Modified, cancel);
        if (writer is null)
            return Outcome.Of(refusal!);
        await using (writer)
        {
            if (await writer.WriteAsync(0, new ReadOnlySequence<byte>(entry.Bytes), cancel) is { } notWritten)
                return Outcome.Of(notWritten);
            (var record, refusal) = await writer.CloseAsync(cancel);
            return record is null
                ? Outcome.Of(refusal!)
                : new Outcome(Errno.None, "", new PeerReplica(record.Size, record.Checksum));
        }
    }

    /// <summary>An upload's data for one location, or the decision to keep or drop data held there.</summary>
    /// <param name="Settlement">Null if the entry carries data to store.</param>
    public sealed record Entry(
        string Capability,
        int Position,
        Settlement? Settlement,
        Instant Modified,
        ReadOnlyMemory<byte> Bytes
    );

    /// <param name="Why">The errno, or <c>None</c> on success.</param>
    public sealed record Outcome(Errno Why, string Text, PeerReplica Stored)
    {
        public static Outcome Of(TransferRefusal refusal) => new(refusal.Why, refusal.Text, new PeerReplica(0, null));
    }
}
