using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Keeps the <see cref="DeletionGate"/> of a gateway up to date, and records this node's clock for the other nodes.
/// </summary>
internal sealed class DeletionWatch : ReceiveActor, IWithTimers
{
    public const string Name = "eos-deletion-watch";

    private readonly ServiceParts _node;
    private readonly ServiceSettings _settings;
    private readonly TimeSpan _offlineAfter;
    private readonly Instant _learningEnds;
    private readonly string _name;
    private readonly string _key;
    private ViewState _view = ViewState.Empty;
    private InstanceProtocol.Rows? _rows;
    private bool _isRequestPending;
    private bool _wasPaused;

    public DeletionWatch(ServiceParts node)
    {
        _node = node;
        _settings = ServiceSettings.From(node.Section("eos.services"));
        _offlineAfter = node.Section("eos.views").Duration("offline-after");
        _learningEnds = BootClock.Instance.Now + node.Section("eos.gateway").Duration("learning");
        var host = node.Place[..node.Place.LastIndexOf(':')];
        _name = node.Name.Length > 0 ? node.Name : host;
        _key = DeletionRows.ClockKey(host, node.Name);

        Receive<ViewProtocol.Published>(published => _view = published.View);
        Receive<InstanceProtocol.Published>(_ => ReadRows()); // Pick up a lifted pause without polling.
        Receive<Poll>(_ => ReadRows());
        Receive<Status.Failure>(_ => _isRequestPending = false);
        Receive<InstanceProtocol.IReply>(reply =>
        {
            _isRequestPending = false;
            _rows = reply as InstanceProtocol.Rows ?? _rows;
            if (reply is InstanceProtocol.Rows rows && CountRestores() is { } restores)
                Update(rows.Values, restores);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ServiceParts node) => Akka.Actor.Props.Create(() => new DeletionWatch(node));

    /// <summary>Returns an online node whose clock differs from this node's, or "" if there is none.</summary>
    internal static string FindDifferentClock(ViewState view, Instant now, TimeSpan offlineAfter, TimeSpan maxError) =>
        ClockWatch
            .ClockSources(view)
            .FirstOrDefault(fs => !fs.IsLost && now - fs.At <= offlineAfter && fs.ClockOffset.Duration() > maxError)
            ?.Report.Identity.Node
        ?? "";

    protected override void PreStart()
    {
        _node.Views.Tell(new ViewProtocol.Subscribe());
        _node.Instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        Timers.StartPeriodicTimer(nameof(Poll), new Poll(), TimeSpan.Zero, _settings.Tick);
    }

    /// <summary>Requests the rows, one request at a time, so no response predates this node's last write.</summary>
    private void ReadRows()
    {
        if (_isRequestPending)
            return;
        _isRequestPending = true;
        _node.Instance.Tell(new InstanceProtocol.ReadRows(DeletionRows.Prefix) { Known = _rows });
    }

    /// <summary>
    /// Counts the restores. Each one advances the log, and so all tokens, by a fixed gap in any backup format.
    /// </summary>
    /// <returns>The count, or null if the node has no session yet.</returns>
    private ulong? CountRestores()
    {
        if (_node.Rows is null)
            return 0;
        var session = KvGroup.Get(_node.System).Session.Begun;
        return session.IsCompletedSuccessfully ? session.GetAwaiter().GetResult().Token / GroupRestore.Gap : null;
    }

    private void Update(ImmutableSortedDictionary<string, string> rows, ulong restores)
    {
        var clocks = DeletionRows.Clocks(rows);
        var own = CheckOwnClock(clocks);
        if (own != clocks.GetValueOrDefault(_key))
        {
            rows = rows.SetItem(_key, DeletionRows.Encode(own));
            _isRequestPending = true;
            _node.Instance.Tell(new InstanceProtocol.WriteRows(_key, rows[_key]));
        }

        var running = _node.Nodes().Select(node => $"{node.Host}:{node.Port}").Append(_node.Place).ToHashSet();
        var pause = DeletionRows.PauseOf(rows, restores, running);
        Log(!pause.Allows(DeletionKind.Expiry));
        var awaitsOthers =
            running.Count > 1
            && BootClock.Instance.Now < _learningEnds
            && !ClockWatch.ClockSources(_view).Any(fs => fs is { IsHere: false, At: not null });
        DeletionGate
            .Of(_node.System)
            .Set(pause with { AwaitsOtherClocks = awaitsOthers }, own, _settings.Clocks.MaxError);
    }

    private ClockRecord CheckOwnClock(Dictionary<string, ClockRecord> clocks)
    {
        var now = _node.Clock.Now;
        var lastUptime = clocks.Values.Select(clock => clock.Time).DefaultIfEmpty().Max();
        var other = FindDifferentClock(_view, now, _offlineAfter, _settings.Clocks.MaxError);
        var next = ClockRules.Next(
            _name,
            clocks.GetValueOrDefault(_key),
            ClockReading.At(now),
            lastUptime,
            _settings.Clocks
        );
        return next with { DiffersFrom = other, Address = other.Length > 0 ? _node.Place : "" };
    }

    private void Log(bool isPaused)
    {
        if (isPaused && !_wasPaused)
            Context.GetLogger().Warning("{0}", DeletionPause.Refusal.Text);
        else if (_wasPaused && !isPaused)
            Context.GetLogger().Info("automatic deletion has resumed");
        _wasPaused = isPaused;
    }

    private sealed record Poll;
}
