using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A whole file that comes from its first byte to its last.</summary>
/// <remarks>
/// The data server takes bytes in order. Clients have several pieces on their way at once, and send one again that
/// arrived damaged: the pieces behind it are kept until then, as long as there is room in the budget.
/// </remarks>
/// <param name="announced">How long the client says that it is; null: it does not know.</param>
internal sealed class UploadedFile(FileWriter writer, FileId id, Instant opened, long? announced, ByteBudget budget)
    : ServedFile
{
    private readonly SortedDictionary<long, byte[]> _early = [];
    private long _next = writer.Length;
    private bool _hasWritten;

    /// <summary>Null: it takes more bytes.</summary>
    private TransferOutcome<ReplicaRecord>? _end;

    /// <summary>Bytes below were there when the client came back after its connection had broken.</summary>
    private long _resumedAt = writer.Length;

    /// <summary>The client has written to this file before, and this server may have lost some of that.</summary>
    public bool IsReopened { get; init; }

    public override FileId Id => id;

    public override long Length => _next;

    public override Instant Modified => opened;

    public override bool CanWait => true;

    public override async Task<TransferRefusal?> WriteAsync(
        long at,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    )
    {
        _hasWritten = true;
        if (at > _next)
            return Keep(at, bytes);
        if (at < _next)
        {
            var known = (int)Math.Min(_next - at, bytes.Length);
            if (at + known > _resumedAt)
                return new TransferRefusal(
                    Errno.NotSupported,
                    $"byte {at} has come already: a file that is written whole is written in order"
                );
            bytes = bytes[known..];
        }
        return await StoreAsync(bytes, cancel) ?? await StoreEarlyAsync(cancel);
    }

    public override Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        Task.FromResult(
            length == _next
                ? null
                : new TransferRefusal(
                    Errno.NotSupported,
                    $"{_next} bytes have come: a file that is written whole is not cut"
                )
        );

    public override async Task<TransferRefusal?> CloseAsync(CancellationToken cancel)
    {
        if (_early.Count > 0)
            return new TransferRefusal(Errno.Invalid, $"bytes {_next} to {_early.First().Key - 1} have not come");
        if (_end is null && _next == 0 && announced > 0)
            return new TransferRefusal(Errno.Invalid, $"none of {announced} bytes have come");
        // Without a length, only a further write shows where the client is.
        if (_end is null && IsReopened && (announced is null ? !_hasWritten : _next < announced))
            return new TransferRefusal(
                Errno.InputOutput,
                $"the upload was interrupted: bytes from {_next} on may be lost"
            );
        _end ??= await writer.CloseAsync(cancel);
        return _end.Value.Refusal;
    }

    public override async Task<TransferRefusal?> PrepareAnswerAsync()
    {
        if (_end is { } end)
            return end.Refusal;
        var hasNoGap = _early.Count == 0 && BadPieces == 0;
        return hasNoGap && _next == announced
            ? await CloseAsync(CancellationToken.None)
            : writer.NoteProgress(hasNoGap);
    }

    public override void Resume() => _resumedAt = _next;

    public override ValueTask SuspendAsync() => writer.SuspendAsync();

    public override ValueTask DisposeAsync()
    {
        foreach (var at in _early.Keys.ToArray())
            Forget(at);
        return writer.DisposeAsync();
    }

    private TransferRefusal? Keep(long at, ReadOnlyMemory<byte> bytes)
    {
        Forget(at);
        if (!budget.TryTake(bytes.Length))
            return new TransferRefusal(
                Errno.OutOfMemory,
                $"byte {_next} is missing, and too many bytes behind it have come"
            );
        _early[at] = bytes.ToArray();
        return null;
    }

    private void Forget(long at)
    {
        if (_early.Remove(at, out var bytes))
            budget.Return(bytes.Length);
    }

    private async Task<TransferRefusal?> StoreAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        if (bytes.IsEmpty)
            return null;
        if (_end is { } end)
            return end.Refusal
                ?? new TransferRefusal(Errno.Invalid, $"{announced} bytes were announced, and more come");
        var refusal = await writer.WriteAsync(_next, new ReadOnlySequence<byte>(bytes), cancel);
        if (refusal is null)
            _next += bytes.Length;
        else
            _end = new TransferOutcome<ReplicaRecord>(null, refusal); // clients close it all the same
        return refusal;
    }

    private async Task<TransferRefusal?> StoreEarlyAsync(CancellationToken cancel)
    {
        while (_early.Count > 0 && _early.First() is var (at, bytes) && at <= _next)
        {
            Forget(at);
            var known = (int)Math.Min(_next - at, bytes.Length);
            if (await StoreAsync(bytes.AsMemory(known), cancel) is { } refusal)
                return refusal;
        }
        return null;
    }
}
