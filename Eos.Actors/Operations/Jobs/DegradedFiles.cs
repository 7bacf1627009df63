using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>Defines where unhealthy files are found without a walk, and which source counts each file.</summary>
internal static class DegradedFiles
{
    public static readonly FileSource Damaged = new FileSource.Findings();

    /// <param name="absent">The filesystems that are unavailable.</param>
    public static IEnumerable<FileSource> Sources(IEnumerable<FsId> absent) =>
        [.. absent.Order().Select(FileSource.OnFilesystem), Damaged, FileSource.Degraded, FileSource.Crowded];

    public static string NameOf(FileSource source) =>
        source switch
        {
            FileSource.Rows { Fs: { } fs } => $"absent:{fs}",
            FileSource.Rows rows => rows.Index,
            _ => ServiceRows.Findings,
        };

    /// <summary>Returns a file's health if it is unhealthy and this is its first source, otherwise null.</summary>
    /// <param name="source">The source, or null for any.</param>
    public static FileHealth? HealthOf(FileSource? source, SourceItem item, LocationEvaluator places)
    {
        if (item.Entry is not { File.Content: var content })
            return null;

        var health = places.Evaluate(content, item.Findings);
        var first = health.State == FileState.Crowded ? FileSource.Crowded : FileSource.Degraded;
        if (!health.Offline.IsEmpty || !health.Dead.IsEmpty)
            first = FileSource.OnFilesystem(health.Offline.Concat(health.Dead).Min(place => place.Fs));
        else if (!item.Findings.IsEmpty)
            first = Damaged;
        return health.State != FileState.Healthy && (source ?? first) == first ? health : null;
    }

    /// <summary>Returns the state's name as used by <c>eos health</c> and its service's counters.</summary>
    public static string StateName(FileState state) => state.ToString().ToLowerInvariant();
}
