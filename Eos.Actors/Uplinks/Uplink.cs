using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;

namespace Eos.Uplinks;

/// <summary>The dependencies of a node's uplink.</summary>
/// <param name="ReportInterval">The time between two reports of a filesystem.</param>
/// <param name="FindGateways">Queries the metadata store when no known gateway responds.</param>
/// <param name="Restart">Ends the current incarnation of the node.</param>
internal sealed record UplinkDependencies(
    Incarnation Self,
    UplinkSettings Settings,
    TimeSpan ReportInterval,
    Func<Task<GatewayList>> FindGateways,
    Action Restart,
    IClock Clock
);

/// <summary>Exposes the uplink of a disk-only node to the rest of the node. Thread-safe.</summary>
internal sealed class Uplink
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly UplinkDependencies _dependencies;
    private long _respondedAt;
    private volatile RosterState? _roster;
    private volatile Links _links = new(null, [], false);

    /// <param name="gateways">The initial list of gateways.</param>
    public Uplink(ActorSystem system, UplinkDependencies parts, GatewayList gateways)
    {
        _dependencies = parts;
        Actor = system.ActorOf(Props.Create(() => new UplinkActor(parts, gateways, this)), UplinkProtocol.UplinkName);
        CoordinatedShutdown
            .Get(system)
            .AddTask(CoordinatedShutdown.PhaseClusterLeave, "leave the gateways", () =>
                Actor.Ask<Akka.Done>(new UplinkActor.Leave(), LeaveTimeout)
            );
    }

    /// <summary>The actor for reports, messages to directories, and configuration and demand subscriptions.</summary>
    public IActorRef Actor { get; }

    /// <summary>A task that completes when a gateway has sent the node's configuration rows.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The format, keys, drains and this node's info. Available after <see cref="Ready"/>.</summary>
    public RosterState Roster
    {
        get => _roster ?? throw new EosException(Errno.TryAgain, "the node is starting");
        set
        {
            _roster = value;
            _ready.TrySetResult();
        }
    }

    public Links CurrentLinks
    {
        get => _links;
        set => _links = value;
    }

    /// <summary>Like <see cref="Links.IsConnected"/>, but also false just after the process was frozen.</summary>
    public bool HasRecentResponse =>
        _dependencies.Clock.Now - new Instant(Volatile.Read(ref _respondedAt))
        < _dependencies.Settings.Interval * (_dependencies.Settings.SilenceIntervals + 1);

    public void RecordResponse() => Volatile.Write(ref _respondedAt, _dependencies.Clock.Now.Nanoseconds);

    /// <param name="Best">The gateway that receives requests, or null if none is known.</param>
    /// <param name="Answering">The addresses of the selected gateways that respond.</param>
    /// <param name="IsConnected">Whether a gateway has responded within <c>eos.uplink.silence</c>.</param>
    internal sealed record Links(Address? Best, ImmutableArray<string> Answering, bool IsConnected);
}
