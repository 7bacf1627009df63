using Eos.Kernel;
using Eos.Traffic;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that is open at the data port. Operations are serialized by <see cref="LockAsync"/>.</summary>
internal abstract class ServedFile : IAsyncDisposable
{
    private readonly SortedDictionary<long, int> _badPieces = [];
    private readonly SemaphoreSlim _lock = new(1);
    private bool _isClosed;

    /// <summary>The third-party copy that writes this file, or null if there is none.</summary>
    public ThirdPartyCopyJob? CopyJob { get; set; }

    /// <summary>The file's share of the node's budget of open files.</summary>
    public IDisposable? Share { get; set; }

    /// <summary>The account that records the client's I/O calls, or null if they are not counted.</summary>
    public abstract TransferAccount? Account { get; }

    public abstract FileId Id { get; }

    public abstract long Length { get; }

    public abstract Instant Modified { get; }

    /// <summary>The number of pages that had a wrong checksum and must be resent before the file is complete.</summary>
    public int BadPieces => _badPieces.Count;

    /// <summary>Waits for exclusive access to the file.</summary>
    /// <exception cref="RootException">The file was closed during the wait.</exception>
    public async Task LockAsync(CancellationToken cancel)
    {
        await _lock.WaitAsync(cancel);
        if (!_isClosed)
            return;
        _lock.Release();
        throw new RootException(RootError.FileNotOpen, "the file has already been closed");
    }

    /// <param name="isLast">Whether to mark the file as closed.</param>
    public void Unlock(bool isLast = false)
    {
        _isClosed = isLast;
        _lock.Release();
    }

    /// <summary>Runs an operation with exclusive access to the file.</summary>
    public async Task<T> UseAsync<T>(Func<Task<T>> operation, CancellationToken cancel)
    {
        await LockAsync(cancel);
        try
        {
            return await operation();
        }
        finally
        {
            Unlock();
        }
    }

    /// <summary>Reads at an offset. Returns 0 only at the end of the file.</summary>
    public abstract Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>Whether reads are requests to other servers.</summary>
    public virtual bool IsRemote => false;

    /// <summary>Announces a range that will be read in chunks.</summary>
    public virtual void ExpectRead(ByteSpan range) { }

    /// <summary>Fills the buffer, up to the end of the file. Returns the number of bytes read.</summary>
    public async Task<TransferOutcome<int>> FillAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var filled = 0;
        while (filled < into.Length)
        {
            var read = await ReadAsync(into[filled..], at + filled, cancel);
            if (read.Refusal is not null)
                return read;
            if (read.Value == 0)
                break;
            filled += read.Value;
        }
        return new TransferOutcome<int>(filled, null);
    }

    /// <summary>Reads ranges that lie within the file. Returns the error, or null on success.</summary>
    public virtual async Task<TransferRefusal?> ReadVectorAsync(
        IReadOnlyList<ReadTarget> ranges,
        CancellationToken cancel
    )
    {
        foreach (var range in ranges)
        {
            var (read, error) = await FillAsync(range.Into, range.At, cancel);
            if (read < range.Into.Length)
                return error ?? new TransferRefusal(Errno.Stale, "the file was truncated while it was being read");
        }
        return null;
    }

    /// <summary>
    /// Announces a large write that will arrive in chunks. Returns an error if it is known to fail, or null.
    /// </summary>
    public virtual Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(null);

    /// <summary>Writes data at an offset. Returns the error, or null on success.</summary>
    public virtual Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(ReadOnlyError);

    public virtual Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(ReadOnlyError);

    /// <summary>
    /// Durably commits the changes to an existing file. Returns the error, or null on success. A file that is written
    /// as a whole is committed only at close.
    /// </summary>
    public virtual Task<TransferRefusal?> SyncAsync(CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(null);

    /// <summary>Durably commits the written data, and returns the error or null. May be called again.</summary>
    public virtual Task<TransferRefusal?> CloseAsync(CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(null);

    /// <summary>Whether the data written so far can be kept until a disconnected client reconnects.</summary>
    public virtual bool CanAwaitReconnect => false;

    /// <summary>Called when the client has reconnected, before it resends unacknowledged writes.</summary>
    public virtual void Resume() { }

    /// <summary>
    /// Prepares to acknowledge a write, which the client then will not resend. Returns the error or null.
    /// </summary>
    public virtual Task<TransferRefusal?> PrepareAcknowledgementAsync() => Task.FromResult<TransferRefusal?>(null);

    /// <summary>
    /// Saves the state that the server needs to resume after a restart. Called at shutdown, before disposal.
    /// </summary>
    public virtual ValueTask SuspendAsync() => ValueTask.CompletedTask;

    public void AddBad(BadPiece piece) => _badPieces[piece.Offset] = piece.Length;

    /// <summary>Records that the piece at an offset has been received intact.</summary>
    public void RemoveBad(long offset) => _badPieces.Remove(offset);

    /// <summary>Disposes the file and releases its share of the open file budget.</summary>
    public async ValueTask EndAsync()
    {
        using (Share)
            await DisposeAsync();
    }

    public abstract ValueTask DisposeAsync();

    private static TransferRefusal ReadOnlyError { get; } =
        new(Errno.NotPermitted, "the file is open for reading only");
}
