using System.Diagnostics;
using System.IO.Pipelines;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// A file that is open for random writes. If two writers change the same byte, the one acknowledged later wins: before
/// a change is accepted, other writers commit their overlapping changes. Operations can therefore come from several
/// clients, and are serialized.
/// </summary>
internal sealed class WriteHandle(DraftWriter writer, HandleTable writers, TimeSpan clientTimeout) : FileHandle
{
    private Task _lastOperation = Task.CompletedTask;

    /// <summary>The draft writer. Others may read its state, but must change it through this handle.</summary>
    public DraftWriter Writer => writer;

    public override FileId File => writer.File;

    public override long Length => writer.Length;

    public override Instant Modified => writer.Modified;

    public override Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        RunSerializedAsync(() => writer.ExpectAsync(at, length, cancel));

    public override async Task<TransferRefusal?> WriteAsync(
        long at,
        ReadOnlyMemory<byte> bytes,
        CancellationToken cancel
    )
    {
        var began = Stopwatch.GetTimestamp();
        var refusal = await ChangeAsync(at, at + bytes.Length, () => writer.WriteAsync(at, bytes, cancel));
        if (refusal is null && Account is { } account)
            await account.MovedAsync(isWrite: true, at, bytes.Length, began, cancel);
        return refusal;
    }

    public override async Task<TransferRefusal?> ReceiveChangesAsync(PipeReader source, CancellationToken cancel)
    {
        writer.IsOneRequest = true;
        using var changes = new IdleTimeoutReader(source, clientTimeout, cancel);
        var applied = UpdateFrames.ApplyAsync(
            changes,
            async (at, bytes, _) => Check(await WriteAsync(at, bytes, cancel)),
            async (length, _) => Check(await SetLengthAsync(length, cancel)),
            cancel
        );
        return await TransferStep.Run(applied) is { } failure ? await FailAsync(failure) : null;

        static void Check(TransferRefusal? refusal)
        {
            if (refusal is not null)
                throw refusal.ToException();
        }
    }

    public override Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        ChangeAsync(length, long.MaxValue, () => writer.SetLengthAsync(length, cancel));

    public override async Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        var read = await RunSerializedAsync(() => writer.ReadAsync(into, at, cancel));
        if (Account is { } account)
            await account.MovedAsync(isWrite: false, at, read.Value, began, cancel);
        return read;
    }

    /// <summary>Commits the changes. A started commit continues even if the client disconnects.</summary>
    public override Task<TransferRefusal?> SyncAsync(CancellationToken cancel) => RunSerializedAsync(writer.SyncAsync);

    /// <inheritdoc cref="SyncAsync"/>
    public override Task<TransferRefusal?> CloseAsync(CancellationToken cancel) =>
        RunSerializedAsync(writer.CloseAsync);

    /// <inheritdoc cref="DraftWriter.BeginCheckpointAsync"/>
    public Task<TransferRefusal?> BeginCheckpointAsync() => RunSerializedAsync(writer.BeginCheckpointAsync);

    /// <inheritdoc cref="DraftWriter.EndCheckpointAsync"/>
    public Task<TransferRefusal?> EndCheckpointAsync(bool counts) =>
        RunSerializedAsync(() => writer.EndCheckpointAsync(counts));

    /// <inheritdoc cref="DraftWriter.DisconnectAsync"/>
    public Task<TransferRefusal?> DisconnectAsync(Instant since) =>
        RunSerializedAsync(() => writer.DisconnectAsync(since));

    public override Task AbandonAsync() =>
        RunSerializedAsync(async () =>
        {
            await writer.AbandonAsync();
            return true;
        });

    private async Task<TransferRefusal?> ChangeAsync(long start, long end, Func<Task<TransferRefusal?>> change)
    {
        foreach (var other in writers.OtherWritersOf(this))
            if (await other.RunSerializedAsync(() => other.Writer.CommitIfOverlappingAsync(start, end)) is { } refusal)
                return await FailAsync(
                    refusal with
                    {
                        Text = $"can't commit another writer's earlier changes: {refusal.Text}",
                    }
                );
        return await RunSerializedAsync(change);
    }

    private Task<TransferRefusal> FailAsync(TransferRefusal refusal) =>
        RunSerializedAsync(() => Task.FromResult(writer.Fail(refusal)));

    private async Task<T> RunSerializedAsync<T>(Func<Task<T>> step)
    {
        var turn = new TaskCompletionSource();
        await Interlocked.Exchange(ref _lastOperation, turn.Task);
        try
        {
            var before = File;
            var result = await step();
            if (File != before)
                writers.Move(this);
            return result;
        }
        finally
        {
            turn.SetResult();
        }
    }
}
