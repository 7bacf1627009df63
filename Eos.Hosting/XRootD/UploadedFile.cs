using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A whole file that comes from its first byte to its last.</summary>
/// <remarks>
/// The data server takes bytes in order. Clients have several pieces on their way at once, and send one again that
/// arrived damaged: the pieces behind it are kept until then.
/// </remarks>
/// <param name="announced">How long the client says that it is; null: it does not know.</param>
internal sealed class UploadedFile(FileWriter writer, FileId id, Instant opened, long? announced, EarlyBytes early)
    : ServedFile
{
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
            return early.Keep(at, bytes);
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
        return await StoreAsync(bytes, cancel) ?? await early.HandOnAsync(_next, more => StoreAsync(more, cancel));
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
        if (early.FindFrom(_next) is { } behind)
            return new TransferRefusal(Errno.Invalid, $"bytes {_next} to {behind - 1} have not come");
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
        var hasNoGap = early.FindFrom(_next) is null && BadPieces == 0;
        return hasNoGap && _next == announced
            ? await CloseAsync(CancellationToken.None)
            : writer.NoteProgress(hasNoGap);
    }

    public override void Resume() => _resumedAt = _next;

    public override ValueTask SuspendAsync() => writer.SuspendAsync();

    public override ValueTask DisposeAsync()
    {
        early.Dispose();
        return writer.DisposeAsync();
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
}
