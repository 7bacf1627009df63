using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// Downs the members whose sessions have expired, and its own node if that cannot renew its session for too long. It
/// runs on every node, since downing is idempotent.
/// </summary>
internal sealed class RaftDowning : ReceiveActor, IWithTimers
{
    private readonly FormationSettings _settings;
    private readonly HashSet<Incarnation> _members = [];
    private Cluster _cluster = null!;
    private KvGroup _group = null!;
    private TimeSpan? _lastHeld;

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
        Receive<SessionsRead>(seen => DownExpiredMembers(seen));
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

        var now = BootClock.Instance.Now - Instant.Epoch;
        if (_group.Session.Holds)
            _lastHeld = now;
        else if (DowningRules.IsIsolated(_lastHeld, now, _settings.Isolation))
        {
            Context
                .GetLogger()
                .Warning(
                    "this node could not renew its session for {0}; it is leaving the cluster and restarting",
                    _settings.Isolation
                );
            _cluster.Down(_cluster.SelfAddress);
        }
        if (_members.Count == 0)
        {
            SchedulePoll(_settings.LongestWatch);
            return;
        }

        Incarnation[] known = [.. _members];
        _group
            .Client.LookAsync(new LookAtLeases(NodeSession.Prefix), _settings.Patience)
            .PipeTo(Self, success: answer => new SessionsRead(known, answer as Leases));
    }

    private void DownExpiredMembers(SessionsRead seen)
    {
        if (seen.Leases is not { } leases)
        {
            SchedulePoll(_settings.ShortestWatch);
            return;
        }
        var holding = DowningRules.Holding(leases.Rows);
        foreach (var member in DowningRules.Over(seen.Known, holding))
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

    private sealed record SessionsRead(Incarnation[] Known, Leases? Leases);
}
