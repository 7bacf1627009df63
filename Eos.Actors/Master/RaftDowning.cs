using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// Ends expired sessions and downs their members, and downs its own node if that cannot renew its session for too long.
/// It runs on every node, since both steps are idempotent.
/// </summary>
internal sealed class RaftDowning : ReceiveActor, IWithTimers
{
    private readonly FormationSettings _settings;
    private readonly HashSet<Incarnation> _members = [];
    private Cluster _cluster = null!;
    private KvGroup _group = null!;

    public RaftDowning(FormationSettings settings)
    {
        _settings = settings;
        Receive<ClusterEvent.MemberRemoved>(e => _members.Remove(Incarnation.FromAddress(e.Member.UniqueAddress)));
        Receive<ClusterEvent.IMemberEvent>(e =>
        {
            if (e.Member.UniqueAddress != _cluster.SelfUniqueAddress)
                _members.Add(Incarnation.FromAddress(e.Member.UniqueAddress));
        });
        Receive<Begin>(_ => Initialize());
        Receive<PollSessions>(_ => Poll());
        Receive<SessionsRead>(HandleSessions);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(FormationSettings settings) => Akka.Actor.Props.Create(() => new RaftDowning(settings));

    /// <summary>Defers initialization, because this actor is created while the cluster is still starting.</summary>
    protected override void PreStart() => Self.Tell(new Begin());

    protected override void PostStop() => _cluster?.Unsubscribe(Self);

    private void Initialize()
    {
        _cluster = Cluster.Get(Context.System);
        _group = KvGroup.Get(Context.System);
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent)
        );
        SchedulePoll(_settings.LongestWatch);
    }

    private void Poll()
    {
        // A node with an uplink never joins the cluster, and must not start a session.
        if (_cluster.State.Members.IsEmpty && !_group.HasSession)
        {
            SchedulePoll(_settings.LongestWatch);
            return;
        }

        if (DowningRules.IsIsolated(lastHeld: TimeSpan.Zero, now: _group.Session.Silence, _settings.Isolation))
        {
            Context
                .GetLogger()
                .Warning(
                    "this node could not renew its session for {0}; it is leaving the cluster and restarting. "
                        + "If a majority of the voters is running and reachable, the nodes are starved of CPU. {1}",
                    _settings.Isolation,
                    LateRenewals.Remedy
                );
            _cluster.Down(_cluster.SelfAddress);
        }
        if (_members.Count == 0)
        {
            SchedulePoll(_settings.LongestWatch);
            return;
        }

        Incarnation[] known = [.. _members];
        EndExpiredAsync(known).PipeTo(Self);
    }

    /// <summary>Reads the sessions and ends the expired ones, unless this node's own has expired too.</summary>
    private async Task<SessionsRead> EndExpiredAsync(Incarnation[] known)
    {
        var question = new LookAtLeases(NodeSession.Prefix);
        var answer = await _group.Client.LookAsync(question, _settings.Patience).ConfigureAwait(false);
        if (answer is not Leases leases)
            return new SessionsRead([], null);

        List<Incarnation> ended = [];
        foreach (var member in DowningRules.Over(known, DowningRules.Holding(leases.Rows)))
            if (_group.Session.Holds && await TryEndSessionAsync(member).ConfigureAwait(false))
                ended.Add(member);
        return new SessionsRead([.. ended], leases);
    }

    /// <summary>Takes and releases a session's lease, which fails if the member has renewed it meanwhile.</summary>
    private async Task<bool> TryEndSessionAsync(Incarnation member)
    {
        var acquire = new AcquireLease(NodeSession.Prefix + member, "downing", TimeSpan.FromMilliseconds(1));
        if (await _group.Client.DoAsync(acquire, _settings.Patience).ConfigureAwait(false) is not LeaseGranted taken)
            return false;
        _group.Client.Do(new ReleaseLease(taken.Name, taken.Token), _settings.Patience, _ => { });
        return true;
    }

    private void HandleSessions(SessionsRead seen)
    {
        if (seen.Leases is not { } leases)
        {
            SchedulePoll(_settings.ShortestWatch);
            return;
        }
        var holding = DowningRules.Holding(leases.Rows);
        foreach (var member in seen.Ended)
        {
            // Down takes only an address, so make sure that it cannot hit another incarnation.
            if (!_members.Contains(member) || _members.Any(other => other.Place == member.Place && other != member))
                continue;
            Context.GetLogger().Warning("downing {0} because its session has expired", member);
            _cluster.Down(
                new Address(
                    _cluster.SelfAddress.Protocol,
                    _cluster.SelfAddress.System,
                    Host(member.Place),
                    Port(member.Place)
                )
            );
        }
        SchedulePoll(
            DowningRules.NextLook(
                _members.Where(holding.ContainsKey).Select(member => holding[member]),
                _settings.ShortestWatch,
                _settings.LongestWatch
            )
        );
    }

    private void SchedulePoll(TimeSpan pause) =>
        Timers.StartSingleTimer("look", new PollSessions(), PollGrid.NextDelay(pause));

    private static string Host(string place) => place[..place.LastIndexOf(':')];

    private static int Port(string place) =>
        int.Parse(place.AsSpan(place.LastIndexOf(':') + 1), System.Globalization.CultureInfo.InvariantCulture);

    private sealed record Begin;

    private sealed record PollSessions;

    private sealed record SessionsRead(Incarnation[] Ended, Leases? Leases);
}
