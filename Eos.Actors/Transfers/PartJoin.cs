using System.Buffers;
using System.Text;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Assembles an upload from stored files, without passing their data through a gateway or client.</summary>
/// <param name="write">Appends bytes to the upload.</param>
internal sealed class PartJoin(
    DataServerParts server,
    TransferSettings settings,
    IFilesystemGate gate,
    Func<ReadOnlyMemory<byte>, Task> write
)
{
    /// <summary>Enough for the capabilities of 10,000 parts.</summary>
    private const int MaxListBytes = 32 << 20;

    private const int PullBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _list = new();

    /// <summary>The part list, with one read capability per line.</summary>
    public ReadOnlyMemory<byte> List => _list.WrittenMemory;

    /// <summary>Counts bytes that the upload has taken over unread. Null if all must be read and verified.</summary>
    public Action<long>? Linked { get; init; }

    public Task AddToListAsync(ReadOnlySequence<byte> bytes)
    {
        if (_list.WrittenCount + bytes.Length > MaxListBytes)
            throw new EosException(Errno.TooBig, "the list of parts is too long");
        _list.Write(bytes.ToArray());
        return Task.CompletedTask;
    }

    public List<ChainGrant> Parse() =>
        [
            .. from line in Encoding.ASCII.GetString(List.Span).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let check = SignedCapability.Open(line, server.Keys(), server.Clock.Now)
            let refusal = check.Refusal ?? SignedCapability.Compare(check.Capability!, CapabilityOperation.Read)
            select refusal is null
                ? new ChainGrant(check.Capability!, line, check.Capability!.Locations.IndexOf(gate.Id))
                : throw new EosException(refusal.Why, refusal.Text),
        ];

    /// <summary>Reads a part from any location and verifies it. Fails with EXDEV if it is unreadable.</summary>
    public async Task PullAsync(ChainGrant part, CancellationToken cancel)
    {
        var (path, content) = (part.Capability.Path, part.Capability.Content);
        var elsewhere = part.Position < 0 ? new EosException(Errno.NoDevice, "the part is on other filesystems") : null;
        await using var bytes = await FromSourceAsync(
            SnapshotBytes.OpenAsync(server, settings, new(part, gate), alone: false, elsewhere, cancel)
        );
        if (bytes.Record.Generation > part.Capability.Generation)
            throw new EosException(Errno.CrossDevice, $"{path} was changed during the copy");

        using var sum = ChecksumStream.Create(content.Checksum.Type);
        using var buffer = MemoryPool<byte>.Shared.Rent(PullBytes);
        bytes.Expect(new ByteSpan(0, bytes.Length));
        for (var at = 0L; at < bytes.Length; )
        {
            var into = buffer.Memory[..(int)Math.Min(PullBytes, bytes.Length - at)];
            var read = await FromSourceAsync(bytes.ReadAsync(into, at, cancel).AsTask());
            sum.Append(into.Span[..read]);
            await write(into[..read]);
            at += read;
        }

        if (content.Checksum.Hex.Length > 0 && sum.FinishValue() != content.Checksum)
            throw new EosException(Errno.CrossDevice, $"{path} does not match its checksum");
    }

    /// <summary>Appends a local part. Fails with EXDEV if it is not local.</summary>
    public async Task AppendAsync(IResumableUpload upload, Capability part)
    {
        var lane = gate.Meter.Scheduler.For(part);
        using var bytes = await lane.RunAsync(() => Open(gate.Disk, part));
        var head = bytes.Head;
        if (
            head is not { Stripe: null, Blocks: not null }
            || head.Checksum != part.Content.Checksum
            || (ulong)bytes.Length != part.Content.Size
        )
            throw new EosException(
                Errno.CrossDevice,
                $"{part.Path}: this filesystem has no complete replica of the file"
            );
        if (bytes.Length == 0)
            return;

        var at = 0L;
        if (Linked is null)
            await lane.RunAsync(() => upload.Share(bytes));
        else
            Linked(at = await lane.RunAsync(() => upload.Link(bytes)));
        using var buffer = MemoryPool<byte>.Shared.Rent(DiskLane.TurnBytes);
        while (at < bytes.Length)
        {
            var read = await lane.RunAsync(() => bytes.Read(buffer.Memory.Span, at));
            await write(buffer.Memory[..read]);
            at += read;
        }
    }

    /// <summary>Maps source errors to EXDEV, so that the client doesn't blame the target filesystem.</summary>
    private static async Task<T> FromSourceAsync<T>(Task<T> read)
    {
        var (value, error) = await TransferStep.Run(read);
        return error is null ? value! : throw new EosException(Errno.CrossDevice, error.Text);
    }

    private static IStoredBytes Open(IDisk disk, Capability part)
    {
        try
        {
            return disk.Open(part.File, part.Open);
        }
        catch (DiskFault missing) when (missing.Why == Errno.NoEntry)
        {
            throw new EosException(Errno.CrossDevice, $"{part.Path}: this filesystem has no replica of the file");
        }
    }
}
