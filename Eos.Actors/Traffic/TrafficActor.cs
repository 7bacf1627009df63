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

    private readonly TrafficParts _parts;
    private readonly TrafficBook _book;
    private readonly LoadMeter _loadMeter;
    private readonly ReportFiles? _files;
    private readonly Dictionary<string, (Instant At, Dictionary<Flow, int> Transfers)> _others = [];
    private readonly Lazy<UdpClient> _udp = new(() => new UdpClient());
    private IoConfiguration _configuration = IoConfiguration.Of(InstanceState.Empty);
    private ImmutableDictionary<TrafficKey, ShapingPolicy> _policies = [];
    private ShapingPlan _plan = ShapingPlan.None;
    private Dictionary<Flow, FlowLoad> _loads = [];
    private bool _isUnsaved;
    private string _trouble = "";

    public TrafficActor(TrafficParts parts)
    {
        _parts = parts;
        _book = new TrafficBook(parts.Meter);
        _loadMeter = new LoadMeter(parts.Meter.History);
        _files = parts.Settings.Folder.Length > 0 ? new ReportFiles(parts.Settings) : null;
        Receive<InstanceProtocol.Published>(p => Configure(IoConfiguration.Of(p.State)));
        Receive<Tick>(_ => Turn());
        Receive<Save>(_ => SaveTotals());
        var deletion = DeletionGate.Of(Context.System);
        Receive<Prune>(_ => WithFiles(files => files.Prune(deletion.ExpiryTime(Now))));
        Receive<Demand>(demand => demand.Node != parts.Node, Hear);
        Receive<Demand>(_ => { });
        Receive<SubscribeAck>(_ => { });
        Receive<Ask>(ask => Sender.Tell(new Answer(parts.Node, TrafficBook.Fit(RowsFor(ask)))));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Instant Now => _parts.Clock.Now;

    protected override void PreStart()
    {
        WithFiles(files => files.ReadTotals(_book.Ledger));
        _parts.Instance.Tell(new InstanceProtocol.Subscribe());
        _parts.Mediator.Tell(new Subscribe(Name, Self));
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
        _policies = configuration.InForce;
        ApplyShaping();
    }

    private void Turn()
    {
        Sample();
        _loads = _book.TakeLoads(_plan, Step);
        ApplyShaping();
        ImmutableArray<Row> demand =
        [
            .. _loads
                .Where(load => _policies.ContainsKey(load.Key.Key))
                .Select(load => new Row(KeysOf(load.Key), [(ulong)load.Value.Transfers])),
        ];
        if (!demand.IsEmpty)
            _parts.Mediator.Tell(new Publish(Name, new Demand(_parts.Node, demand)));
    }

    private void Hear(Demand demand) =>
        _others[demand.Node] = (
            Now,
            demand.Rows.ToDictionary(
                row => new Flow(new TrafficKey(row.Keys[0], row.Keys[1]), row.Keys[2] == DirectionName(isWrite: true)),
                row => (int)row.Values[0]
            )
        );

    private void ApplyShaping()
    {
        foreach (var silent in _others.Where(other => Now - other.Value.At > DemandLife).ToList())
            _others.Remove(silent.Key);
        _plan = ShapingRules.Plan(_policies, _loads, Elsewhere, _plan, _configuration.Yielding);
        _parts.Meter.Shaper.Follow(_plan);

        int Elsewhere(Flow flow) => _others.Values.Sum(other => other.Transfers.GetValueOrDefault(flow));
    }

    private void Sample()
    {
        var reports = _book.Sample(_configuration, Now);
        var deletions = _parts.Meter.TakeDeleted().ToList();
        if (reports.Count + deletions.Count == 0)
            return;
        _isUnsaved = true;
        if (_configuration.IsOn(IoConfiguration.Statistics))
            deletions.ForEach(deletion => _book.Count(deletion, Now));
        var lines = new Lazy<List<string>>(() => [.. reports.Select(report => report.Line(_parts.Node))]);
        if (_configuration.IsOn(IoConfiguration.Reports))
            WithFiles(files =>
                files.AppendToDay([.. lines.Value, .. deletions.Select(d => IoReport.LineOf(d, _parts.Node))], Now)
            );
        if (_configuration.IsOn(IoConfiguration.ByPath))
            foreach (var ofPath in reports.Zip(lines.Value).GroupBy(pair => pair.First.Facts.Path, pair => pair.Second))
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
                return _book.RowsFor(ask, Now);
        }
    }

    private static ImmutableArray<string> KeysOf(Flow flow) =>
        [flow.Key.Kind, flow.Key.Name, DirectionName(flow.IsWrite)];

    private void SaveTotals()
    {
        if (_isUnsaved)
            WithFiles(files => files.WriteTotals(_book.Ledger));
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
            if (_trouble != failure.Message)
                Context.GetLogger().Warning("can't write transfer reports, so they are lost: {0}", _trouble = failure.Message);
        }
    }

    private sealed record Tick;

    private sealed record Save;

    private sealed record Prune;
}
