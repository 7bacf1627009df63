using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <remarks>
/// An upload can survive a restart of the head. The other servers drop their data and receive it again from the head's
/// disk. An erasure-coded upload starts over, because its head has only one stripe.
/// </remarks>
public sealed partial class FileWriter
{
    private static readonly TimeSpan PeerRetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Saves the progress, so that the received bytes survive a restart. Returns null on success.</summary>
    /// <param name="isAll">False if later bytes were acknowledged, so that the upload can't be resumed.</param>
    public TransferRefusal? NoteProgress(bool isAll) =>
        TransferStep
            .Run(() =>
            {
                if (isAll)
                    _upload?.NoteProgress();
                else
                    _upload?.ForgetProgress();
                return 0;
            })
            .Refusal;

    /// <inheritdoc cref="NoteProgress"/>
    internal ValueTask<TransferRefusal?> NoteProgressAsync(bool isAll) =>
        Lane.Express.RunAsync(() => NoteProgress(isAll));

    /// <summary>Stops the writer at shutdown, keeping the saved bytes and the open for the next run.</summary>
    public async ValueTask SuspendAsync()
    {
        if (_isFinished || _upload?.Suspend() != true)
            return;
        _isFinished = true;
        await ReleaseAsync();
    }

    internal static async Task<FileWriter> ResumeAsync(
        DataServerParts parts,
        TransferSettings settings,
        Admission to,
        UploadChecks checks,
        CancellationToken cancel
    )
    {
        var writer = new FileWriter(parts, settings, to, checks, modified: null);
        await writer.BeginTransferAsync(() => writer.BeginAgainAsync(cancel), cancel);
        return writer;
    }

    private async Task BeginAgainAsync(CancellationToken cancel)
    {
        var capability = _grant.Capability;
        var before = await Lane.RunAsync(() => _gate.Disk.TakeInterrupted(capability.File, capability.Open), cancel);
        try
        {
            await (before is null ? BeginAsync() : ReplayAsync(before, cancel));
        }
        finally
        {
            await Lane.CloseAsync(before);
        }
    }

    private async Task ReplayAsync(IInterruptedUpload before, CancellationToken cancel)
    {
        await BeginWhenPeersAreReadyAsync(cancel);
        var buffer = new byte[DiskLane.TurnBytes];
        while (await Lane.RunAsync(() => before.Read(buffer, _size), cancel) is var read and > 0)
            await DistributeAsync(new ReadOnlySequence<byte>(buffer, 0, read), cancel);
        if (await Lane.RunAsync(() => _upload!.Progress, cancel) != before.Noted)
            throw new EosException(Errno.InputOutput, "the data received before the server stopped was lost");
        await Lane.RunAsync(_upload!.NoteProgress, cancel);
    }

    /// <summary>Retries the start, since other servers may also be starting or still hold the earlier data.</summary>
    private async Task BeginWhenPeersAreReadyAsync(CancellationToken cancel)
    {
        var deadline = _dependencies.Clock.Now + _settings.PeerTimeout;
        using var retry = new PeriodicTimer(PeerRetryInterval);
        while (true)
        {
            // The local data was never complete, so no commit was sent.
            await _commit.SettleAsync(Settlement.Drop);
            try
            {
                await BeginAsync();
                return;
            }
            catch (PeerFault) when (_dependencies.Clock.Now < deadline)
            {
                await retry.WaitForNextTickAsync(cancel);
            }
        }
    }
}
