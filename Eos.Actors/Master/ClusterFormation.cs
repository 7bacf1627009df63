using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Master;

/// <summary>
/// Joins this node to the cluster: starts its session, then runs the effects of <see cref="FormationRules"/>. At most
/// one request is in flight at a time. Path: <c>/user/formation</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClusterFormation : ReceiveActor, IWithTimers
{
    public const string Name = "formation";
    private const string SeedLease = "cluster-seed";

    /// <summary>
    /// The time after which a node restarts if a live member does not reply to its probes. Akka may keep a connection
    /// that the peer no longer reads, if it was opened while the peer's reader was stopping. Only a new incarnation
    /// gets a new connection.
    /// </summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly KvGroup _group = KvGroup.Get(Context.System);
    private readonly Enrolment _self;
    private readonly FormationSettings _settings;
    private readonly Action<int> _formed;
    private readonly ClusterLook _reader;
    private FormationState _state = FormationState.Start;
    private Contacts _contacts = Contacts.None;
    private ImmutableArray<string> _awaited = [];
    private TimeSpan _awaitedSince;
    private int _shards;

    /// <param name="name">The node's display name.</param>
    /// <param name="formed">Called once with the cluster's shard count, when the node has become a member.</param>
    public ClusterFormation(string name, FormationSettings settings, Action<int> formed)
    {
        _settings = settings;
        _formed = formed;
        _reader = new ClusterLook(_group.Client);
        _self = new Enrolment(
            Incarnation.FromAddress(_cluster.SelfUniqueAddress),
            0,
            string.Join(',', _cluster.SelfRoles.Order(StringComparer.Ordinal)),
            name
        );

        Receive<SessionStarted>(_ => Poll());
        Receive<PollMembership>(_ => Poll());
        Receive<MembershipRead>(seen => HandlePollResult(seen.Picture));
        Receive<ActorIdentity>(x => _contacts = _contacts.Hear((string)x.MessageId));
        Receive<FormationInput>(Handle);
        Receive<NodeSessionLost>(lost => DownSelf(lost.Why));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(string name, FormationSettings settings, Action<int> formed) =>
        Akka.Actor.Props.Create(() => new ClusterFormation(name, settings, formed));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(NodeSessionLost));
        _group.Session.Begun.PipeTo(Self, success: _ => new SessionStarted());
        ReleaseSessionOnShutdown(Context.System, _group);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>
    /// Registers a task that releases the session at the end of a graceful shutdown, so that the next incarnation at
    /// this address need not wait for it to expire.
    /// </summary>
    private static void ReleaseSessionOnShutdown(ActorSystem system, KvGroup group) =>
        CoordinatedShutdown
            .Get(system)
            .AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "give the node session back", async () =>
            {
                if (group.Session is { Holds: true, Begun.IsCompletedSuccessfully: true } session)
                    await group
                        .Client.DoAsync(
                            new ReleaseLease(session.LeaseName, (await session.Begun.ConfigureAwait(false)).Token),
                            TimeSpan.FromSeconds(1)
                        )
                        .ConfigureAwait(false);
                return Akka.Done.Instance;
            });

    private TimeSpan Now => BootClock.Instance.Now - Instant.Epoch;

    private void Poll() =>
        _reader.TakeAsync(_settings.Patience).PipeTo(Self, success: picture => new MembershipRead(picture));

    private void HandlePollResult(ClusterPicture? picture)
    {
        if (picture is null)
        {
            SchedulePoll();
            return;
        }
        foreach (var row in picture.Sessions)
            if (Incarnation.Parse(row.Holder) is { } other && FormationRules.IsFormer(other, _self.Node))
                _group.Client.Do(new ReleaseLease(row.Name, row.Token), _settings.Patience, _ => { });
        var members = _cluster.State.Members;
        var roll = picture.Roll;
        _shards = roll.Shards;
        var living = picture.Living.Except(picture.Living.Where(other => FormationRules.IsFormer(other, _self.Node)));
        Handle(
            new FormationInput.Looked(
                roll,
                living,
                _cluster.SelfMember.Status switch
                {
                    MemberStatus.Up => Admission.Up,
                    _ when members.Any(m => m.UniqueAddress == _cluster.SelfUniqueAddress) => Admission.Welcomed,
                    _ => Admission.None,
                },
                [
                    .. members
                        .Where(m => m.UniqueAddress != _cluster.SelfUniqueAddress)
                        .Select(m => Incarnation.FromAddress(m.UniqueAddress)),
                ],
                ProbeLinks(roll, living),
                Incarnation.Parse(picture.Role?.Holder ?? "")
            )
        );
    }

    /// <summary>
    /// Returns the results of the probes so far, and sends the next probe to all live members and to the nodes that
    /// Akka reports as unreachable.
    /// </summary>
    private LinksSeen ProbeLinks(ClusterRoll roll, ImmutableHashSet<Incarnation> living)
    {
        var unreachable = _cluster
            .State.Unreachable.Select(m => Incarnation.FromAddress(m.UniqueAddress))
            .Where(living.Contains)
            .ToHashSet();
        var seen = new LinksSeen(
            [.. _contacts.Places.Keys.Where(place => _contacts.Answers(place, _settings.CutLooks))],
            [.. unreachable.Where(node => _contacts.IsSilent(node.Place, _settings.CutLooks))]
        );
        _contacts = _contacts.Ask(
            roll.Living(living)
                .Select(m => m.Node)
                .Concat(unreachable)
                .Where(node => node != _self.Node)
                .Select(node => node.Place)
                .Distinct()
        );
        foreach (var place in _contacts.Places.Keys)
            Context.ActorSelection($"{AddressOf(place)}/user/{Name}").Tell(new Identify(place));
        return seen;
    }

    private Address AddressOf(string place) =>
        Address.Parse($"{_cluster.SelfAddress.Protocol}://{_cluster.SelfAddress.System}@{place}");

    private void Handle(FormationInput input)
    {
        var phase = _state.Phase;
        (_state, var effects) = FormationRules.Next(_state, input, _self, Now, _settings);
        if (_state.Phase != phase)
            Context.GetLogger().Info("formation: {0}, cluster {1}", _state.Phase, _state.Cluster);
        var asks = false;
        if (input is FormationInput.Looked && !effects.Any(effect => effect is FormationEffect.Await))
            _awaited = [];
        foreach (var effect in effects)
            asks |= Perform(effect);
        if (!asks)
            SchedulePoll();
    }

    private void SchedulePoll()
    {
        if (_state.Phase != FormationPhase.Ended)
            Timers.StartSingleTimer(
                "look",
                new PollMembership(),
                _state.Phase == FormationPhase.Member ? PollGrid.NextDelay(_settings.MemberLook) : _settings.Look
            );
    }

    /// <summary>Runs an effect, and returns true if a response will follow.</summary>
    private bool Perform(FormationEffect effect)
    {
        switch (effect)
        {
            case FormationEffect.Contend:
                Submit(new AcquireLease(SeedLease, _self.Node.ToString(), _settings.SeedLease), answer => answer switch
                    {
                        LeaseGranted granted => new FormationInput.Granted(granted.Token),
                        LeaseHeld => new FormationInput.Held(),
                        _ => new FormationInput.Unknown(),
                    });
                return true;
            case FormationEffect.Write x:
                Fence? fence = x.Token is { } token ? new Fence(SeedLease, token) : null;
                Submit(new SetConfiguration(x.IfVersion, x.Changes, fence), answer => answer switch
                    {
                        ConfigurationSet => new FormationInput.Written(),
                        Refused => new FormationInput.NotWritten(),
                        _ => new FormationInput.Unknown(),
                    });
                return true;
            case FormationEffect.GiveBack x:
                _group.Client.Do(new ReleaseLease(SeedLease, x.Token), _settings.Patience, _ => { });
                return false;
            case FormationEffect.JoinSelf:
                _cluster.Join(_cluster.SelfAddress);
                return false;
            case FormationEffect.Join x:
                _cluster.JoinSeedNodes(x.Places.Select(AddressOf).ToImmutableList());
                return false;
            case FormationEffect.Await x:
                Await(x.Places);
                return false;
            case FormationEffect.Serve:
                Serve();
                return false;
            case FormationEffect.End x:
                DownSelf(x.Why);
                return false;
            default:
                throw new InvalidOperationException($"unhandled effect {effect.GetType().Name}");
        }
    }

    private void Serve()
    {
        if (_shards != _settings.Shards)
            Context
                .GetLogger()
                .Warning(
                    "eos.namespace.shards is {0} on this node, but the cluster keeps using {1} until all nodes have stopped",
                    _settings.Shards,
                    _shards
                );
        _formed(_shards);
    }

    private void Await(ImmutableArray<string> places)
    {
        if (!places.SequenceEqual(_awaited))
        {
            Context.GetLogger().Info("formation: waiting for a response from {0}", string.Join(", ", places));
            (_awaited, _awaitedSince) = (places, Now);
        }
        else if (Now - _awaitedSince > MaxWait)
        {
            DownSelf($"{string.Join(", ", places)} did not respond for {MaxWait.TotalSeconds} s");
        }
    }

    private void Submit(Kv.KvProtocol.IEntry entry, Func<IAnswer, FormationInput> read) =>
        _group.Client.DoAsync(entry, _settings.Patience).PipeTo(Self, success: read);

    /// <summary>
    /// Ends this incarnation by downing the node, because a graceful leave needs the consent of members that may be
    /// unreachable. The next incarnation joins again.
    /// </summary>
    private void DownSelf(string why)
    {
        _state = _state with { Phase = FormationPhase.Ended };
        Context.GetLogger().Warning("this node is leaving the cluster and restarting: {0}", why);
        _cluster.Down(_cluster.SelfAddress);
        CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private sealed record SessionStarted;

    private sealed record PollMembership;

    private sealed record MembershipRead(ClusterPicture? Picture);
}
