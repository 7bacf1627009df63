using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using Eos.Views;

namespace Eos.Services;

/// <summary>Nodes whose clocks are not this one's, and how they differ, in words. Read on any thread.</summary>
public sealed class WrongClocks
{
    private IReadOnlyList<KeyValuePair<string, string>> _now = [];

    /// <summary>`clock of NODE`, and what is wrong with it.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Now
    {
        get => Volatile.Read(ref _now);
        internal set => Volatile.Write(ref _now, value);
    }
}

/// <summary>
/// Compares the clocks of all nodes with this one's, as their filesystems report them. A clock that goes wrong is told
/// once in the log, and stays in <see cref="WrongClocks"/> until it is right. Path: `/user/clock-watch`.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClockWatch : ReceiveActor, IWithTimers
{
    public const string Name = "clock-watch";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private readonly IActorRef _views;
    private ViewState _view = ViewState.Empty;

    public ClockWatch(IActorRef views, WrongClocks clocks, IClock clock, TimeSpan offlineAfter)
    {
        _views = views;
        Receive<ViewProtocol.Published>(p => _view = p.View);
        Receive<Compare>(_ =>
        {
            var wrong = Differences(_view, clock.Now, offlineAfter);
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
                .Nodes(view, WitnessesOf(view), now, offlineAfter)
                .Where(node => node.ClockProblem is not null)
                .Select(node => KeyValuePair.Create($"clock of {node.Name}", node.ClockProblem!)),
        ];

    /// <summary>The filesystems of one pulse all say the same of their clock.</summary>
    internal static IEnumerable<ViewState.Heard> WitnessesOf(ViewState view) =>
        view
            .Unusual.Concat(view.Index.ByPulse.Values.Select(filesystems => view.Filesystems[filesystems.Min]))
            .OrderBy(fs => fs.Report.Identity.Id);

    private sealed record Compare;
}
