using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using Eos.Views;

namespace Eos.Services;

/// <summary>Lists the nodes whose clocks differ from this node's. May be read on any thread.</summary>
public sealed class WrongClocks
{
    private IReadOnlyList<KeyValuePair<string, string>> _now = [];

    /// <summary>The current problems, as pairs of <c>clock of NODE</c> and a description.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Now
    {
        get => Volatile.Read(ref _now);
        internal set => Volatile.Write(ref _now, value);
    }
}

/// <summary>
/// The actor <c>/user/clock-watch</c>, which compares this node's clock with the clocks in all filesystem reports. A
/// wrong clock is logged once, and stays in <see cref="WrongClocks"/> until it is corrected.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClockWatch : ReceiveActor, IWithTimers
{
    public const string Name = "clock-watch";

    /// <summary>A starting node handles reports late, so their senders' clocks briefly seem to be behind.</summary>
    private const int ComparisonsToConfirm = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private readonly IActorRef _views;
    private readonly Dictionary<string, int> _streaks = [];
    private ViewState _view = ViewState.Empty;

    public ClockWatch(IActorRef views, WrongClocks clocks, IClock clock, TimeSpan offlineAfter)
    {
        _views = views;
        Receive<ViewProtocol.Published>(p => _view = p.View);
        Receive<Compare>(_ =>
        {
            var wrong = Confirm(Differences(_view, clock.Now, offlineAfter), _streaks);
            foreach (var (name, problem) in wrong.ExceptBy(clocks.Now.Select(known => known.Key), now => now.Key))
                Context.GetLogger().Warning("{0}: {1}", name, problem);
            clocks.Now = wrong;
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef views, WrongClocks clocks, IClock clock, TimeSpan offlineAfter) =>
        Akka.Actor.Props.Create(() => new ClockWatch(views, clocks, clock, offlineAfter));

    protected override void PreStart()
    {
        _views.Tell(new ViewProtocol.Subscribe());
        Timers.StartPeriodicTimer("compare", new Compare(), Interval);
    }

    internal static ImmutableArray<KeyValuePair<string, string>> Differences(
        ViewState view,
        Instant now,
        TimeSpan offlineAfter
    ) =>
        [
            .. ViewRules
                .Nodes(view, ClockSources(view), now, offlineAfter)
                .Where(node => node.ClockProblem is not null)
                .Select(node => KeyValuePair.Create($"clock of {node.Name}", node.ClockProblem!)),
        ];

    /// <summary>Counts how often in a row each clock has differed, and returns the differences that last.</summary>
    internal static ImmutableArray<KeyValuePair<string, string>> Confirm(
        ImmutableArray<KeyValuePair<string, string>> differences,
        Dictionary<string, int> streaks
    )
    {
        foreach (var name in streaks.Keys.Except(differences.Select(one => one.Key)).ToList())
            streaks.Remove(name);
        foreach (var (name, _) in differences)
            streaks[name] = streaks.GetValueOrDefault(name) + 1;
        return differences.RemoveAll(one => streaks[one.Key] < ComparisonsToConfirm);
    }

    /// <summary>Returns the filesystems to check: one per node heartbeat, since its reports share a clock.</summary>
    internal static IEnumerable<ViewState.Heard> ClockSources(ViewState view) =>
        view
            .NeedingAttention.Concat(
                view.Index.ByLiveness.Values.Select(filesystems => view.Filesystems[filesystems.Min])
            )
            .OrderBy(fs => fs.Report.Identity.Id);

    private sealed record Compare;
}
