using System.Buffers;
using System.IO.Pipelines;
using Eos.Fst;

namespace Eos.Transfers;

/// <summary>
/// An atomic update of a stored file, by one request or a resumed copy. It is based on the generation that was opened,
/// and fails if another writer commits first.
/// </summary>
/// <param name="announced">The final length announced by the client, or null.</param>
internal sealed class UpdateHandle(
    HandleDependencies dependencies,
    Admission to,
    FileUpdater updater,
    long? announced,
    Action<DirectHandle> ended
) : DirectHandle(dependencies, to, ended)
{
    public override long Length => updater.Length;

    /// <inheritdoc cref="FileUpdater.FollowUp"/>
    public string? FollowUp => updater.FollowUp;

    protected override Capability Capability => updater.Capability;

    public override Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        updater.ReadAsync(into, at, cancel);

    public override async Task<TransferRefusal?> WriteAsync(
        long at,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    ) => Failure ??= await updater.WriteAsync(at, new ReadOnlySequence<byte>(bytes), cancel);

    public override async Task<TransferOutcome<long>> ReceiveAsync(long at, PipeReader source, CancellationToken cancel)
    {
        var before = updater.Received;
        Failure ??= await updater.ReceiveAsync(at, source, cancel);
        return new(updater.Received - before, Failure);
    }

    public override async Task<TransferRefusal?> ReceiveChangesAsync(PipeReader source, CancellationToken cancel) =>
        Failure ??= await updater.ReceiveChangesAsync(source, cancel);

    public override async Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        Failure ??= await updater.SetLengthAsync(length, cancel);

    public override Task<TransferRefusal?> ConfirmAsync(bool isComplete) =>
        Length == announced && isComplete ? SyncAsync(CancellationToken.None) : Accepted;

    /// <summary>A started commit continues if the client disconnects, as it may resume with this handle.</summary>
    public override async Task<TransferRefusal?> SyncAsync(CancellationToken cancel) =>
        Failure ??= await Lease.CheckCommitAllowedAsync() ?? await updater.SyncAsync(CancellationToken.None);

    protected override Task<TransferOutcome<ReplicaRecord>> CommitAsync(CancellationToken cancel) =>
        updater.CloseAsync(cancel);

    protected override ValueTask ReleaseAsync() => updater.DisposeAsync();
}
