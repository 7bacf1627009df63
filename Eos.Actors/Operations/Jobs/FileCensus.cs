using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Scheduling;
using Counts = System.Collections.Immutable.ImmutableSortedDictionary<string, long>;

namespace Eos.Operations;

/// <summary>
/// Counts the files affected by unavailable filesystems in an instance without indexes, by walking the tree. Each
/// health report runs one bounded step, without loading directories. Thread-safe.
/// </summary>
internal sealed class FileCensus
{
    private const int PagesPerStep = 200,
        EntriesPerStep = 20_000;

    /// <summary>The pause after a walk, per step beyond the first.</summary>
    private static readonly TimeSpan PausePerStep = TimeSpan.FromMinutes(1);

    private Walk? _walk;

    /// <summary>Runs a step. Returns file counts by state from the last complete walk, or the current one.</summary>
    public async Task<(Counts Counts, bool IsComplete)> StepAsync(
        IOperationContext context,
        OperationFacts facts,
        ImmutableArray<FsId> absent
    )
    {
        var before = Volatile.Read(ref _walk);
        var walk = before is not null && before.Absent.SequenceEqual(absent) ? before : new Walk(absent);
        if (walk.Position.IsFinished && facts.Now < walk.NextAt)
            return (walk.Last!, true);
        walk = await AdvanceAsync(
            walk.Position.IsFinished ? new Walk(absent) { Last = walk.Last } : walk,
            context,
            facts
        );
        if (walk.Position.IsFinished)
            walk = walk with { Last = walk.Seen, NextAt = facts.Now + (PausePerStep * (walk.Steps - 1)) };
        Interlocked.CompareExchange(ref _walk, walk, before);
        return (walk.Last ?? walk.Seen, walk.Last is not null);
    }

    private static async Task<Walk> AdvanceAsync(Walk walk, IOperationContext context, OperationFacts facts)
    {
        var (files, next) = await walk.Position.ReadAsync(context, facts, PagesPerStep, EntriesPerStep);
        var counts = walk.Seen.ToBuilder();
        var places = facts.Places;
        foreach (var health in files.Select(file => DegradedFiles.HealthOf(null, file, places)).OfType<FileHealth>())
        {
            var state = DegradedFiles.StateName(health.State);
            counts[state] = counts.GetValueOrDefault(state) + 1;
        }

        return walk with
        {
            Position = next,
            Seen = counts.ToImmutable(),
            Steps = walk.Steps + 1,
        };
    }

    /// <param name="Absent">The filesystems that were unavailable when the walk began.</param>
    private sealed record Walk(ImmutableArray<FsId> Absent)
    {
        public TreeScan Position { get; init; } = TreeScan.Start;
        public Counts Seen { get; init; } = Counts.Empty;
        public int Steps { get; init; }

        /// <summary>The counts of the last complete walk, or null if there was none.</summary>
        public Counts? Last { get; init; }
        public Instant NextAt { get; init; }
    }
}
