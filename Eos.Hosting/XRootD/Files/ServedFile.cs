using Eos.Kernel;
using Eos.Traffic;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>
/// A file that a client has open at the data port. One step at a time: see <see cref="BeginTurnAsync"/>.
/// </summary>
internal abstract class ServedFile : IAsyncDisposable
{
    private readonly SortedDictionary<long, int> _bad = [];
    private readonly SemaphoreSlim _turn = new(1);
    private bool _isClosed;

    /// <summary>The third-party copy that the file is the target of; null: none.</summary>
    public CopyOrder? Order { get; set; }

    /// <summary>Its part of the node's budget of open files.</summary>
    public IDisposable? Share { get; set; }

    /// <summary>Is told of the client's calls; null: nobody counts.</summary>
    public abstract TransferAccount? Account { get; }

    public abstract FileId Id { get; }

    public abstract long Length { get; }

    public abstract Instant Modified { get; }

    /// <summary>
    /// Pieces that came with a wrong checksum and are to come again: the file is not complete without them.
    /// </summary>
    public int BadPieces => _bad.Count;

    /// <summary>Waits until nobody else uses the file.</summary>
    /// <exception cref="RootException">It was closed meanwhile.</exception>
    public async Task BeginTurnAsync(CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        if (!_isClosed)
            return;
        _turn.Release();
        throw new RootException(RootError.FileNotOpen, "the file was closed meanwhile");
    }

    /// <param name="isLast">The file is closed.</param>
    public void EndTurn(bool isLast = false)
    {
        _isClosed = isLast;
        _turn.Release();
    }

    /// <summary>Reads at the offset; 0 only at the end.</summary>
    public abstract Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>One write of so many bytes is about to come in runs. Null: nothing is known against it.</summary>
    public virtual Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(null);

    /// <summary>Null: it has the bytes.</summary>
    public virtual Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(ForReading);

    public virtual Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(ForReading);

    /// <summary>
    /// Null: changes of a file that is there count, and are on stable storage. One that is written whole counts when it
    /// is closed.
    /// </summary>
    public virtual Task<TransferRefusal?> SyncAsync(CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(null);

    /// <summary>Null: what was written counts, and is on stable storage. May be asked again.</summary>
    public virtual Task<TransferRefusal?> CloseAsync(CancellationToken cancel) =>
        Task.FromResult<TransferRefusal?>(null);

    /// <summary>
    /// Whether what was written so far can wait for a client whose connection has broken, and comes back.
    /// </summary>
    public virtual bool CanWait => false;

    /// <summary>The client is back: it sends again what it has had no answer for.</summary>
    public virtual void Resume() { }

    /// <summary>A write is about to be answered: the client will not send it again. Null: it may be.</summary>
    public virtual Task<TransferRefusal?> PrepareAnswerAsync() => Task.FromResult<TransferRefusal?>(null);

    /// <summary>The server stops: keeps what its next run can go on with. The file is disposed afterwards.</summary>
    public virtual ValueTask SuspendAsync() => ValueTask.CompletedTask;

    public void AddBad(BadPiece piece) => _bad[piece.Offset] = piece.Length;

    /// <summary>These bytes have arrived as they were sent.</summary>
    public void RemoveBad(long offset) => _bad.Remove(offset);

    /// <summary>Disposes it, and gives its share back.</summary>
    public async ValueTask EndAsync()
    {
        using (Share)
            await DisposeAsync();
    }

    public abstract ValueTask DisposeAsync();

    private static TransferRefusal ForReading { get; } = new(Errno.NotPermitted, "it is open for reading only");
}
