using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using static Eos.Uplinks.UplinkProtocol;

namespace Eos.Uplinks;

/// <summary>What a gateway knows of one run of a node with an uplink, from the node or from other gateways.</summary>
internal sealed class HubNode(Incarnation node, IActorRef uplink)
{
    private (RowShares? Shares, int Filesystems, ulong Digest) _due;

    /// <summary>The hubs that have spoken of it in this interval.</summary>
    private readonly List<IActorRef> _relays = [];

    public DiskLedger Ledger { get; } = new(node);

    /// <summary>The run as views name it.</summary>
    public string Name { get; } = node.ToString();

    public IActorRef Uplink => uplink;

    /// <summary>Intervals since anybody has spoken of it.</summary>
    public int Silence { get; set; }

    /// <summary>How far its clock is ahead of this node's.</summary>
    public TimeSpan Ahead { get; set; }

    /// <summary>The number of the last change that the other gateways were told.</summary>
    public ulong Relayed { get; set; }

    /// <summary>The sender of its last heartbeat; null: none has come here for some intervals.</summary>
    public IActorRef? Caller { get; set; }

    /// <summary>Intervals since that heartbeat.</summary>
    public int CallerSilence { get; set; }

    /// <summary>Of the rows that it had then.</summary>
    public ulong Digest { get; set; }

    /// <summary>The hub that passes orders on to it; null: they go directly.</summary>
    public IActorRef? Via { get; private set; }

    public void NoteRelay(IActorRef hub) => _relays.Add(hub);

    /// <summary>Once in an interval. A way stays while it works. Returns whether it has changed.</summary>
    public bool ChooseWay()
    {
        var before = Via;
        if (Caller is not null && CallerSilence <= 2)
            Via = null;
        else if (_relays.Count > 0 && (Via is null || !_relays.Contains(Via)))
            Via = _relays[^1];
        _relays.Clear();
        return !Equals(before, Via);
    }

    public NodeReport Since(ulong number, Instant now) => Ledger.Since(number, now + Ahead);

    /// <summary>Its rows, unless it has them.</summary>
    public NodeRows? Lacks(RowShares? shares)
    {
        if (shares is null)
            return null;
        if (_due.Shares != shares || _due.Filesystems != Ledger.Filesystems.Count)
            _due = (shares, Ledger.Filesystems.Count, shares.DigestFor(Ledger));
        return _due.Digest == Digest ? null : shares.For(Ledger);
    }
}
