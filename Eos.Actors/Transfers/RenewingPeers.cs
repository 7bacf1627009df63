using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Re-signs the capability of each request to another server with a fresh expiry. The lifetime only limits when a
/// transfer may begin, and a running transfer may need other servers days later.
/// </summary>
/// <remarks>Use only with capabilities that this server has validated.</remarks>
internal sealed class RenewingPeers(IPeers peers, Func<CapabilityKeys> keys, IClock clock) : IPeers
{
    public TimeSpan Patience => peers.Patience;

    public Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    ) => peers.StoreAsync(Renew(to), size, write, modified, cancel);

    public Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel) =>
        peers.SettleAsync(Renew(to), settlement, cancel);

    public Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel) =>
        peers.ReadAsync(Renew(from), offset, cancel);

    Task<IPeerBytes> IPeers.ReadPartAsync(ChainGrant from, ByteSpan part, CancellationToken cancel) =>
        peers.ReadPartAsync(Renew(from), part, cancel);

    Task<IPeerBytes> IPeers.StatAsync(ChainGrant at, CancellationToken cancel) => peers.StatAsync(Renew(at), cancel);

    Task<IDisposable?> IPeers.PinAsync(ChainGrant at, CancellationToken cancel) => peers.PinAsync(Renew(at), cancel);

    Task<ReplicaRecord?> IPeers.DescribeAsync(ChainGrant at, CancellationToken cancel) =>
        peers.DescribeAsync(Renew(at), cancel);

    public Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel) =>
        peers.FindStripeAsync(Renew(at), cancel);

    public void Dispose() => peers.Dispose();

    private ChainGrant Renew(ChainGrant place)
    {
        var grant = place.Capability.Grant with { Expires = clock.Now + CapabilityGrant.UsualLife };
        var capability = place.Capability with { Grant = grant };
        return place with { Capability = capability, Text = SignedCapability.Sign(capability, keys().Current) };
    }
}
