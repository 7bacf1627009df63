using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;

namespace Eos.Uplinks;

/// <summary>What a node's uplink works with.</summary>
/// <param name="ReportInterval">Between two reports of a filesystem.</param>
/// <param name="FindGateways">Asks the group, when none of the known gateways answers.</param>
/// <param name="Restart">Ends this run of the node.</param>
internal sealed record UplinkParts(
    Incarnation Self,
    UplinkSettings Settings,
    TimeSpan ReportInterval,
    Func<Task<GatewayList>> FindGateways,
    Action Restart,
    IClock Clock
);

/// <summary>The uplink of a node with disks only, as the rest of the node sees it. Thread-safe.</summary>
internal sealed class Uplink
{
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile RosterState? _roster;
    private volatile Links _links = new(null, [], false);

    /// <param name="gateways">Where it begins.</param>
    public Uplink(ActorSystem system, UplinkParts parts, GatewayList gateways)
    {
        Actor = system.ActorOf(Props.Create(() => new UplinkActor(parts, gateways, this)), UplinkProtocol.UplinkName);
        CoordinatedShutdown
            .Get(system)
            .AddTask(CoordinatedShutdown.PhaseClusterLeave, "leave the gateways", () =>
                Actor.Ask<Akka.Done>(new UplinkActor.Leave(), LeaveTimeout)
            );
    }

    /// <summary>Takes reports, messages for directories, and subscriptions to configuration and demands.</summary>
    public IActorRef Actor { get; }

    /// <summary>Ends when a gateway has sent the node's rows.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Format, keys and drains, and of all node infos only this node's. After <see cref="Ready"/>.</summary>
    public RosterState Roster
    {
        get => _roster ?? throw new EosException(Errno.TryAgain, "the node is starting");
        set
        {
            _roster = value;
            _ready.TrySetResult();
        }
    }

    public Links Now
    {
        get => _links;
        set => _links = value;
    }

    /// <param name="Best">The gateway that takes requests; null: none is known.</param>
    /// <param name="Answering">The places of the chosen gateways that answer.</param>
    /// <param name="Holds">A gateway has answered within `eos.uplink.silence`.</param>
    internal sealed record Links(Address? Best, ImmutableArray<string> Answering, bool Holds);
}
