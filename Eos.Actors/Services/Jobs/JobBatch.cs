using System.Collections.Immutable;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Jobs that count as one against their service's limits: one for a large file, or several for small files. The jobs
/// start together, so they share commits and syncs. Each has its own claim, checks and result.
/// </summary>
/// <param name="sharedLimits">The shared limits, which are the same for all jobs in the batch.</param>
internal sealed class JobBatch(ImmutableArray<(string Name, int Most)> sharedLimits)
{
    /// <summary>The max number of jobs in a batch. Filesystems also count this many small files as one.</summary>
    public const int MaxJobs = 16;

    /// <summary>The max number of jobs that batches add to a service's limit: the master runs all jobs.</summary>
    public const int MaxPerService = 256;

    public ImmutableArray<(string Name, int Most)> SharedLimits => sharedLimits;

    /// <summary>The number of jobs that have not ended.</summary>
    public int Running { get; set; }

    public static bool IsSmall(SourceItem item) =>
        item.Entry is { } entry ? StoredJob.IsOfSmall(entry.File) : item.Job is { IsSmall: true };

    public bool CanAdd(Job job) => Running < MaxJobs && job.SharedLimits.SequenceEqual(sharedLimits);
}
