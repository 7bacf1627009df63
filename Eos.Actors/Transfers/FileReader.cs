using System.Buffers;
using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Reads one file on a data server, whole or in ranges. Not thread-safe.</summary>
/// <remarks>
/// Data that fails its checksum is never served as valid. Each block is verified before it is sent; a bad block is read
/// from another replica, or the read fails with EIO. Small files that are sent whole are verified first, so that
/// corruption causes an error response and not a broken connection. Files from earlier releases have no block
/// checksums: a whole-file read withholds the last bytes until the checksum matches, and ranges of large files are not
/// verified. If a disk fails during a read, another replica takes over.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FileReader : IAsyncDisposable
{
    private readonly TransferSettings _settings;
    private readonly IFilesystemGate _gate;
    private readonly Admission _admission;
    private readonly TransferId? _transfer;
    private readonly IFileBytes _replica;
    private readonly Pacer _pacer;
    private bool _isVerified;

    private FileReader(TransferSettings settings, Admission from, TransferId? transfer, IFileBytes replica)
    {
        _settings = settings;
        _gate = from.Gate;
        _admission = from;
        _transfer = transfer;
        _replica = replica;
        _pacer = new Pacer(from.Grant.Capability.Pace.Bandwidth, settings.Burst);
    }

    /// <summary>The file's stored metadata.</summary>
    public ReplicaRecord Record => _replica.Record;

    public long Length => _replica.Length;

    /// <summary>Whether each block is verified as it is read.</summary>
    internal bool ChecksBlocks => _replica.ChecksBlocks;

    /// <inheritdoc cref="IFileBytes.IsLocal"/>
    internal bool IsLocal => _replica.IsLocal;

    /// <param name="open">Opens the contents, given the reason why the local copy can't be opened, or null.</param>
    internal static async Task<FileReader> OpenAsync(
        Func<EosException?, Task<IFileBytes>> open,
        TransferSettings settings,
        Admission from,
        bool alone,
        CancellationToken cancel
    )
    {
        var transfer = default(TransferId?);
        var refusal = default(EosException);
        try
        {
            transfer = await from.Gate.BeginAsync(from.Grant.Capability, cancel);
        }
        catch (EosException unable)
            when (unable.Why is Errno.NoDevice or Errno.TryAgain or Errno.AccessDenied && !alone)
        {
            refusal = unable; // Another replica may be available.
        }

        try
        {
            var replica = await open(refusal);
            return new FileReader(settings, from, transfer, replica);
        }
        catch
        {
            if (transfer is { } begun)
                from.Gate.End(begun);
            throw;
        }
    }

    /// <summary>Opens the file's contents, locally or on other servers.</summary>
    /// <param name="alone">Whether the caller requested only the local replica or stripe.</param>
    /// <param name="refusal">The reason why the local copy can't be opened, or null.</param>
    internal static async Task<IFileBytes> OpenBytesAsync(
        IPeers peers,
        TransferSettings settings,
        Admission from,
        bool alone,
        EosException? refusal,
        CancellationToken cancel
    ) =>
        from.Grant.Capability.LogEnd is not null ? await FillLogBytes.OpenAsync(from, cancel)
        : from.Grant.Capability.Fill is not null
            ? await ChangingReplica.OpenAsync(from.Gate, from.Grant.Capability, cancel)
        : EmptyFileBytes.AppliesTo(from.Grant.Capability) ? new EmptyFileBytes(from.Grant.Capability)
        : from.Grant.Capability.Content.Layout.IsCoded && !alone
            ? await StripeReader.OpenAsync(peers, settings, from, refusal, cancel)
        : await ReplicaReader.OpenAsync(peers, from.Gate, from.Grant, alone, refusal, cancel);

    /// <summary>
    /// Verifies a small file before any of it is sent. Returns the stored checksum followed by the requested ones, or
    /// null if the file is large or is read from another server.
    /// </summary>
    public Task<TransferOutcome<IReadOnlyList<Checksum>?>> VerifyAsync(
        IEnumerable<ChecksumType> wanted,
        CancellationToken cancel
    ) => TransferStep.Run(VerifyWholeAsync(wanted, cancel));

    /// <summary>Computes the checksums of a range. Returns none for a large range.</summary>
    public Task<TransferOutcome<IReadOnlyList<Checksum>>> SumAsync(
        ByteSpan part,
        IReadOnlyCollection<ChecksumType> types,
        CancellationToken cancel
    ) =>
        part.Length <= _settings.VerifyFirst && types.Count > 0
            ? TransferStep.Run(SumOfAsync(part, types, cancel))
            : Task.FromResult(new TransferOutcome<IReadOnlyList<Checksum>>([], null));

    /// <summary>Reads at the offset. Returns 0 only at the end of the file.</summary>
    public async Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var max = (int)Math.Clamp(Length - at, 0, into.Length);
        if (max == 0)
            return default;
        var began = Stopwatch.GetTimestamp();
        var read = await TransferStep.Run(ReadBytesAsync(into[..max], at, cancel).AsTask());
        await CountAsync(at, read.Value, began, cancel);
        return read;
    }

    /// <inheritdoc cref="IFileBytes.Expect"/>
    internal void Expect(ByteSpan range) => _replica.Expect(range);

    /// <summary>Reads ranges that lie within the file. Returns the error, or null on success.</summary>
    internal async Task<TransferRefusal?> ReadVectorAsync(IReadOnlyList<ReadTarget> ranges, CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        if (
            await TransferStep.Run(RetryWhileBusyAsync(() => _replica.ReadVectorAsync(ranges, cancel), cancel)) is
            { } error
        )
            return error;

        foreach (var range in ranges)
        {
            await CountAsync(range.At, range.Into.Length, began, cancel);
            began = Stopwatch.GetTimestamp();
        }
        return null;
    }

    /// <summary>Verifies and sends the whole file. Returns null on success or if the receiver stops reading.</summary>
    public async Task<TransferRefusal?> SendAsync(PipeWriter to, CancellationToken cancel)
    {
        using var sum = _isVerified || _replica.ChecksBlocks ? null : ChecksumStream.Create(Record.Checksum.Type);
        return await TransferStep.Run(SendAsync(new ByteSpan(0, Length), to, sum, cancel));
    }

    /// <summary>Sends a range. Returns null on success or if the receiver stops reading.</summary>
    public Task<TransferRefusal?> SendAsync(ByteSpan part, PipeWriter to, CancellationToken cancel) =>
        TransferStep.Run(SendAsync(part, to, sum: null, cancel));

    public async ValueTask DisposeAsync()
    {
        await _replica.DisposeAsync();
        if (_transfer is { } begun)
            _gate.End(begun);
    }

    private async ValueTask<int> ReadBytesAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var read = 0;
        await RetryWhileBusyAsync(async () => read = await _replica.ReadAsync(into, at, cancel), cancel);
        return read;
    }

    /// <summary>Waits for the disks of other servers, since a client cannot be told to wait within a read.</summary>
    private static async Task RetryWhileBusyAsync(Func<Task> read, CancellationToken cancel)
    {
        for (var retries = new DiskBusyRetries(); ; await retries.WaitAsync(cancel))
        {
            try
            {
                await read();
                return;
            }
            catch (EosException busy) when (retries.Covers(busy.Reason))
            {
                // Try again after a pause.
            }
        }
    }

    /// <summary>Records a read, and waits if it exceeds a bandwidth limit.</summary>
    private async ValueTask CountAsync(long at, int bytes, long began, CancellationToken cancel)
    {
        _gate.Meter.Read(bytes);
        await _admission.MovedAsync(isWrite: false, at, bytes, began, cancel);
        await _pacer.WentAsync(bytes, cancel);
    }

    private async Task<IReadOnlyList<Checksum>?> VerifyWholeAsync(
        IEnumerable<ChecksumType> wanted,
        CancellationToken cancel
    )
    {
        if (!_replica.IsLocal || Length > _settings.VerifyFirst)
            return null;
        // The reader of a stripe falls back to another stripe if a block is bad.
        if (Record.Stripe is not null && _replica.ChecksBlocks)
            return null;
        // So does a copy, whose target also checks the whole file. Its source need not read everything twice.
        if (_admission.Grant.Capability.IoClass != IoClass.Client && _replica.ChecksBlocks)
            return null;
        var types = wanted.Prepend(Record.Checksum.Type).Distinct().ToArray();
        // The first read verifies the whole file.
        if (_replica.ChecksBlocks && types.Length == 1 && Length <= BlockTable.UsualBlockSize)
            return [Record.Checksum];
        var values = await SumOfAsync(new ByteSpan(0, Length), types, cancel);
        if (!_replica.IsLocal)
            return null;
        if (values[0] != Record.Checksum)
        {
            await _replica.SwitchAfterMismatchAsync(Mismatch(values[0]), cancel);
            return null;
        }
        _isVerified = true;
        return values;
    }

    private async Task<IReadOnlyList<Checksum>> SumOfAsync(
        ByteSpan part,
        IEnumerable<ChecksumType> types,
        CancellationToken cancel
    )
    {
        _replica.Expect(part);
        var sums = types.Distinct().Select(ChecksumStream.Create).ToArray();
        var buffer = ArrayPool<byte>.Shared.Rent(_settings.BlockSize);
        try
        {
            var at = part.First;
            while (at <= part.Last)
            {
                var max = (int)Math.Min(part.Last + 1 - at, buffer.Length);
                var read = await ReadBytesAsync(buffer.AsMemory(0, max), at, cancel);
                foreach (var sum in sums)
                    sum.Append(buffer.AsSpan(0, read));
                _gate.Meter.Read(read);
                at += read;
            }

            return [.. sums.Select(sum => sum.FinishValue())];
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            foreach (var sum in sums)
                sum.Dispose();
        }
    }

    /// <summary>
    /// Copies from the replica directly into the receiver's buffers. With a checksum, the last block is sent only if it
    /// matches.
    /// </summary>
    private async Task SendAsync(ByteSpan part, PipeWriter to, ChecksumStream? sum, CancellationToken cancel)
    {
        _replica.Expect(part);
        var at = part.First;
        var left = part.Length;
        while (left > 0)
        {
            var memory = to.GetMemory((int)Math.Min(left, _settings.BlockSize));
            var began = Stopwatch.GetTimestamp();
            var read = await ReadBytesAsync(memory[..(int)Math.Min(left, memory.Length)], at, cancel);
            await _admission.MovedAsync(isWrite: false, at, read, began, cancel);
            sum?.Append(memory.Span[..read]);
            at += read;
            left -= read;
            if (left == 0 && sum is not null && sum.FinishValue() is var value && value != Record.Checksum)
            {
                var failure = Mismatch(value);
                _replica.ReportMismatch(failure);
                throw failure;
            }

            to.Advance(read);
            _gate.Meter.Read(read);
            if ((await to.FlushAsync(cancel)).IsCompleted)
                return;
            await _pacer.WentAsync(read, cancel);
        }
    }

    private EosException Mismatch(Checksum value) =>
        _replica.Broken($"the data has checksum {value.Hex}, but the stored checksum is {Record.Checksum.Hex}");
}
