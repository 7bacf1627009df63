using System.ComponentModel;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Services;

/// <summary>The next step of the recycle bin cleaner.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CleaningStep
{
    Nothing = 0,

    /// <summary>Count the expired entries.</summary>
    Count = 1,

    /// <summary>Remove the expired entries.</summary>
    Remove = 2,
}

/// <summary>
/// Schedules the recycle bin cleaner, from the times of its last scan and removal and whether that scan found anything.
/// A new master starts with a scan.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CleaningPlan(Instant? Looked, Instant? Removed, bool Found)
{
    public static readonly CleaningPlan Begin = new(null, null, false);

    public CleaningStep Next(RecyclePolicy policy, Instant now) =>
        Found && (Removed is null || now - Removed >= policy.RemoveInterval) ? CleaningStep.Remove
        : Looked is null || now - Looked >= policy.CollectInterval ? CleaningStep.Count
        : CleaningStep.Nothing;

    /// <summary>Returns the plan after a step has completed.</summary>
    /// <param name="found">The number of entries that were found or removed.</param>
    public CleaningPlan After(CleaningStep step, ulong found, Instant now) =>
        step switch
        {
            CleaningStep.Count => this with { Looked = now, Found = found > 0 },
            CleaningStep.Remove => this with { Removed = now, Found = false },
            _ => this,
        };
}
