using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>What a pass over a filesystem looks at. The names are stored.</summary>
internal enum ScanKind
{
    /// <summary>Whether all that the index has on the filesystem lies there.</summary>
    Names,

    /// <summary>Also whether it is its directory's version: for a disk that may have come back old.</summary>
    Versions,

    /// <summary>All bytes of replicas, and their versions.</summary>
    Replicas,

    /// <summary>The same of stripes.</summary>
    Stripes,
}

/// <param name="After">The last file that it has looked at; null: it has ended.</param>
internal readonly record struct ScanPass(Instant Begun, FileId? After);

/// <summary>Where the passes over one filesystem are, and which are due. Pure.</summary>
internal sealed record ScanPlan(ImmutableSortedDictionary<ScanKind, ScanPass> Passes)
{
    public static readonly ScanPlan None = new(ImmutableSortedDictionary<ScanKind, ScanPass>.Empty);

    /// <summary>The key of a filesystem that has the seconds from the begin of one pass to that of the next.</summary>
    public static string IntervalKey(ScanKind kind) =>
        kind switch
        {
            ScanKind.Replicas => "scaninterval",
            ScanKind.Stripes => "scan_rain_interval",
            _ => "scan_ns_interval",
        };

    /// <summary>Lines that are not understood count as passes that never ran.</summary>
    public static ScanPlan Parse(string text)
    {
        var plan = None;
        foreach (var line in text.Split('\n'))
            if (
                line.Split(' ') is [var name, var begun, var after]
                && Enum.TryParse<ScanKind>(name, out var kind)
                && long.TryParse(begun, CultureInfo.InvariantCulture, out var nanoseconds)
            )
            {
                var isRunning = ulong.TryParse(after, CultureInfo.InvariantCulture, out var file);
                plan = plan.With(kind, new ScanPass(new Instant(nanoseconds), isRunning ? new FileId(file) : null));
            }
        return plan;
    }

    public bool IsRunning(ScanKind kind) => Passes.GetValueOrDefault(kind).After is not null;

    public ScanPlan Begin(ScanKind kind, Instant now) => With(kind, new ScanPass(now, default(FileId)));

    /// <param name="after">Null: the pass has ended.</param>
    public ScanPlan Advance(ScanKind kind, FileId? after) => With(kind, Passes[kind] with { After = after });

    /// <summary>Begins the passes whose time has come, also after the clock was set back.</summary>
    /// <param name="interval">Zero: never.</param>
    public ScanPlan BeginDue(Instant now, Func<ScanKind, TimeSpan> interval) =>
        Enum.GetValues<ScanKind>()
            .Where(kind => kind != ScanKind.Versions && !IsRunning(kind) && interval(kind) > TimeSpan.Zero)
            .Where(kind => (now - Passes.GetValueOrDefault(kind).Begun).Duration() >= interval(kind))
            .Aggregate(this, (plan, kind) => plan.Begin(kind, now));

    public string Write() =>
        string.Concat(
            Passes.Select(pass =>
                FormattableString.Invariant(
                    $"{pass.Key} {pass.Value.Begun.Nanoseconds} {(object?)pass.Value.After?.Value ?? "ended"}\n"
                )
            )
        );

    private ScanPlan With(ScanKind kind, ScanPass pass) => new(Passes.SetItem(kind, pass));
}
