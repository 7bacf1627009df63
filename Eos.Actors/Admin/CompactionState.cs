using System.ComponentModel;
using System.Globalization;

namespace Eos.Admin;

/// <summary>One node's view of the instance's compaction. Times use the node's own clock.</summary>
/// <param name="Due">The next start time, or null if none is scheduled.</param>
/// <param name="Interval">The time between runs, or zero for one run.</param>
/// <param name="Ratio">The size before the last run divided by the size after it.</param>
/// <param name="Trouble">The error of the last run, or empty.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CompactionState(
    bool IsMaster,
    bool IsRunning,
    bool HasRun,
    TimeSpan? Due,
    TimeSpan Interval,
    double Ratio,
    string Trouble
)
{
    public static readonly CompactionState Start = new(false, false, false, null, TimeSpan.Zero, 1, "");

    /// <summary>The phase, as EOS names it. Only the master may write, so other nodes report <c>blocked</c>.</summary>
    public string Phase =>
        IsRunning ? "compacting"
        : !IsMaster ? "blocked"
        : Due is null ? "off"
        : HasRun ? "wait"
        : "starting";

    /// <summary>Formats the state, such as <c>status=wait waitstart=12 interval=60 ratio=3.4:1</c>.</summary>
    public string Text(TimeSpan now)
    {
        var wait = IsMaster && Due is { } due && due > now ? (long)Math.Ceiling((due - now).TotalSeconds) : 0;
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"status={Phase} waitstart={wait} interval={(long)Interval.TotalSeconds} ratio={Ratio:0.0}:1"
        );
        return Trouble.Length > 0 ? $"{text} failed=\"{Trouble}\"" : text;
    }
}
