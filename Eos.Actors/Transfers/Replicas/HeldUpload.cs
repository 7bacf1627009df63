using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>An upload that its endpoint commits. The locations hold their data until they learn the outcome.</summary>
internal sealed class HeldUpload(DataServer server, ChainGrant head)
{
    private ImmutableArray<FsId> _lost = [];

    /// <summary>The <see cref="UploadVoucher"/> to commit with, or empty before the upload is complete.</summary>
    public string Voucher { get; private set; } = "";

    public void Complete(PeerReplica stored, Instant modified)
    {
        _lost = stored.Lost;
        var voucher = UploadVoucher.Create(
            head.Capability with
            {
                Modified = modified,
            },
            stored.Size,
            stored.Checksum!,
            _lost
        );
        Voucher = SignedCapability.Sign(voucher, server.Dependencies.Keys().Current);
    }

    /// <summary>
    /// Sends the outcome in the background. Data may be dropped only if the voucher was never sent, because a rejected
    /// commit may be the retry of one that succeeded. Locations that are not told query the directory.
    /// </summary>
    public void Settle(Settlement settlement)
    {
        foreach (var at in head.Others.Prepend(head))
        {
            var own = _lost.Contains(at.Place.Fs) ? Settlement.Drop : settlement;
            if (server.Dependencies.Find(at.Place.Fs) is { } gate)
                DataServer.Settle(new(at, gate), own);
            else
                _ = HeadCommit.NotifyAsync(server.Dependencies, server.Settings, at, own);
        }
    }
}
