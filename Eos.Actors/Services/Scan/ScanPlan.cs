using System.Collections.Immutable;
using System.Globalization;
using Eos.Fst;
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
internal readonly record struct ScanPass(Instant Begun, FileId? After)
{
    /// <summary>The number of files that the pass has covered.</summary>
    public ulong Files { get; init; }

    /// <summary>When the last complete pass of this kind ended, or null if that is not known.</summary>
    public Instant? LastEnded { get; init; }
}

/// <summary>The immutable progress and schedule of one filesystem's scan passes.</summary>
internal sealed record ScanPlan(ImmutableSortedDictionary<ScanKind, ScanPass> Passes)
{
    public static readonly ScanPlan None = new(ImmutableSortedDictionary<ScanKind, ScanPass>.Empty);

    /// <summary>The progress of the passes that read data. Replicas and stripes each have their own.</summary>
    /// <param name="isEnabled">Whether passes of a kind are scheduled.</param>
    public ScanProgress ProgressOf(Func<ScanKind, bool> isEnabled)
    {
        var passes = Passes
            .Where(pass => pass.Key >= ScanKind.Replicas && isEnabled(pass.Key))
            .Select(pass => pass.Value)
            .ToList();
        var ends = passes.ConvertAll(pass => pass.After is null ? pass.LastEnded ?? pass.Begun : pass.LastEnded);
        return new ScanProgress(
            passes.Where(pass => pass.After is not null).Min(pass => (ulong?)pass.Files),
            ends.Contains(null) ? null : ends.MinBy(end => end!.Value.Nanoseconds)
        );
    }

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
            else
                plan = plan.WithProgress(line);
        return plan;
    }

    public bool IsRunning(ScanKind kind) => Passes.GetValueOrDefault(kind).After is not null;

    public ScanPlan Begin(ScanKind kind, Instant now) =>
        With(kind, new ScanPass(now, default(FileId)) { LastEnded = Passes.GetValueOrDefault(kind).LastEnded });

    public ScanPlan Count(ScanKind kind, int files) =>
        With(kind, Passes[kind] with { Files = Passes[kind].Files + (ulong)files });

    public ScanPlan End(ScanKind kind, Instant now) => With(kind, Passes[kind] with { After = null, LastEnded = now });

    /// <param name="after">The last file scanned, or null to end the pass.</param>
    public ScanPlan Advance(ScanKind kind, FileId? after) => With(kind, Passes[kind] with { After = after });

    /// <summary>Starts the passes that are due, even if the clock was set back.</summary>
    /// <param name="interval">Zero disables a pass.</param>
    public ScanPlan BeginDue(Instant now, Func<ScanKind, TimeSpan> interval) =>
        Enum.GetValues<ScanKind>()
            .Where(kind => kind != ScanKind.Versions && !IsRunning(kind) && interval(kind) > TimeSpan.Zero)
            .Where(kind => (now - Passes.GetValueOrDefault(kind).Begun).Duration() >= interval(kind))
            .Aggregate(this, (plan, kind) => plan.Begin(kind, now));

    public string Write()
    {
        var positions = Passes.Select(pass =>
            FormattableString.Invariant(
                $"{pass.Key} {pass.Value.Begun.Nanoseconds} {(object?)pass.Value.After?.Value ?? "ended"}\n"
            )
        );
        var progress = Passes.Select(pass =>
            FormattableString.Invariant(
                $"progress {pass.Key} {pass.Value.Files} {pass.Value.LastEnded?.Nanoseconds ?? 0}\n"
            )
        );
        return string.Concat(positions.Concat(progress));
    }

    private ScanPlan WithProgress(string line) =>
        line.Split(' ') is ["progress", var name, var count, var end]
        && Enum.TryParse<ScanKind>(name, out var kind)
        && Passes.TryGetValue(kind, out var pass)
        && ulong.TryParse(count, CultureInfo.InvariantCulture, out var files)
        && long.TryParse(end, CultureInfo.InvariantCulture, out var ended)
            ? With(kind, pass with { Files = files, LastEnded = ended == 0 ? null : new Instant(ended) })
            : this;

    private ScanPlan With(ScanKind kind, ScanPass pass) => new(Passes.SetItem(kind, pass));
}
