using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Eos.Gateway;
using Eos.Remoting;

namespace Eos.Client;

/// <summary>
/// Forwards messages to a gateway on behalf of their senders. Once a probe returns a node's own address, a cluster
/// client is started to track a live node. After that node's gateway has identified itself, messages go directly to it.
/// Retries go through the cluster client again.
/// </summary>
internal sealed class GatewayLocator : ReceiveActor, IWithStash, IWithTimers
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(300);
    private readonly IReadOnlyList<string> _endpoints;
    private readonly NodeProbe _probe;
    private readonly string _system;
    private IActorRef? _gateway;
    private bool _isIdentifySent;

    /// <param name="places">The remoting <c>host:port</c> of some nodes.</param>
    /// <param name="system">The name of the nodes' actor systems.</param>
    public GatewayLocator(IReadOnlyList<string> places, string system)
    {
        _endpoints = places;
        _system = system;
        _probe = new NodeProbe(Context.System.Settings.Config);
        Receive<Seek>(_ => SeekAsync().PipeTo(Self));
        Receive<Found>(found => found.Names.IsEmpty, _ => Timers.StartSingleTimer("seek", new Seek(), RetryDelay));
        Receive<Found>(found => StartClusterClient(found.Names));
        ReceiveAny(_ => Stash.Stash());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    protected override void PreStart() => Self.Tell(new Seek());

    private void StartClusterClient(ImmutableHashSet<string> names)
    {
        var contacts = names
            .Select(name => ActorPath.Parse($"akka.tcp://{_system}@{name}/system/receptionist"))
            .ToImmutableHashSet();
        var client = Context.ActorOf(
            ClusterClient.Props(ClusterClientSettings.Create(Context.System).WithInitialContacts(contacts)),
            "cluster"
        );
        Become(() =>
        {
            Receive<Outgoing>(
                outgoing => !outgoing.IsRepeated && _gateway is not null,
                outgoing => _gateway.Forward(outgoing.Message)
            );
            Receive<Outgoing>(outgoing =>
            {
                client.Forward(ToGateway(outgoing.Message));
                if (_isIdentifySent && !outgoing.IsRepeated)
                    return;
                _gateway = null;
                _isIdentifySent = true;
                client.Tell(ToGateway(new Identify(null)));
            });
            Receive<ActorIdentity>(identity => _gateway = identity.Subject);
        });
        Stash.UnstashAll();
    }

    private static ClusterClient.Send ToGateway(object message) =>
        new(GatewayProtocol.Path, message, localAffinity: true);

    /// <summary>Probes the endpoints until one responds. Those still pending keep their configured address.</summary>
    private async Task<Found> SeekAsync()
    {
        var names = ImmutableHashSet<string>.Empty;
        var asked = _endpoints.ToDictionary(place => _probe.ProbeAsync(place, CancellationToken.None));
        while (names.IsEmpty && asked.Count > 0)
        {
            var answer = await Task.WhenAny(asked.Keys);
            asked.Remove(answer);
            if ((await answer).Name is { } name)
                names = [name, .. asked.Values];
        }
        return new Found(names);
    }

    private sealed record Seek;

    private sealed record Found(ImmutableHashSet<string> Names);
}
