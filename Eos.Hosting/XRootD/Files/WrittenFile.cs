using Eos.Kernel;
using Eos.Traffic;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that is open for writing. All operations are delegated to its <see cref="FileHandle"/>.</summary>
internal sealed class WrittenFile(FileHandle handle, HandleMaintainer keeper) : ServedFile
{
    public FileHandle Handle => handle;

    public override TransferAccount? Account => handle.Account;

    public override FileId Id => handle.File;

    public override long Length => keeper.Server.LengthOf(handle);

    public override Instant Modified => handle.Modified;

    /// <summary>True only for direct writes. A draft is kept on disk instead.</summary>
    public override bool CanAwaitReconnect => handle is DirectHandle;

    public override Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        handle.ReadAsync(into, at, cancel);

    public override Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        handle.ExpectAsync(at, length, cancel);

    public override Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        handle.WriteAsync(at, bytes, cancel);

    public override Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        handle.SetLengthAsync(length, cancel);

    public override Task<TransferRefusal?> SyncAsync(CancellationToken cancel) => handle.SyncAsync(cancel);

    public override Task<TransferRefusal?> CloseAsync(CancellationToken cancel) => handle.CloseAsync(cancel);

    public override Task<TransferRefusal?> PrepareAcknowledgementAsync() =>
        handle.ConfirmAsync(isComplete: BadPieces == 0);

    public override void Resume() => handle.Resume();

    public override ValueTask SuspendAsync() => handle.SuspendAsync();

    /// <summary>Releases the handle. A file that is known to be incomplete is abandoned, not committed.</summary>
    public override async ValueTask DisposeAsync() =>
        await (BadPieces > 0 || CopyJob is not null ? handle.AbandonAsync() : keeper.DisconnectAsync(handle));
}
