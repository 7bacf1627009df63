using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <remarks>
/// An upload can outlast the head of its chain. The other servers drop their bytes, and get them again from the head's
/// disk. The head of an erasure-coded file has one stripe only, so such an upload begins again.
/// </remarks>
public sealed partial class FileWriter
{
    private static readonly TimeSpan PeerRetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Null: the bytes so far survive the end of this process.</summary>
    /// <param name="isAll">False: the client was told of further bytes, so these are of no use to go on with.</param>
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

    /// <summary>The server stops: noted bytes and the open stay for its next run. The writer takes no more.</summary>
    public async ValueTask SuspendAsync()
    {
        if (_isOver || _upload?.Suspend() != true)
            return;
        _isOver = true;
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
        using var before = _gate.Disk.TakeInterrupted(_here.Capability.File, _here.Capability.Open);
        if (before is null)
        {
            await BeginAsync();
            return;
        }
        await BeginWhenPeersAreReadyAsync(cancel);

        var buffer = new byte[_settings.BlockSize];
        while (before.Read(buffer, _size) is var read and > 0)
            await DistributeAsync(new ReadOnlySequence<byte>(buffer, 0, read), cancel);
        if (_upload!.Progress != before.Noted)
            throw new EosException(Errno.InputOutput, "bytes that came before the server stopped are lost");
        _upload.NoteProgress();
    }

    /// <summary>The other servers may be starting too, or still have the bytes of before.</summary>
    private async Task BeginWhenPeersAreReadyAsync(CancellationToken cancel)
    {
        var deadline = _parts.Clock.Now + _settings.PeerTimeout;
        using var retry = new PeriodicTimer(PeerRetryInterval);
        while (true)
        {
            // The bytes here were never complete, so no commit was sent.
            await _commit.SettleAsync(Settlement.Drop);
            try
            {
                await BeginAsync();
                return;
            }
            catch (PeerFault) when (_parts.Clock.Now < deadline)
            {
                await retry.WaitForNextTickAsync(cancel);
            }
        }
    }
}
