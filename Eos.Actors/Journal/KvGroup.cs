using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Remote;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>
/// Provides a node's metadata store client and its session there to the journal, the snapshot store and leases.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvGroup : IExtension
{
    private readonly ExtendedActorSystem _system;
    private readonly IActorRef _actor;
    private readonly KvClientSettings _clientSettings;
    private readonly Lazy<NodeSession> _session;
    private ImmutableList<Func<string, string?>> _fences = [];
    private volatile KvClientActor.Serve? _served;
    private volatile string _leader = "";
    private readonly GroupFigures _figures = new();
    private readonly IClock _clock;

    public KvGroup(ExtendedActorSystem system)
    {
        _system = system;
        IClock clock = BootClock.Instance;
        _clock = clock;
        _clientSettings = KvClientSettings.From(new Settings(system.Settings.Config, "eos.journal.client"));
        _actor = system.SystemActorOf(
            KvClientActor.Props(
                _clientSettings,
                clock,
                () => _served,
                _figures,
                leader => _leader = leader?.Value ?? ""
            ),
            "kv-client"
        );
        Client = new KvClient(_actor);
        _session = new Lazy<NodeSession>(() => StartSession(clock));
    }

    public static KvGroup Get(ActorSystem system) => new KvGroupProvider().Apply(system);

    public KvClient Client { get; }

    /// <summary>
    /// The "host:port" of the presumed leader, or empty if it is unknown. It may be out of date, so it is for display
    /// only.
    /// </summary>
    public string Leader => _leader;

    /// <summary>The statistics of this node's requests to the metadata store.</summary>
    public GroupFigures.Reading Figures => _figures.Read(_clock.Now - Instant.Epoch);

    /// <summary>This node's session, which starts on first access.</summary>
    public NodeSession Session => _session.Value;

    /// <summary>Whether <see cref="Session"/> has been accessed.</summary>
    internal bool HasSession => _session.IsValueCreated;

    /// <summary>Sets the members of the Raft group. Requests wait until this method is called.</summary>
    /// <param name="own">The member on this node and its actor, or null if there is none.</param>
    /// <param name="members">All possible members.</param>
    public void Serve((MemberId Id, IActorRef Actor)? own, IEnumerable<MemberId> members)
    {
        if (own is { } member)
            _system.ActorOf(KvEndpointActor.Props(member.Actor, _clientSettings), KvEndpointActor.Name);
        _served = new KvClientActor.Serve(own?.Id, own?.Actor, [.. members]);
        _actor.Tell(_served, ActorRefs.NoSender);
    }

    /// <summary>
    /// Adds a rule that returns the lease that fences a persistence id, or null if it does not apply. Ids that match no
    /// rule are fenced by the node's session.
    /// </summary>
    public void FenceBy(Func<string, string?> leaseOf) =>
        ImmutableInterlocked.Update(ref _fences, (all, rule) => all.Add(rule), leaseOf);

    /// <summary>Returns the fence under which this node may currently write a persistence id.</summary>
    /// <param name="timeout">How long to wait for the node's session to start.</param>
    /// <exception cref="StaleWriterException">This node does not hold the lease that fences the id.</exception>
    /// <exception cref="TimeoutException">The session did not start in time.</exception>
    internal async ValueTask<Fence> FenceOfAsync(string persistenceId, TimeSpan timeout)
    {
        var session = await Session.Begun.WaitAsync(timeout).ConfigureAwait(false);
        foreach (var rule in _fences)
            if (rule(persistenceId) is { } lease)
                return Session.FenceOf(lease)
                    ?? throw new StaleWriterException($"{persistenceId}: this node does not hold {lease}");
        return session;
    }

    private NodeSession StartSession(IClock clock)
    {
        var config = _system.Settings.Config;
        var settings = SessionSettings.From(
            new Settings(config, "eos.journal.session"),
            new Settings(config, "eos.raft").Real("clock-drift")
        );
        var address = _system.Provider.DefaultAddress;
        var session = new NodeSession(
            address.HasGlobalScope ? $"{address.Host}:{address.Port}" : _system.Name,
            AddressUidExtension.Uid(_system),
            clock
        );
        _system.SystemActorOf(NodeSessionActor.Props(session, Client, settings, clock), "node-session");
        return session;
    }
}

/// <summary>Creates the <see cref="KvGroup"/> of an actor system.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvGroupProvider : ExtensionIdProvider<KvGroup>
{
    public override KvGroup CreateExtension(ExtendedActorSystem system) => new(system);
}
