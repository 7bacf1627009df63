using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that a program has open to write anywhere: all is its <see cref="WriteHandle"/>'s.</summary>
internal sealed class HandleFile(WriteHandle handle, DraftKeeper keeper) : ServedFile
{
    public WriteHandle Handle => handle;

    public override FileId Id => handle.File;

    public override long Length => keeper.Handles.LengthOf(handle);

    public override Instant Modified => handle.Modified;

    public override Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        handle.ReadAsync(into, at, cancel);

    public override Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        handle.ExpectAsync(at, length, cancel);

    public override Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        handle.WriteAsync(at, bytes, cancel);

    public override Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        handle.SetLengthAsync(length, cancel);

    public override Task<TransferRefusal?> SyncAsync(CancellationToken cancel) => handle.SyncAsync();

    public override Task<TransferRefusal?> CloseAsync(CancellationToken cancel) => handle.CloseAsync();

    /// <summary>What is known to lack bytes is not committed.</summary>
    public override async ValueTask DisposeAsync()
    {
        if (BadPieces > 0 || Order is not null)
            await handle.AbandonAsync();
        else
            keeper.Leave(handle);
    }
}
