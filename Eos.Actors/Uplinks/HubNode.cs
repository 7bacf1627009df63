using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using static Eos.Uplinks.UplinkProtocol;

namespace Eos.Uplinks;

/// <summary>A gateway's state for one incarnation of a disk-only node, from direct or relayed reports.</summary>
internal sealed class HubNode(Incarnation node, IActorRef uplink)
{
    private (NodeRowPartitioner? Shares, int Filesystems, ulong Digest) _expectedDigest;

    /// <summary>The hubs that relayed reports of the node in the current interval.</summary>
    private readonly List<IActorRef> _relays = [];

    public DiskLedger Ledger { get; } = new(node);

    /// <summary>The name of the incarnation, as used in views.</summary>
    public string Name { get; } = node.ToString();

    public IActorRef Uplink => uplink;

    /// <summary>The number of intervals since the last direct or relayed report.</summary>
    public int MissedIntervals { get; set; }

    /// <summary>How far the node's clock is ahead of the local clock.</summary>
    public TimeSpan ClockAhead { get; set; }

    /// <summary>The number of the last change relayed to the other gateways.</summary>
    public ulong Relayed { get; set; }

    /// <summary>The sender of the last heartbeat, or null if none has arrived for several intervals.</summary>
    public IActorRef? HeartbeatSender { get; set; }

    /// <summary>The number of intervals since the last direct heartbeat.</summary>
    public int MissedHeartbeats { get; set; }

    /// <summary>The digest of the node's configuration rows, from its last heartbeat.</summary>
    public ulong Digest { get; set; }

    /// <summary>The hub that forwards orders to the node, or null if they are sent directly.</summary>
    public IActorRef? Via { get; private set; }

    public void NoteRelay(IActorRef hub) => _relays.Add(hub);

    /// <summary>Chooses the route once per interval, keeping one that works. Returns whether it changed.</summary>
    public bool ChooseRoute()
    {
        var before = Via;
        if (HeartbeatSender is not null && MissedHeartbeats <= 2)
            Via = null;
        else if (_relays.Count > 0 && (Via is null || !_relays.Contains(Via)))
            Via = _relays[^1];
        _relays.Clear();
        return !Equals(before, Via);
    }

    public NodeReport Since(ulong number, Instant now) => Ledger.Since(number, now + ClockAhead);

    /// <summary>Returns the node's configuration rows, or null if it is up to date or they are not loaded.</summary>
    public NodeRows? GetRowsIfOutdated(NodeRowPartitioner? shares)
    {
        if (shares is null)
            return null;
        if (_expectedDigest.Shares != shares || _expectedDigest.Filesystems != Ledger.Filesystems.Count)
            _expectedDigest = (shares, Ledger.Filesystems.Count, shares.DigestFor(Ledger));
        return _expectedDigest.Digest == Digest ? null : shares.For(Ledger);
    }
}
