using System.Buffers;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that a copier goes on with; the changes count together when it is closed.</summary>
/// <param name="announced">How long a copier says that it will be (`xrdcp --continue`); null: nobody says.</param>
internal sealed class UpdatedFile(FileUpdater updater, FileId id, Instant opened, long? announced) : ServedFile
{
    public override FileId Id => id;

    public override long Length => updater.Length;

    public override Instant Modified => opened;

    public override bool CanWait => true;

    public override Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        updater.ReadAsync(into, at, cancel);

    public override Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        updater.WriteAsync(at, new ReadOnlySequence<byte>(bytes), cancel);

    public override Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        updater.SetLengthAsync(length, cancel);

    public override Task<TransferRefusal?> SyncAsync(CancellationToken cancel) => updater.SyncAsync(cancel);

    public override async Task<TransferRefusal?> PrepareAnswerAsync() =>
        Length == announced && BadPieces == 0 ? await SyncAsync(CancellationToken.None) : null;

    public override async Task<TransferRefusal?> CloseAsync(CancellationToken cancel) =>
        (await updater.CloseAsync(cancel)).Refusal;

    public override ValueTask DisposeAsync() => updater.DisposeAsync();
}
