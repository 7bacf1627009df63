using System.Buffers;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A sequential upload of a whole file.</summary>
/// <remarks>
/// The writer needs bytes in order, but clients have several chunks in flight and resend corrupted ones. Later chunks
/// are buffered until the gap is filled.
/// </remarks>
internal sealed class UploadHandle(
    HandleDependencies dependencies,
    Admission to,
    FileWriter writer,
    HandleRequest request,
    Action<DirectHandle> ended
) : DirectHandle(dependencies, to, ended)
{
    private readonly long? _announced = request.AnnouncedLength;
    private readonly bool _isReopened = request.IsReopening;
    private readonly Admission _admission = to;
    private OutOfOrderBuffer? _outOfOrder;
    private bool _hasWritten;

    /// <summary>The file length when the client reconnected. Bytes below it may be resent.</summary>
    private long _resumedAt = writer.Length;

    private FolderDraftStore Shelf => new(_admission.Gate.Disk) { IsAttached = true };

    public override long Length => writer.Length;

    /// <inheritdoc cref="HeadCommit.Lost"/>
    public IEnumerable<FsId> Lost => writer.Lost;

    public override Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        Task.FromResult(
            new TransferOutcome<int>(
                0,
                new TransferRefusal(Errno.NotSupported, "the file is open for an upload and can't be read")
            )
        );

    public override async Task<TransferRefusal?> WriteAsync(
        long at,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    )
    {
        _hasWritten = true;
        if (Failure is not null)
            return Failure;
        if (Stored is null)
            return Failure = await AppendOrBufferAsync(at, bytes, cancel);
        return at + bytes.Length > Length
            ? new TransferRefusal(Errno.Invalid, $"received more than the announced {_announced} bytes")
            : RejectRewrite(at, bytes.Length);
    }

    public override async Task<TransferOutcome<long>> ReceiveAsync(long at, PipeReader source, CancellationToken cancel)
    {
        Failure ??=
            at == Length
                ? await writer.ReceiveAsync(source, cancel)
                : new TransferRefusal(
                    Errno.Invalid,
                    $"writes must be sequential: expected offset {Length}, but got {at}"
                );
        return new(Length - at, Failure);
    }

    public override Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        Task.FromResult(
            length == Length
                ? null
                : new TransferRefusal(
                    Errno.NotSupported,
                    $"can't change the length of a whole-file upload; {Length} bytes were received"
                )
        );

    public override async Task<TransferRefusal?> ConfirmAsync(bool isComplete)
    {
        if (Stored is not null || Failure is not null)
            return Failure;
        var hasNoGap = _outOfOrder?.FindFrom(Length) is null && isComplete;
        return hasNoGap && Length == _announced
            ? await CloseAsync(CancellationToken.None)
            : await writer.NoteProgressAsync(hasNoGap);
    }

    public override Task<TransferRefusal?> SyncAsync(CancellationToken cancel) => Task.FromResult(Failure);

    public override void Resume() => _resumedAt = Length;

    public override ValueTask SuspendAsync() => writer.SuspendAsync();

    protected override TransferRefusal? FindMissing()
    {
        if (_outOfOrder?.FindFrom(Length) is { } behind)
            return new TransferRefusal(Errno.Invalid, $"bytes {Length} to {behind - 1} were not received");
        if (Length == 0 && _announced > 0)
            return new TransferRefusal(Errno.Invalid, $"none of the {_announced} announced bytes were received");
        // Without an announced length, only a further write shows the client's position.
        return _isReopened && (_announced is null ? !_hasWritten : Length < _announced)
            ? new TransferRefusal(Errno.InputOutput, $"the upload was interrupted: bytes from {Length} on may be lost")
            : null;
    }

    protected override Task<TransferOutcome<ReplicaRecord>> CommitAsync(CancellationToken cancel) =>
        writer.CloseAsync(cancel);

    protected override async ValueTask ReleaseAsync()
    {
        await _admission.Lane.CloseAsync(_outOfOrder);
        await writer.DisposeAsync();
    }

    private async Task<TransferRefusal?> AppendOrBufferAsync(
        long at,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    )
    {
        if (at > Length)
            return await (_outOfOrder ??= new OutOfOrderBuffer(Shelf, _admission.Lane, Capability.Open)).AddAsync(
                at,
                bytes
            );
        var known = (int)Math.Min(Length - at, bytes.Length);
        return RejectRewrite(at, known)
            ?? await StoreAsync(bytes[known..], cancel)
            ?? (_outOfOrder is null ? null : await _outOfOrder.DrainAsync(Length, more => StoreAsync(more, cancel)));
    }

    /// <summary>Rejects bytes that were received before, unless they are resent after a reconnect.</summary>
    private TransferRefusal? RejectRewrite(long at, int count) =>
        count > 0 && at + count > _resumedAt
            ? new(Errno.NotSupported, $"byte {at} was already received: a whole-file upload must be written in order")
            : null;

    private async Task<TransferRefusal?> StoreAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        bytes.IsEmpty ? null : await writer.WriteAsync(Length, new ReadOnlySequence<byte>(bytes), cancel);
}
