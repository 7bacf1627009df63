using System.Buffers;
using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Transfers;

/// <summary>Receives the small replicas that a head of format 7 sends together.</summary>
internal static partial class ReplicaBatch
{
    public const string MediaType = "application/x-eos-replicas";

    /// <summary>The size in bytes above which a batch is rejected.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>More than a full batch can hold, since each entry includes a capability.</summary>
    private const int MaxEntries = 8192;

    public static readonly Shape<ImmutableArray<Entry>> Entries = new(
        "batch",
        (v, w) => w.Parts(1, Entry.Codec, v),
        r => r.Parts(1, Entry.Codec)
    );

    /// <summary>The codec for the outcomes, which are in entry order.</summary>
    public static readonly Shape<ImmutableArray<Outcome>> Outcomes = new(
        "batch-outcomes",
        (v, w) => w.Parts(1, Outcome.Codec, v),
        r => r.Parts(1, Outcome.Codec)
    );

    /// <summary>Runs all entries concurrently, so that they share a sync. Each needs its own capability.</summary>
    /// <returns>The body of the response.</returns>
    /// <exception cref="EosException">EINVAL if the batch is malformed.</exception>
    public static async Task<byte[]> RunAsync(DataServer server, Stream body, long? length, CancellationToken cancel)
    {
        if (length is not (> 0 and <= MaxBytes))
            throw new EosException(Errno.Invalid, $"a batch needs a Content-Length of 1 to {MaxBytes} bytes");
        var bytes = new byte[length.Value];
        await body.ReadExactlyAsync(bytes, cancel);
        return Outcomes.Encode([.. await Task.WhenAll(Read(bytes).Select(entry => RunAsync(server, entry, cancel)))]);
    }

    private static ImmutableArray<Entry> Read(byte[] bytes)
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
            return new Outcome(Errno.None, "", 0, null, []);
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
                : new Outcome(Errno.None, "", record.Size, record.Checksum, []);
        }
    }

    /// <summary>An upload's data for one location, or the decision to keep or drop data held there.</summary>
    /// <param name="Settlement">Null if the entry carries data to store.</param>
    [Wire("batch-entry")]
    public sealed partial record Entry(
        [Field(1)] string Capability,
        [Field(2)] int Position,
        [Field(3)] Settlement? Settlement,
        [Field(4)] Instant Modified,
        [Field(5)] ReadOnlyMemory<byte> Bytes
    );

    /// <param name="Why">The errno, or <c>None</c> on success.</param>
    [Wire("batch-outcome")]
    public sealed partial record Outcome(
        [Field(1)] Errno Why,
        [Field(2)] string Text,
        [Field(3)] ulong Size,
        [Field(4)] Checksum? Checksum,
        [Field(5)] ImmutableArray<FsId> Lost
    )
    {
        public static Outcome Of(TransferRefusal refusal) => new(refusal.Why, refusal.Text, 0, null, []);
    }
}
