using System.Collections.Immutable;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Jobs that count as one against the limits of their service: one of a large file, or several of small files. Those
/// start together, so their steps share commits and syncs. Each has its own claim, checks and result.
/// </summary>
/// <param name="lanes">Those of all its jobs.</param>
internal sealed class JobBatch(ImmutableArray<(string Name, int Most)> lanes)
{
    /// <summary>So many small files take the room of a large one at a filesystem too.</summary>
    public const int MaxJobs = 16;

    /// <summary>No batch begins beside so many jobs, unless the service is wider: the master runs them all.</summary>
    public const int MaxPerService = 256;

    public ImmutableArray<(string Name, int Most)> Lanes => lanes;

    /// <summary>Jobs that have not ended.</summary>
    public int Running { get; set; }

    public static bool IsSmall(SourceItem item) =>
        item.Entry is { } entry ? StoredJob.IsOfSmall(entry.File) : item.Job is { IsSmall: true };

    public bool Takes(Job job) => Running < MaxJobs && job.Lanes.SequenceEqual(lanes);
}
