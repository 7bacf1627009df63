using Akka.Actor;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Roster;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Relays a remote site's namespace requests to a gateway at the home site, and the replies back. A request then
/// crosses the WAN once, however many directories it involves. Clients retry lost requests.
/// </summary>
internal sealed class HomeRelay : ReceiveActor, IWithTimers
{
    public const string Name = "home-relay";

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<OpId, (IActorRef Client, ActorSelection Gateway, Instant SeenAt)> _running = [];
    private readonly Dictionary<string, ActorSelection> _gateways = [];

    public HomeRelay(GatewayParts parts)
    {
        var maxRunning = parts.Settings.MaxRequests + parts.Settings.MaxWaiting;
        Receive<IRequest>(request =>
        {
            var op = request.Head.Op;
            if (
                FindGateway(parts.Roster) is not { } place
                || (_running.Count >= maxRunning && !_running.ContainsKey(op))
            )
                return;
            if (request is OpenWrite { Source: var source } upload && UploadPlan.IsBulk(source.Bytes))
            {
                source = source with { Bytes = default }; // A relayed upload is redirected in any case.
                request = upload with { Source = source };
            }
            _running[op] = (Sender, GatewayAt(place), parts.SteadyClock.Now);
            _running[op].Gateway.Tell(request, Self);
        });
        Receive<Acknowledge>(acknowledge =>
            _running.GetValueOrDefault(acknowledge.Op).Gateway?.Tell(acknowledge, Self)
        );
        Receive<Abandon>(abandon =>
        {
            if (_running.Remove(abandon.Op, out var ended))
                ended.Gateway.Tell(abandon, Self);
        });
        Receive<IReply>(reply =>
        {
            if (!_running.Remove(reply.Op, out var running))
                return;
            running.Client.Tell(reply, Context.Parent);
            if (reply is not IFinal)
                _running[reply.Op] = running with { SeenAt = parts.SteadyClock.Now };
        });
        Receive<Sweep>(_ =>
        {
            foreach (var (op, _) in _running.Where(one => parts.SteadyClock.Now - one.Value.SeenAt > IdleTimeout))
                _running.Remove(op);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(GatewayParts parts) => Akka.Actor.Props.Create(() => new HomeRelay(parts));

    /// <summary>Checks whether to relay a request. Mount leases and node commands are handled locally.</summary>
    public static bool ShouldRelay(IRequest request, IActorRef client, NodeRoster? roster) =>
        request
            is not (
                IInstanceRequest
                or IMasterRequest
                or Administer
                or LeaseProtocol.Renew
                or LeaseProtocol.AwaitRecall
            )
        && FindGateway(roster) is not null
        && client.Path.Name != Name;

    /// <summary>Returns the geotag of the node that relayed a request, or null if a client sent it.</summary>
    public static string? GeotagOf(IActorRef client, NodeRoster? roster) =>
        client.Path is { Name: Name, Address: var node }
            ? roster?.Last.NodeInfos.FirstOrDefault(info => info.Address == $"{node.Host}:{node.Port}")?.Geotag
            : null;

    protected override void PreStart() => Timers.StartPeriodicTimer("sweep", new Sweep(), IdleTimeout);

    /// <summary>Picks a fixed home gateway per node, so its path cache sees that node's changes.</summary>
    private static string? FindGateway(NodeRoster? roster)
    {
        if (roster is not { Self.Geotag.Length: > 0 })
            return null;
        var sites = Sites.Of(roster.Last);
        return sites.HomeGateways is [_, ..] home && roster.Self.Site != sites.Home
            ? home[roster.Self.Address.Sum(letter => letter) % home.Length]
            : null;
    }

    private ActorSelection GatewayAt(string place) =>
        _gateways.GetValueOrDefault(place)
        ?? (
            _gateways[place] = Context.ActorSelection($"akka.tcp://{Context.System.Name}@{place}{GatewayProtocol.Path}")
        );

    private sealed record Sweep;
}
