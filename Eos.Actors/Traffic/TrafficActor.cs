using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Traffic;

/// <summary>
/// Samples the node's transfers every second, writes their reports, and applies the node's share of the rate limits.
/// Path: <c>/user/traffic</c>.
/// </summary>
internal sealed class TrafficActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PruneInterval = TimeSpan.FromHours(6);

    private readonly TrafficDependencies _dependencies;
    private readonly TrafficStatistics _statistics;
    private readonly LoadMeter _loadMeter;
    private readonly ReportFiles? _files;
    private readonly Dictionary<string, (Instant At, Dictionary<Flow, int> Transfers)> _remoteDemand = [];
    private readonly Lazy<UdpClient> _udp = new(() => new UdpClient());
    private IoConfiguration _configuration = IoConfiguration.Of(InstanceState.Empty);
    private ImmutableDictionary<TrafficKey, ShapingPolicy> _policies = [];
    private ShapingPlan _plan = ShapingPlan.None;
    private Dictionary<Flow, FlowLoad> _loads = [];
    private bool _isUnsaved;
    private string _lastError = "";

    public TrafficActor(TrafficDependencies parts)
    {
        _dependencies = parts;
        _statistics = new TrafficStatistics(parts.Meter);
        _loadMeter = new LoadMeter(parts.Meter.History);
        _files = parts.Settings.Folder.Length > 0 ? new ReportFiles(parts.Settings) : null;
        Receive<InstanceProtocol.Published>(p => Configure(IoConfiguration.Of(p.State)));
        Receive<Tick>(_ => HandleTick());
        Receive<Save>(_ => SaveTotals());
        var deletion = DeletionGate.Of(Context.System);
        Receive<Prune>(_ => WithFiles(files => files.Prune(deletion.ExpiryTime(Now))));
        Receive<Demand>(demand => demand.Node != parts.Node, HandleDemand);
        Receive<Demand>(_ => { });
        Receive<SubscribeAck>(_ => { });
        Receive<Ask>(ask => Sender.Tell(new Answer(parts.Node, TrafficStatistics.Fit(RowsFor(ask)))));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Instant Now => _dependencies.Clock.Now;

    protected override void PreStart()
    {
        WithFiles(files => files.ReadTotals(_statistics.Ledger));
        _dependencies.Instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        _dependencies.Mediator.Tell(new Subscribe(Name, Self));
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Step);
        Timers.StartPeriodicTimer(nameof(Save), new Save(), SaveInterval);
        Timers.StartPeriodicTimer(nameof(Prune), new Prune(), SaveInterval, PruneInterval);
    }

    protected override void PostStop()
    {
        Sample();
        SaveTotals();
        _loadMeter.Dispose();
        if (_udp.IsValueCreated)
            _udp.Value.Dispose();
    }

    private void Configure(IoConfiguration configuration)
    {
        Sample(); // Count earlier activity under the old settings.
        _configuration = configuration;
        _policies = configuration.EffectivePolicies;
        ApplyShaping();
    }

    private void HandleTick()
    {
        Sample();
        _loads = _statistics.TakeLoads(_plan, Step);
        ApplyShaping();
        ImmutableArray<Row> demand =
        [
            .. _loads
                .Where(load => _policies.ContainsKey(load.Key.Key))
                .Select(load => new Row(KeysOf(load.Key), [(ulong)load.Value.Transfers])),
        ];
        if (!demand.IsEmpty)
            _dependencies.Mediator.Tell(new Publish(Name, new Demand(_dependencies.Node, demand)));
    }

    private void HandleDemand(Demand demand) =>
        _remoteDemand[demand.Node] = (
            Now,
            demand.Rows.ToDictionary(
                row => new Flow(new TrafficKey(row.Keys[0], row.Keys[1]), row.Keys[2] == DirectionName(isWrite: true)),
                row => (int)row.Values[0]
            )
        );

    private void ApplyShaping()
    {
        foreach (var silent in _remoteDemand.Where(other => Now - other.Value.At > DemandLifetime).ToList())
            _remoteDemand.Remove(silent.Key);
        _plan = ShapingRules.Plan(_policies, _loads, Elsewhere, _plan, _configuration.Thresholds);
        _dependencies.Meter.Shaper.ApplyPlan(_plan);

        int Elsewhere(Flow flow) => _remoteDemand.Values.Sum(other => other.Transfers.GetValueOrDefault(flow));
    }

    private void Sample()
    {
        var reports = _statistics.Sample(_configuration, Now);
        var deletions = _dependencies.Meter.TakeDeleted().ToList();
        if (reports.Count + deletions.Count == 0)
            return;
        _isUnsaved = true;
        if (_configuration.IsOn(IoConfiguration.Statistics))
            deletions.ForEach(deletion => _statistics.Count(deletion, Now));
        var lines = new Lazy<List<string>>(() => [.. reports.Select(report => report.Line(_dependencies.Node))]);
        if (_configuration.IsOn(IoConfiguration.Reports))
            WithFiles(files =>
                files.AppendToDay(
                    [.. lines.Value, .. deletions.Select(d => IoReport.LineOf(d, _dependencies.Node))],
                    Now
                )
            );
        if (_configuration.IsOn(IoConfiguration.ByPath))
            foreach (
                var ofPath in reports.Zip(lines.Value).GroupBy(pair => pair.First.Context.Path, pair => pair.Second)
            )
                WithFiles(files => files.AppendToPath(ofPath.Key, [.. ofPath]));
        foreach (var target in _configuration.Targets)
            Attempt(() => lines.Value.ForEach(line => Send(line, target)));
    }

    private void Send(string line, string target)
    {
        if (IPEndPoint.TryParse(target, out var address))
            _udp.Value.Send(Encoding.UTF8.GetBytes(line), address);
    }

    private IEnumerable<Row> RowsFor(Ask ask)
    {
        Sample();
        switch (ask.Subject)
        {
            case Subject.Reports:
                string[] lines = [];
                WithFiles(files => lines = files.ReadOfPath(ask.Text));
                return lines.Reverse().Select(line => new Row([line], []));
            case Subject.Pressure:
                return _plan.Reserved.Select(flow => new Row(
                    KeysOf(flow),
                    [
                        (ulong)_loads.GetValueOrDefault(flow).Rate,
                        (ulong)(100 * _loads.GetValueOrDefault(flow).Pressure),
                        (ulong)_plan.Rates.GetValueOrDefault(Flow.Unreserved(flow.IsWrite)),
                    ]
                ));
            default:
                return _statistics.RowsFor(ask, Now);
        }
    }

    private static ImmutableArray<string> KeysOf(Flow flow) =>
        [flow.Key.Kind, flow.Key.Name, DirectionName(flow.IsWrite)];

    private void SaveTotals()
    {
        if (_isUnsaved)
            WithFiles(files => files.WriteTotals(_statistics.Ledger));
        _isUnsaved = false;
    }

    private void WithFiles(Action<ReportFiles> use)
    {
        if (_files is { } files)
            Attempt(() => use(files));
    }

    /// <summary>Writes reports without letting a failure affect transfers. A repeated error is logged once.</summary>
    private void Attempt(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or SocketException)
        {
            if (_lastError != failure.Message)
                Context
                    .GetLogger()
                    .Warning("can't write transfer reports, so they are lost: {0}", _lastError = failure.Message);
        }
    }

    private sealed record Tick;

    private sealed record Save;

    private sealed record Prune;
}
