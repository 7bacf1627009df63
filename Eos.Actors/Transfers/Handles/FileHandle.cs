using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Transfers;

/// <summary>
/// A file that a client has open for writing, over any protocol. Opened by <see cref="HandleServer"/>. Failures are
/// permanent: later calls return the same error. Not thread-safe.
/// </summary>
internal abstract class FileHandle
{
    protected static readonly Task<TransferRefusal?> Accepted = Task.FromResult<TransferRefusal?>(null);

    public abstract FileId File { get; }

    public abstract long Length { get; }

    public abstract Instant Modified { get; }

    /// <summary>The record stored at close, or null if the file is still open or used a draft.</summary>
    public ReplicaRecord? Stored { get; protected set; }

    /// <summary>Counts the client's I/O, or null without accounting. Disposed with the handle.</summary>
    public TransferAccount? Account { get; set; }

    /// <summary>Reads at the offset, including pending changes. Returns 0 only at the end.</summary>
    public abstract Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>Validates a chunked write up front, so it can be rejected whole. Returns null if allowed.</summary>
    public virtual Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) => Accepted;

    /// <summary>Writes the bytes. Returns null on success.</summary>
    public abstract Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel);

    /// <summary>Writes all data from the source at the offset, and returns its length.</summary>
    public virtual Task<TransferOutcome<long>> ReceiveAsync(long at, PipeReader source, CancellationToken cancel) =>
        Task.FromResult(
            new TransferOutcome<long>(
                0,
                new(Errno.Invalid, "this file is open for a list of changes, not for a byte stream")
            )
        );

    /// <summary>Applies the changes from the source; see <see cref="UpdateFrames"/>.</summary>
    public virtual Task<TransferRefusal?> ReceiveChangesAsync(PipeReader source, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(
            new(Errno.Invalid, "this file is open for sequential writes, not for a list of changes")
        );

    public abstract Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel);

    /// <summary>Called before writes are acknowledged and thus not resent. Returns null on success.</summary>
    /// <remarks>
    /// A client that disconnects after its last write may assume that the file is stored, so reaching the announced
    /// length commits it.
    /// </remarks>
    /// <param name="isComplete">False if some data arrived corrupted and will be resent.</param>
    public virtual Task<TransferRefusal?> ConfirmAsync(bool isComplete) => Accepted;

    /// <summary>Commits the changes durably and returns null on success. An upload commits only at close.</summary>
    public abstract Task<TransferRefusal?> SyncAsync(CancellationToken cancel);

    /// <summary>Commits all acknowledged writes durably and returns null on success. Idempotent.</summary>
    public abstract Task<TransferRefusal?> CloseAsync(CancellationToken cancel);

    /// <summary>Called when the client reconnects, before it resends its unacknowledged writes.</summary>
    public virtual void Resume() { }

    /// <summary>Saves at shutdown what the next run needs to resume. The handle is then abandoned.</summary>
    public virtual ValueTask SuspendAsync() => ValueTask.CompletedTask;

    /// <summary>Ends the handle and discards uncommitted changes.</summary>
    public abstract Task AbandonAsync();
}
