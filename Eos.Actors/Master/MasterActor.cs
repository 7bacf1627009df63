using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Kv.SystemProtocol;
using static Eos.Master.MasterProtocol;
using Done = Eos.Master.MasterProtocol.Done;

namespace Eos.Master;

/// <summary>Holds the dependencies of a master actor.</summary>
/// <param name="Role">The cluster role that a node needs in order to become master.</param>
/// <param name="Member">This node's Raft member, or <c>Nobody</c> if it has none.</param>
/// <param name="Members">The initially known Raft members, each as "host:port".</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MasterParts(
    string Role,
    KvGroup Group,
    Incarnation Self,
    MasterSettings Settings,
    IReadOnlyList<Service> Services,
    IActorRef Member,
    ImmutableArray<string> Members,
    IClock Date
)
{
    /// <summary>Returns the nodes of the home site. The master role moves to one of them automatically.</summary>
    internal Func<ImmutableArray<string>> Preferred { get; init; } = () => [];
}

/// <summary>
/// Acquires, holds and releases the master role according to <see cref="MasterRules"/>, and handles administrators'
/// requests about the role. Path: <c>/user/master</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MasterActor : ReceiveActor, IWithTimers
{
    private readonly MasterParts _dependencies;
    private readonly ClusterLook _reader;
    private readonly HashSet<IActorRef> _subscribers = [];
    private readonly List<(string Place, bool WasThere, IActorRef Asker, TimeSpan Until)> _moves = [];
    private MasterState _state = MasterState.Start;
    private ClusterPicture? _picture;
    private Standing _standing = Standing.Unknown;
    private string _qdbLeader = "";
    private ImmutableArray<string> _qdbMembers;
    private IActorRef? _services;
    private readonly List<IActorRef> _leaveRequesters = [];
    private bool _isPolling;
    private bool _isReleasing;

    public MasterActor(MasterParts parts)
    {
        _dependencies = parts;
        _reader = new ClusterLook(parts.Group.Client);
        _qdbMembers = parts.Members;
        Receive<Tick>(_ => OnTick());
        Receive<RoleStateRead>(seen => HandlePollResult(seen.Picture));
        Receive<MasterInput>(Handle);
        Receive<NodeSessionLost>(_ => Handle(new MasterInput.SessionLost()));
        Receive<Terminated>(
            t => t.ActorRef.Equals(_services),
            _ =>
            {
                _services = null;
                Handle(new MasterInput.ServicesStopped());
            }
        );
        Receive<Terminated>(t => _subscribers.Remove(t.ActorRef));
        Receive<RaftNodeProtocol.LeadershipChanged>(x =>
        {
            _qdbLeader = x.Leader?.Value ?? "";
            PublishStatus();
        });
        Receive<RaftNodeProtocol.MemberStatus>(x => _qdbMembers = [.. x.Membership.All.Select(m => m.Value)]);
        Receive<Follow>(_ =>
        {
            if (_subscribers.Add(Sender))
                Context.Watch(Sender);
            Sender.Tell(_standing);
        });
        Receive<Move>(MoveTo);
        Receive<Leave>(_ =>
        {
            _leaveRequesters.Add(Sender);
            Handle(new MasterInput.Leave());
        });
        Receive<RoleReleased>(_ =>
        {
            _isReleasing = false;
            CompleteLeaveRequests();
        });
        Receive<SetFailover>(x => Write(MasterBook.LetFailover(x.On), Sender));
        Receive<ClearLog>(_ => Write(MasterBook.ClearLog(Values), Sender));
        Receive<ReadLog>(_ =>
            _dependencies
                .Group.Client.LookAsync(new ReadConfiguration("master.", null), _dependencies.Settings.MoveTimeout)
                .PipeTo(Sender, success: answer =>
                    answer is ConfigurationRead { Values: { } values }
                        ? (IReply)new Log(MasterBook.Log(values))
                        : NoResponse
                )
        );
    }

    private static NotDone NoResponse => new(Errno.TryAgain, "the metadata store does not respond");

    public ITimerScheduler Timers { get; set; } = null!;

    private ImmutableSortedDictionary<string, string> Values =>
        _picture?.Values ?? ImmutableSortedDictionary<string, string>.Empty;

    private TimeSpan Now => BootClock.Instance.Now - Instant.Epoch;

    public static Props Props(MasterParts parts) => Akka.Actor.Props.Create(() => new MasterActor(parts));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("tick", new Tick(), _dependencies.Settings.Retry);
        _dependencies.Member.Tell(new RaftNodeProtocol.FollowLeadership());
        Context.System.EventStream.Subscribe(Self, typeof(NodeSessionLost));
        OnTick();
        ReleaseRoleOnShutdown();
    }

    /// <summary>Releases the role on graceful shutdown, so that the next master need not wait for expiry.</summary>
    private void ReleaseRoleOnShutdown()
    {
        var self = Self;
        var timeout = _dependencies.Settings.LeaveTimeout;
        CoordinatedShutdown
            .Get(Context.System)
            .AddTask(CoordinatedShutdown.PhaseBeforeClusterShutdown, "give the master role back", async () =>
            {
                try
                {
                    await self.Ask<Done>(new Leave(), timeout).ConfigureAwait(false);
                }
                catch (AskTimeoutException)
                {
                    // The lease will expire anyway.
                }
                return Akka.Done.Instance;
            });
    }

    private void CompleteLeaveRequests()
    {
        if (_state.Phase != MasterPhase.Standby || _isReleasing)
            return;
        _leaveRequesters.ForEach(asker => asker.Tell(new Done()));
        _leaveRequesters.Clear();
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void OnTick()
    {
        Handle(new MasterInput.Tick());
        if (_isPolling)
            return;
        _isPolling = true;
        _dependencies.Member.Tell(new RaftNodeProtocol.DescribeMember());
        _reader.TakeAsync(_dependencies.Settings.Lease).PipeTo(Self, success: picture => new RoleStateRead(picture));
    }

    private void HandlePollResult(ClusterPicture? picture)
    {
        _isPolling = false;
        if (picture is null)
            return;
        if (_picture is null)
            Write(
                MasterBook.Entry(
                    picture.Values,
                    _dependencies.Self.Place,
                    _dependencies.Date.Now,
                    "boots",
                    _dependencies.Settings.LogLines
                ),
                null
            );
        _picture = picture;
        if (
            picture.Role is { } role
            && Incarnation.Parse(role.Holder) is { } holder
            && FormationRules.IsFormer(holder, _dependencies.Self)
        )
            _dependencies.Group.Client.Do(new ReleaseLease(LeaseName, role.Token), _dependencies.Settings.Lease, _ =>
            { });
        PublishStatus();
        Handle(
            new MasterInput.Looked(
                _standing.Master,
                MasterRules.Prefer(
                    MasterBook.Wishes(picture.Values),
                    _standing.Master,
                    [.. _dependencies.Preferred().Where(Candidates.ContainsKey)]
                ),
                Candidates.Keys.ToImmutableSortedSet()
            )
        );
        CompleteMoves();
    }

    /// <summary>The names of the live members that can become master, by address.</summary>
    private ImmutableSortedDictionary<string, string> Candidates =>
        _picture is null
            ? ImmutableSortedDictionary<string, string>.Empty
            : _picture
                .Roll.Living(_picture.Living)
                .Where(m => m.Has(_dependencies.Role))
                .ToImmutableSortedDictionary(m => m.Node.Place, m => m.Name);

    private void Handle(MasterInput input)
    {
        (_state, var effects) = MasterRules.Next(_state, input, _dependencies.Self.Place, Now, _dependencies.Settings);
        foreach (var effect in effects)
            Perform(effect);
        CompleteLeaveRequests();
    }

    private void Perform(MasterEffect effect)
    {
        var log = Context.GetLogger();
        switch (effect)
        {
            case MasterEffect.Acquire:
                RequestLease(
                    new AcquireRole(
                        LeaseName,
                        _dependencies.Self.ToString(),
                        _dependencies.Settings.Lease,
                        NodeSession.Prefix
                    )
                );
                break;
            case MasterEffect.Renew x:
                RequestLease(new RenewLease(LeaseName, x.Token, _dependencies.Settings.Lease));
                break;
            case MasterEffect.GiveBack x:
                ReleaseRole(x.Token);
                break;
            case MasterEffect.StartServices x:
                _services = Context.Watch(
                    Context.ActorOf(MasterServices.Props(_dependencies.Services, x.Token), $"services-{x.Token}")
                );
                break;
            case MasterEffect.StopServices:
                Context.Stop(_services!);
                break;
            case MasterEffect.Record x:
                log.Info("master: this node {0}", x.Text);
                Write(
                    MasterBook.Entry(
                        Values,
                        _dependencies.Self.Place,
                        _dependencies.Date.Now,
                        x.Text,
                        _dependencies.Settings.LogLines
                    ),
                    null
                );
                break;
            case MasterEffect.Settle:
                _dependencies.Group.Client.Do(
                    new SetConfiguration(
                        _picture!.Version,
                        MasterBook.Settle(_dependencies.Self.Place),
                        new Fence(LeaseName, _state.Token)
                    ),
                    _dependencies.Settings.Lease,
                    _ => { }
                );
                break;
            default:
                throw new InvalidOperationException($"unhandled effect {effect.GetType().Name}");
        }
    }

    private void ReleaseRole(ulong token)
    {
        var self = Self;
        _isReleasing = true;
        _dependencies.Group.Client.Do(new ReleaseLease(LeaseName, token), _dependencies.Settings.Lease, _ =>
            self.Tell(new RoleReleased())
        );
    }

    private void RequestLease(Kv.KvProtocol.IEntry entry)
    {
        var sent = Now;
        _dependencies
            .Group.Client.DoAsync(entry, _dependencies.Settings.Lease)
            .PipeTo(Self, success: answer => answer switch
                {
                    LeaseGranted granted => new MasterInput.Granted(granted.Token, sent),
                    KvClient.Unknown => new MasterInput.Tick(),
                    _ => (MasterInput)new MasterInput.NotGranted(),
                });
    }

    private void MoveTo(Move x)
    {
        var found = Candidates.Where(c => c.Key == x.Node || c.Value == x.Node).Select(c => c.Key).ToList();
        if (found.Count != 1)
        {
            Sender.Tell(
                new NotDone(
                    Errno.Invalid,
                    $"{x.Node} is not one of the nodes that can be master: {string.Join(", ", Candidates.Select(c => $"{c.Value} ({c.Key})"))}"
                )
            );
            return;
        }
        var asker = Sender;
        var place = found[0];
        var self = Self;
        _moves.Add((place, _standing.Master == place, asker, Now + _dependencies.Settings.MoveTimeout));
        _dependencies.Group.Client.Do(
            new SetConfiguration(null, MasterBook.Want(place), null),
            _dependencies.Settings.MoveTimeout,
            _ => self.Tell(new Tick())
        );
    }

    /// <summary>Replies to the move requests whose target has become master or that have timed out.</summary>
    private void CompleteMoves()
    {
        foreach (var move in _moves.Where(m => m.Place == _standing.Master || m.Until <= Now).ToList())
        {
            _moves.Remove(move);
            move.Asker.Tell(
                move.Place == _standing.Master
                    ? (IReply)new Moved(move.WasThere)
                    : new NotDone(
                        Errno.TimedOut,
                        $"{move.Place} did not become master in time; the request remains in effect"
                    )
            );
        }
    }

    /// <summary>Changes the configuration, and replies to the requester if there is one.</summary>
    private void Write(ImmutableSortedDictionary<string, string?> changes, IActorRef? asker)
    {
        var done = _dependencies.Group.Client.DoAsync(
            new SetConfiguration(null, changes, null),
            _dependencies.Settings.MoveTimeout
        );
        if (asker is not null)
            done.PipeTo(asker, success: answer => answer is ConfigurationSet ? (IReply)new Done() : NoResponse);
    }

    private void PublishStatus()
    {
        var master = _picture?.Role is { } role && Incarnation.Parse(role.Holder) is { } holder ? holder.Place : "";
        // A Raft member that is waiting to be added to the group does not know the leader.
        var leader = _qdbLeader.Length > 0 ? _qdbLeader : _dependencies.Group.Leader;
        var next = new Standing(
            _dependencies.Self.Place,
            master,
            _picture?.Role?.Token ?? 0,
            [.. Candidates.Keys.Where(place => place != master)],
            leader,
            [.. _qdbMembers.Where(m => m != leader)]
        );
        _standing = next;
        foreach (var follower in _subscribers)
            follower.Tell(next);
    }

    private sealed record Tick;

    private sealed record RoleReleased;

    private sealed record RoleStateRead(ClusterPicture? Picture);
}
