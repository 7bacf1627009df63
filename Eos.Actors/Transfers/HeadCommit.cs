using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Ends an upload on the head: commits it to the directory, and sends the outcome to the other locations.
/// </summary>
internal sealed class HeadCommit(
    DataServerParts dependencies,
    TransferSettings settings,
    ChainGrant grant,
    IFilesystemGate gate
)
{
    /// <summary>The locations that did not receive their stripes and must drop what they have.</summary>
    public ImmutableArray<FsId> Lost { get; set; } = [];

    /// <summary>Commits and notifies the other servers. If the outcome is unknown, they query it later.</summary>
    /// <returns>Whether the directory is known to have opened the next update.</returns>
    public async Task<bool> CommitAsync(FilesystemProtocol.Finish upload)
    {
        try
        {
            var hasNext = await gate.CommitWriteAsync(upload with { Lost = Lost });
            Settle(Settlement.Keep);
            return hasNext;
        }
        catch (EosException refusal) when (refusal.Why != Errno.TryAgain)
        {
            Settle(Settlement.Drop);
            throw;
        }
    }

    /// <summary>Sends the outcome in the background. Lost locations always drop their data.</summary>
    public void Settle(Settlement settlement) => _ = SettleAsync(settlement);

    /// <summary>Completes when all other servers have been notified or are unreachable.</summary>
    public Task SettleAsync(Settlement settlement) =>
        Task.WhenAll(
            grant.Others.Select(other =>
                NotifyAsync(dependencies, settings, other, Lost.Contains(other.Place.Fs) ? Settlement.Drop : settlement)
            )
        );

    /// <summary>Throws EIO unless another location stored the same size and checksum as this one.</summary>
    public static void Compare(PeerReplica other, ReplicaRecord mine, FsId fs) =>
        Compare(other, mine.Size, mine.Checksum, fs);

    public static void Compare(PeerReplica other, ulong size, Checksum checksum, FsId fs)
    {
        if (other.Size != size || (checksum.Type != ChecksumType.None && other.Checksum is { } sum && sum != checksum))
            throw new PeerFault(
                fs,
                Errno.InputOutput,
                $"filesystem {fs} has stored {other.Size} bytes with checksum {other.Checksum?.Hex}, but the local copy has {size} bytes with checksum {checksum.Hex}"
            );
    }

    /// <summary>Sends the outcome to one location. Never throws.</summary>
    public static async Task NotifyAsync(
        DataServerParts dependencies,
        TransferSettings settings,
        ChainGrant other,
        Settlement settlement
    )
    {
        try
        {
            using var limit = new CancellationTokenSource(settings.PeerTimeout);
            await dependencies.Peers.SettleAsync(other, settlement, limit.Token);
        }
        catch (Exception lost) when (lost is PeerFault or OperationCanceledException)
        {
            dependencies.Notice(
                $"can't notify filesystem {other.Place.Fs} of the outcome of open {other.Capability.Open}; it will query the outcome itself: "
                    + lost.Message
            );
        }
    }
}
