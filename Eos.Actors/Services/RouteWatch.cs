using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Instance;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Probes the route endpoints periodically, a few at a time, and publishes <see cref="EndpointStandings"/> on the
/// node's event stream. A slow endpoint does not delay the others. Path: <c>/user/route-watch</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RouteWatch : ReceiveActor, IWithTimers
{
    public const string Name = "route-watch";

    private readonly IActorRef _instance;
    private readonly RouteSettings _settings;
    private readonly EndpointProbe _probe;
    private readonly Queue<Endpoint> _waiting = new();
    private readonly HashSet<Endpoint> _probing = [];
    private ImmutableHashSet<Endpoint> _routed = [];
    private EndpointStandings _statuses = EndpointStandings.None;

    public RouteWatch(IActorRef instance, RouteSettings settings)
    {
        _instance = instance;
        _settings = settings;
        _probe = new EndpointProbe(settings.ProbeTimeout);
        Receive<InstanceProtocol.Published>(p =>
            UpdateEndpoints([.. p.State.Section(Endpoint.Section).Values.SelectMany(text => Endpoint.Parse(text))])
        );
        Receive<Poll>(_ =>
        {
            PublishStatus(); // A restarted gateway does not have the status yet.
            if (_waiting.Count == 0)
                StartProbes(_routed.Where(e => !_probing.Contains(e)));
        });
        Receive<EndpointProbed>(HandleProbe);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef instance, RouteSettings settings) =>
        Akka.Actor.Props.Create(() => new RouteWatch(instance, settings));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("poll", new Poll(), _settings.PollInterval);
        _instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
    }

    protected override void PostStop() => _probe.Dispose();

    private void UpdateEndpoints(ImmutableHashSet<Endpoint> routed)
    {
        var fresh = routed.Except(_routed);
        if (fresh.IsEmpty && routed.Count == _routed.Count)
            return;
        _routed = routed;
        _statuses = new EndpointStandings(
            _statuses.Known.RemoveRange(_statuses.Known.Keys.Where(e => !routed.Contains(e)))
        );
        PublishStatus();
        StartProbes(fresh.Where(e => !_probing.Contains(e)));
    }

    private void StartProbes(IEnumerable<Endpoint> endpoints)
    {
        foreach (var endpoint in endpoints)
            _waiting.Enqueue(endpoint);
        while (_probing.Count < _settings.MostProbes && _waiting.TryDequeue(out var next))
        {
            if (!_routed.Contains(next) || !_probing.Add(next))
                continue;
            _probe
                .AskAsync(next)
                .PipeTo(
                    Self,
                    ActorRefs.NoSender,
                    standing => new EndpointProbed(next, standing),
                    _ => new EndpointProbed(next, EndpointStanding.Offline)
                );
        }
    }

    private void HandleProbe(EndpointProbed answer)
    {
        _probing.Remove(answer.Endpoint);
        if (_routed.Contains(answer.Endpoint) && _statuses[answer.Endpoint] != answer.Standing)
        {
            _statuses = new EndpointStandings(_statuses.Known.SetItem(answer.Endpoint, answer.Standing));
            PublishStatus();
        }
        StartProbes([]);
    }

    private void PublishStatus() => Context.System.EventStream.Publish(_statuses);

    private sealed record Poll;

    private sealed record EndpointProbed(Endpoint Endpoint, EndpointStanding Standing);
}
