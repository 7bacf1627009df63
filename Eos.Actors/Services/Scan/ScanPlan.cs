using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>The kind of check that a scan pass makes. The member names are persisted.</summary>
internal enum ScanKind
{
    /// <summary>Checks that every file indexed for the filesystem exists on the disk.</summary>
    Names,

    /// <summary>Also compares each file's version with the namespace, for a disk that may be outdated.</summary>
    Versions,

    /// <summary>Verifies the contents and versions of replicas.</summary>
    Replicas,

    /// <summary>Verifies the contents and versions of stripes.</summary>
    Stripes,
}

/// <param name="After">The last file scanned, or null if the pass has ended.</param>
internal readonly record struct ScanPass(Instant Begun, FileId? After);

/// <summary>The immutable progress and schedule of one filesystem's scan passes.</summary>
internal sealed record ScanPlan(ImmutableSortedDictionary<ScanKind, ScanPass> Passes)
{
    public static readonly ScanPlan None = new(ImmutableSortedDictionary<ScanKind, ScanPass>.Empty);

    /// <summary>Returns the filesystem setting that holds the seconds between the starts of two passes.</summary>
    public static string IntervalKey(ScanKind kind) =>
        kind switch
        {
            ScanKind.Replicas => "scaninterval",
            ScanKind.Stripes => "scan_rain_interval",
            _ => "scan_ns_interval",
        };

    /// <summary>Parses a stored plan. Malformed lines count as passes that never ran.</summary>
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

    /// <param name="after">The last file scanned, or null to end the pass.</param>
    public ScanPlan Advance(ScanKind kind, FileId? after) => With(kind, Passes[kind] with { After = after });

    /// <summary>Starts the passes that are due, even if the clock was set back.</summary>
    /// <param name="interval">Zero disables a pass.</param>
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
