using System.Buffers;
using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>One file that is read at a data server, whole or in parts. Not thread-safe.</summary>
/// <remarks>
/// Bytes that do not have their checksum are never served as good. Each block is checked before any of it is sent; a
/// bad one comes from any replica that has it right, or it is EIO. Small files are read whole before the first byte
/// leaves, so that a broken one is an error and not a broken connection. Files of earlier versions whose blocks have no
/// checksums yet are checked while they are sent whole, the last bytes being held back until the checksum is known;
/// parts of large ones are not checked. A disk that fails in the middle is replaced likewise.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FileReader : IAsyncDisposable
{
    private readonly TransferSettings _settings;
    private readonly IFilesystemGate _gate;
    private readonly Admission _from;
    private readonly TransferId? _transfer;
    private readonly IFileBytes _replica;
    private readonly Pacer _pacer;
    private bool _isVerified;

    private FileReader(TransferSettings settings, Admission from, TransferId? transfer, IFileBytes replica)
    {
        _settings = settings;
        _gate = from.Gate;
        _from = from;
        _transfer = transfer;
        _replica = replica;
        _pacer = new Pacer(from.Grant.Capability.Pace.Bandwidth, settings.Burst);
    }

    /// <summary>What is known of the file.</summary>
    public ReplicaRecord Record => _replica.Record;

    public long Length => _replica.Length;

    /// <summary>Each part is checked by itself when it is read.</summary>
    internal bool ChecksBlocks => _replica.ChecksBlocks;

    internal static async Task<FileReader> OpenAsync(
        IPeers peers,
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
            refusal = unable; // another replica may serve
        }

        try
        {
            var replica = await OpenBytesAsync(peers, settings, from, alone, refusal, cancel);
            return new FileReader(settings, from, transfer, replica);
        }
        catch
        {
            if (transfer is { } begun)
                from.Gate.End(begun);
            throw;
        }
    }

    /// <summary>Opens the file's bytes, wherever they are.</summary>
    /// <param name="alone">The asker wants what lies here: a replica, or a stripe.</param>
    /// <param name="refusal">Why what lies here is not to be opened; null: it is.</param>
    internal static async Task<IFileBytes> OpenBytesAsync(
        IPeers peers,
        TransferSettings settings,
        Admission from,
        bool alone,
        EosException? refusal,
        CancellationToken cancel
    ) =>
        NoBytes.AreMeantBy(from.Grant.Capability) ? new NoBytes(from.Grant.Capability)
        : from.Grant.Capability.Content.Layout.IsCoded && !alone
            ? await StripeReader.OpenAsync(peers, settings, from, refusal, cancel)
        : await ReplicaReader.OpenAsync(peers, from.Gate, from.Grant, alone, refusal, cancel);

    /// <summary>
    /// Reads all of a small file before any of it is sent. Its checksums, first the stored one, then those that the
    /// client wants; null: the file is large, or its bytes come from another server.
    /// </summary>
    public Task<TransferOutcome<IReadOnlyList<Checksum>?>> VerifyAsync(
        IEnumerable<ChecksumType> wanted,
        CancellationToken cancel
    ) => TransferStep.Run(VerifyWholeAsync(wanted, cancel));

    /// <summary>The checksums of a part; none of a large one.</summary>
    public Task<TransferOutcome<IReadOnlyList<Checksum>>> SumAsync(
        ByteSpan part,
        IReadOnlyCollection<ChecksumType> types,
        CancellationToken cancel
    ) =>
        part.Length <= _settings.VerifyFirst && types.Count > 0
            ? TransferStep.Run(SumOfAsync(part, types, cancel))
            : Task.FromResult(new TransferOutcome<IReadOnlyList<Checksum>>([], null));

    /// <summary>Reads at the offset; 0 only at the end of the file.</summary>
    public async Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var max = (int)Math.Clamp(Length - at, 0, into.Length);
        if (max == 0)
            return default;
        var began = Stopwatch.GetTimestamp();
        var read = await TransferStep.Run(_replica.ReadAsync(into[..max], at, cancel).AsTask());
        _gate.Meter.Read(read.Value);
        await _from.MovedAsync(isWrite: false, at, read.Value, began, cancel);
        await _pacer.WentAsync(read.Value, cancel);
        return read;
    }

    /// <summary>Sends all bytes, checked. Null: they are sent, or the receiver wants no more.</summary>
    public async Task<TransferRefusal?> SendAsync(PipeWriter to, CancellationToken cancel)
    {
        using var sum = _isVerified || _replica.ChecksBlocks ? null : ChecksumStream.Create(Record.Checksum.Type);
        return await TransferStep.Run(SendAsync(new ByteSpan(0, Length), to, sum, cancel));
    }

    /// <summary>Sends a part. Null: it is sent, or the receiver wants no more.</summary>
    public Task<TransferRefusal?> SendAsync(ByteSpan part, PipeWriter to, CancellationToken cancel) =>
        TransferStep.Run(SendAsync(part, to, sum: null, cancel));

    public async ValueTask DisposeAsync()
    {
        await _replica.DisposeAsync();
        if (_transfer is { } begun)
            _gate.End(begun);
    }

    private async Task<IReadOnlyList<Checksum>?> VerifyWholeAsync(
        IEnumerable<ChecksumType> wanted,
        CancellationToken cancel
    )
    {
        if (!_replica.IsOwn || Length > _settings.VerifyFirst)
            return null;
        // who reads a stripe takes another one when a block is bad
        if (Record.Stripe is not null && _replica.ChecksBlocks)
            return null;
        var types = wanted.Prepend(Record.Checksum.Type).Distinct().ToArray();
        // the first read takes and checks all of it
        if (_replica.ChecksBlocks && types.Length == 1 && Length <= BlockTable.UsualBlockSize)
            return [Record.Checksum];
        var values = await SumOfAsync(new ByteSpan(0, Length), types, cancel);
        if (!_replica.IsOwn)
            return null;
        if (values[0] != Record.Checksum)
        {
            await _replica.SwitchFromWrongAsync(Mismatch(values[0]), cancel);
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
        var sums = types.Distinct().Select(ChecksumStream.Create).ToArray();
        var buffer = ArrayPool<byte>.Shared.Rent(_settings.BlockSize);
        try
        {
            var at = part.First;
            while (at <= part.Last)
            {
                var max = (int)Math.Min(part.Last + 1 - at, buffer.Length);
                var read = await _replica.ReadAsync(buffer.AsMemory(0, max), at, cancel);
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
    /// Copies from the replica into the receiver's own buffers; with a checksum, the last block leaves only if the sum
    /// is right.
    /// </summary>
    private async Task SendAsync(ByteSpan part, PipeWriter to, ChecksumStream? sum, CancellationToken cancel)
    {
        var at = part.First;
        var left = part.Length;
        while (left > 0)
        {
            var memory = to.GetMemory((int)Math.Min(left, _settings.BlockSize));
            var began = Stopwatch.GetTimestamp();
            var read = await _replica.ReadAsync(memory[..(int)Math.Min(left, memory.Length)], at, cancel);
            await _from.MovedAsync(isWrite: false, at, read, began, cancel);
            sum?.Append(memory.Span[..read]);
            at += read;
            left -= read;
            if (left == 0 && sum is not null && sum.FinishValue() is var value && value != Record.Checksum)
            {
                var failure = Mismatch(value);
                _replica.IsWrong(failure);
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
        _replica.Broken($"its bytes have checksum {value.Hex}, {Record.Checksum.Hex} was stored");
}
