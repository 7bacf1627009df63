using System.Collections.Immutable;
using Eos.Instance;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// A background service on the master. A service lists its sources of files and plans a job for each file. The runner
/// manages cursors, limits, claims, retries and the status. It runs no jobs while automatic deletion is paused, unless
/// the service has a <see cref="DeletionAttribute"/>.
/// </summary>
internal interface IService
{
    string Name { get; }

    /// <summary>
    /// Whether a file whose job failed is skipped for a growing delay, or until filesystems go online or offline.
    /// </summary>
    bool BacksOff => false;

    /// <summary>Whether jobs for small files start together and count as one; see <see cref="JobBatch"/>.</summary>
    bool TakesBatches => false;

    bool IsOn(ServiceContext facts);

    /// <summary>Returns the max number of concurrent jobs.</summary>
    int MaxConcurrency(ServiceContext facts);

    /// <summary>Returns the sources, most urgent first. Called at each tick; passes are matched by name.</summary>
    IEnumerable<Source> Sources(ServiceContext facts);

    /// <summary>Returns the configuration changes that the service needs now. Called at each tick.</summary>
    Revision Revise(ServiceContext facts) => Revision.None;
}

/// <summary>A set of files that a service processes in repeated passes.</summary>
/// <param name="Interval">The time from the end of one pass to the start of the next.</param>
/// <param name="Plan">Returns the job for an item, or null. It may also update the pass's counters.</param>
internal sealed record Source(
    string Name,
    FileSource Files,
    TimeSpan Interval,
    Func<SourceItem, ServiceContext, Tally, Job?> Plan
)
{
    /// <summary>The max number of concurrent jobs from this source.</summary>
    public int MaxConcurrency { get; init; } = int.MaxValue;

    /// <summary>The estimated number of items in a pass, or 0 to use the number left by the last pass.</summary>
    public ulong Size { get; init; }

    /// <summary>The interval after a pass without items, if longer than the normal interval.</summary>
    public TimeSpan QuietInterval { get; init; }

    /// <summary>Returns the interval for the last pass's item count. Used if shorter than the normal one.</summary>
    public Func<ulong, TimeSpan>? ShorterInterval { get; init; }

    /// <summary>Whether the end time and counts of the last pass are stored, for sources with rare passes.</summary>
    public bool IsPersistent { get; init; }

    /// <summary>Whether the first pass also waits for one interval.</summary>
    public bool StartsLate { get; init; }

    /// <summary>Whether running jobs continue after the service stops listing this source.</summary>
    public bool LetsJobsFinish { get; init; }

    /// <summary>Receives the result of a pass. The callback that was set when the pass began is used.</summary>
    public Action<PassReport>? Ended { get; init; }
}

/// <summary>A unit of work on a file. No two jobs run on the same file at a time, even across services.</summary>
/// <param name="Text">A description of the job, for display.</param>
internal sealed record Job(string Text, Func<JobStart, Operation> Start)
{
    /// <summary>The concurrency limits, such as a node's, that the job shares with others of its service.</summary>
    public ImmutableArray<(string Name, int Max)> SharedLimits { get; init; } = [];

    /// <summary>Called once with the operation's response, or with <c>Unknown</c> if the job never starts.</summary>
    public Action<IFinal>? Ended { get; init; }
}

/// <summary>The result of a pass.</summary>
/// <param name="Deferred">The number of files that were in use or whose jobs had a transient failure.</param>
internal readonly record struct PassReport(ulong Seen, ulong Done, ulong Failed, ulong Deferred);

/// <summary>The named counters that a pass accumulates.</summary>
internal sealed class Tally(Dictionary<string, long> counts)
{
    public Dictionary<string, long> Counts => counts;

    public void Add(string name, long amount = 1) => counts[name] = counts.GetValueOrDefault(name) + amount;
}
