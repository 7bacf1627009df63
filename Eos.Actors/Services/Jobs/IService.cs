using System.Collections.Immutable;
using Eos.Instance;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// Work that runs by itself on the master. A service says where its files come from and plans a job for a file. The
/// runner has cursors, limits, claims, retries and the status.
/// </summary>
internal interface IService
{
    string Name { get; }

    /// <summary>
    /// A file whose job has failed is left alone for a time that grows, or until filesystems come or go.
    /// </summary>
    bool BacksOff => false;

    /// <summary>Jobs of small files start together, and count as one: see <see cref="JobBatch"/>.</summary>
    bool TakesBatches => false;

    bool IsOn(ServiceFacts facts);

    /// <summary>Whether the service deletes what the pause protects. Then it runs no job.</summary>
    bool WaitsFor(DeletionPause pause) => false;

    /// <summary>Jobs at a time.</summary>
    int Width(ServiceFacts facts);

    /// <summary>The most urgent first. Asked at each tick; a source keeps its pass by its name.</summary>
    IEnumerable<Source> Sources(ServiceFacts facts);

    /// <summary>What the service has to change in the configuration now. Asked at each tick.</summary>
    Revision Revise(ServiceFacts facts) => Revision.None;
}

/// <summary>Files that a service goes through, again and again.</summary>
/// <param name="Interval">From the end of one pass to the next.</param>
/// <param name="Plan">The job for an item, or null. It may count what it sees.</param>
internal sealed record Source(
    string Name,
    FileSource Files,
    TimeSpan Interval,
    Func<SourceItem, ServiceFacts, Tally, Job?> Plan
)
{
    /// <summary>Jobs of this source at a time.</summary>
    public int Width { get; init; } = int.MaxValue;

    /// <summary>About how many items a pass has; 0: as many as the last one has left.</summary>
    public ulong Size { get; init; }

    /// <summary>The interval after a pass without any item, if that is longer.</summary>
    public TimeSpan QuietInterval { get; init; }

    /// <summary>The interval after a pass with so many items, if that is shorter.</summary>
    public Func<ulong, TimeSpan>? ShorterInterval { get; init; }

    /// <summary>Passes are rare: the end and the counts of the last one are stored.</summary>
    public bool IsRemembered { get; init; }

    /// <summary>The very first pass waits for an interval too.</summary>
    public bool StartsLate { get; init; }

    /// <summary>Its jobs go on when the service names the source no more.</summary>
    public bool LetsJobsFinish { get; init; }

    /// <summary>Is told what came of a pass. It is that of the source as it was when the pass began.</summary>
    public Action<PassReport>? Ended { get; init; }
}

/// <summary>One piece of work. No two jobs have the same file at a time, whatever their services.</summary>
/// <param name="Text">What it does, for people.</param>
internal sealed record Job(string Text, Func<JobStart, Operation> Start)
{
    /// <summary>Limits that it shares with other jobs of its service, such as those of one node.</summary>
    public ImmutableArray<(string Name, int Max)> Lanes { get; init; } = [];

    /// <summary>Is told the answer of the operation, once; `Unknown` if it never starts.</summary>
    public Action<IFinal>? Ended { get; init; }
}

/// <summary>What came of a pass.</summary>
/// <param name="Deferred">Files that were in use, or whose jobs failed for a reason that may pass.</param>
internal readonly record struct PassReport(ulong Seen, ulong Done, ulong Failed, ulong Deferred);

/// <summary>Sums by name, which a pass makes.</summary>
internal sealed class Tally(Dictionary<string, long> counts)
{
    public Dictionary<string, long> Counts => counts;

    public void Add(string name, long amount = 1) => counts[name] = counts.GetValueOrDefault(name) + amount;
}
