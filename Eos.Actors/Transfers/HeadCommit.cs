using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// How the head of an upload ends it for all places: the directory accepts the bytes or not, and the others are told.
/// </summary>
internal sealed class HeadCommit(
    DataServerParts parts,
    TransferSettings settings,
    ChainGrant here,
    IFilesystemGate gate
)
{
    /// <summary>Places that have not got their stripes: whatever they have is of no use.</summary>
    public ImmutableArray<FsId> Lost { get; set; } = [];

    /// <summary>The others are told what the directory said; if it said nothing, they find out by themselves.</summary>
    public async Task CommitAsync(FilesystemProtocol.Finish upload)
    {
        try
        {
            await gate.CommitAsync(upload with { Lost = Lost });
            Settle(Settlement.Keep);
        }
        catch (EosException refusal) when (refusal.Why != Errno.TryAgain)
        {
            Settle(Settlement.Drop);
            throw;
        }
    }

    /// <summary>Nobody waits for the others. What those have that are lost is of no use.</summary>
    public void Settle(Settlement settlement) => _ = SettleAsync(settlement);

    /// <summary>Returns when the others are told, or can't be.</summary>
    public Task SettleAsync(Settlement settlement) =>
        Task.WhenAll(
            here.Others.Select(other => TellAsync(other, Lost.Contains(other.Place.Fs) ? Settlement.Drop : settlement))
        );

    /// <summary>EIO unless another place has stored the same as this one.</summary>
    public static void Compare(PeerReplica other, ReplicaRecord mine, FsId fs)
    {
        if (
            other.Size != mine.Size
            || (mine.Checksum.Type != ChecksumType.None && other.Checksum is { } sum && sum != mine.Checksum)
        )
            throw new PeerFault(
                fs,
                Errno.InputOutput,
                $"filesystem {fs} has stored {other.Size} bytes with checksum {other.Checksum?.Hex}, this one "
                    + $"{mine.Size} with {mine.Checksum.Hex}"
            );
    }

    private async Task TellAsync(ChainGrant other, Settlement settlement)
    {
        try
        {
            using var limit = new CancellationTokenSource(settings.PeerTimeout);
            await parts.Peers.SettleAsync(other, settlement, limit.Token);
        }
        catch (Exception lost) when (lost is PeerFault or OperationCanceledException)
        {
            parts.Notice(
                $"filesystem {other.Place.Fs} was not told what became of open {here.Capability.Open}, and will ask: "
                    + lost.Message
            );
        }
    }
}
