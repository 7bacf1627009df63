using Akka.Actor;
using Eos.Kernel;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Raft;

/// <summary>
/// Tracks the current actor and node info of each other member. Messages are accepted only from members that have
/// completed the handshake.
/// </summary>
/// <param name="createHello">Creates this member's hello for the given member; called for each hello.</param>
/// <param name="validate">Returns another reason to reject a hello, or null. Its flag means a known sender.</param>
/// <param name="accepted">Called for each accepted hello.</param>
internal sealed class PeerTable(
    IActorContext context,
    Func<MemberId, Hello> createHello,
    Func<Hello, bool, string?> validate,
    Action<Hello> accepted,
    Action<string> warn
)
{
    /// <summary>The version of the protocol between members.</summary>
    public const uint WireVersion = 2;

    /// <summary>The first release with format 8. An older member would apply its entries differently.</summary>
    private static readonly Version OldestRelease = new(0, 7, 0);

    private sealed class Peer
    {
        public IActorRef? Actor;
        public PeerCard Info = new(MemberEndpoints.None, "");
        public Instant LastContact;
        public string RejectReason = "";
    }

    private readonly Dictionary<MemberId, Peer> _peers = [];
    private readonly Dictionary<IActorRef, MemberId> _membersByActor = [];

    /// <summary>The number of messages that were ignored because the sender is not a peer.</summary>
    public ulong IgnoredMessages { get; private set; }

    public IEnumerable<MemberId> KnownMembers => _membersByActor.Values;

    public PeerCard? InfoOf(MemberId member) =>
        _peers.TryGetValue(member, out var p) && p.Actor is not null ? p.Info : null;

    public IActorRef? ActorOf(MemberId member) => _peers.TryGetValue(member, out var p) ? p.Actor : null;

    /// <summary>Returns when the last message from a member arrived, or null if it is not a peer.</summary>
    public Instant? LastContact(MemberId member) =>
        _peers.TryGetValue(member, out var p) && p.Actor is not null ? p.LastContact : null;

    /// <summary>Returns the peer that sent a message and records the contact, or null for a non-peer.</summary>
    public MemberId? Sender(IActorRef sender, Instant now)
    {
        if (!_membersByActor.TryGetValue(sender, out var member))
        {
            IgnoredMessages++;
            return null;
        }
        _peers[member].LastContact = now;
        return member;
    }

    /// <summary>Sends a hello to the member's address, so that it reaches any incarnation of the member.</summary>
    public void Greet(MemberId member)
    {
        var root = ((ExtendedActorSystem)context.System).Provider.DefaultAddress;
        if (root.Host is null)
            return;
        var colon = member.Value.LastIndexOf(':');
        var address = root.WithHost(member.Value[..colon]).WithPort(int.Parse(member.Value.AsSpan(colon + 1)));
        context
            .ActorSelection(new RootActorPath(address) / context.Self.Path.Elements)
            .Tell(createHello(member), context.Self);
    }

    /// <summary>
    /// Handles a hello. Returns true if the member is new, has restarted or has changed its node info.
    /// </summary>
    public bool HandleHello(Hello hello, IActorRef sender, Instant now)
    {
        if (FindRejectReason(hello, sender) is { } objection)
        {
            Reject(hello.Member, objection);
            return false;
        }
        accepted(hello);
        if (!_peers.TryGetValue(hello.Member, out var peer))
            _peers.Add(hello.Member, peer = new Peer());
        if (hello.Answer)
            sender.Tell(createHello(hello.Member) with { Answer = false }, context.Self);
        var news = !sender.Equals(peer.Actor) || peer.Info != hello.Card;
        if (peer.Actor is { } before)
            _membersByActor.Remove(before);
        _membersByActor[sender] = hello.Member;
        peer.Actor = sender;
        peer.Info = hello.Card;
        peer.LastContact = now;
        peer.RejectReason = "";
        return news;
    }

    private string? FindRejectReason(Hello hello, IActorRef sender)
    {
        var own = createHello(hello.Member);
        var path = sender.Path;
        if ($"{path.Address.Host}:{path.Address.Port}" != hello.Member.Value)
            return $"it identifies itself as {hello.Member}, but its address is {path.Address}";
        if (!path.Elements.SequenceEqual(context.Self.Path.Elements))
            return $"it has the unexpected actor path {path}";
        if (hello.Group != own.Group)
            return $"it belongs to group '{hello.Group}', but this member belongs to '{own.Group}'";
        if (hello.Cluster != own.Cluster)
            return $"it belongs to cluster '{hello.Cluster}', but this member belongs to '{own.Cluster}' (eos.qdb.cluster)";
        if (hello.Wire != own.Wire)
            return $"it uses version {hello.Wire} of the member protocol, but this member uses version {own.Wire}: upgrade the older one";
        if (Version.TryParse(hello.Card.Version, out var release) && release < OldestRelease)
            return $"it runs release {release}, but members need at least {OldestRelease}: upgrade it";
        if (hello.Fingerprint != own.Fingerprint)
            return "its timing settings differ (eos.raft: timeouts, clock-drift): they must be the same on all members";
        if (hello.Founders.Length > 0 && own.Founders.Length > 0 && hello.Founders != own.Founders)
            return "its list of founding members differs from this member's (eos.qdb.members)";
        return validate(hello, _membersByActor.ContainsKey(sender));
    }

    private void Reject(MemberId member, string why)
    {
        IgnoredMessages++;
        if (!_peers.TryGetValue(member, out var peer))
            _peers.Add(member, peer = new Peer());
        if (peer.RejectReason == why)
            return;
        peer.RejectReason = why;
        warn($"{member} is refused as a member: {why}");
    }
}
