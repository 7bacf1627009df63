using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Transfers;

/// <summary>
/// A file that a client has open for writing, whatever protocol it speaks; <see cref="HandleServer"/> opens it. A
/// failure is final: later calls repeat it. Not thread-safe.
/// </summary>
internal abstract class FileHandle
{
    protected static readonly Task<TransferRefusal?> Accepted = Task.FromResult<TransferRefusal?>(null);

    public abstract FileId File { get; }

    public abstract long Length { get; }

    public abstract Instant Modified { get; }

    /// <summary>What the close has stored; null: not closed, or the bytes went through a draft.</summary>
    public ReplicaRecord? Stored { get; protected set; }

    /// <summary>Counts what the client does; null: nobody does. It ends with the handle.</summary>
    public TransferAccount? Account { get; set; }

    /// <summary>Reads at the offset, with the changes; 0 only at the end.</summary>
    public abstract Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>So many bytes are about to come in pieces: a refusal now leaves none of them. Null: they may.</summary>
    public virtual Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) => Accepted;

    /// <summary>Null: it has the bytes.</summary>
    public abstract Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel);

    /// <summary>Writes at the offset all that the source has, and gives its length.</summary>
    public virtual Task<TransferOutcome<long>> ReceiveAsync(long at, PipeReader source, CancellationToken cancel) =>
        Task.FromResult(new TransferOutcome<long>(0, new(Errno.Invalid, "this file takes a list of changes")));

    /// <summary>Makes the changes that the source has; see <see cref="UpdateFrames"/>.</summary>
    public virtual Task<TransferRefusal?> ReceiveChangesAsync(PipeReader source, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(new(Errno.Invalid, "this file takes its bytes in order"));

    public abstract Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel);

    /// <summary>Writes are about to be answered: the client will not send them again. Null: they may be.</summary>
    /// <remarks>
    /// A client whose connection breaks after its last write may take the file for stored. So the last bytes of an
    /// announced length are committed here.
    /// </remarks>
    /// <param name="isComplete">False: some of the bytes have come damaged, and are to come again.</param>
    public virtual Task<TransferRefusal?> ConfirmAsync(bool isComplete) => Accepted;

    /// <summary>Null: the changes count, and are on stable storage. An upload counts only at its close.</summary>
    public abstract Task<TransferRefusal?> SyncAsync(CancellationToken cancel);

    /// <summary>Null: all that was answered is in the file, on stable storage. May be asked again.</summary>
    public abstract Task<TransferRefusal?> CloseAsync(CancellationToken cancel);

    /// <summary>The client has lost its connection and is back: it sends again what it has had no answer for.</summary>
    public virtual void Resume() { }

    /// <summary>The server stops: keeps what its next run can go on with. The handle is abandoned afterwards.</summary>
    public virtual ValueTask SuspendAsync() => ValueTask.CompletedTask;

    /// <summary>Ends the handle. What is not committed is given up.</summary>
    public abstract Task AbandonAsync();
}
