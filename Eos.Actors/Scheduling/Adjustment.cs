using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>Where a file is and should be.</summary>
/// <param name="Serving">Those of its places that serve now, the best source first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdjustmentRequest(
    ImmutableArray<FsId> Locations,
    ImmutableArray<FsId> Serving,
    LayoutId Layout,
    ulong Size,
    ulong Turn
)
{
    /// <summary>As many as the layout wants.</summary>
    public int Replicas => Layout.Stripes;

    /// <summary>Only add: no place is given up.</summary>
    public bool KeepsAll { get; init; }
}

/// <summary>A replica or stripe to make, and the lost place that it takes over, if there is one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Restoration(FsId Target, FsId? Replaces);

/// <summary>What brings a file to the replicas that it should have.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdjustmentPlan(ImmutableArray<Restoration> Restorations, ImmutableArray<FsId> Drops);

/// <summary>
/// Decides which replicas are made and which are given up. A place that does not serve counts as lost.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Adjustment
{
    /// <summary>
    /// Refusals: ENODEV without any place, ENETUNREACH when none serves, ENOSPC when not one of the missing replicas
    /// has a place to go.
    /// </summary>
    public static (AdjustmentPlan Plan, Refusal? Refusal) Plan(
        AdjustmentRequest r,
        IReadOnlyCollection<Candidate> candidates
    )
    {
        var nothing = new AdjustmentPlan([], []);
        if (r.Locations.IsEmpty)
            return (nothing, new Refusal(Errno.NoDevice, "there is no replica"));
        if (r.Serving.IsEmpty)
            return (nothing, new Refusal(Errno.NetworkUnreachable, "no replica is online to copy from"));

        if (r.Layout.IsCoded && WhyNoStripes(r) is { } tooFew)
            return (nothing, tooFew);

        ImmutableArray<FsId> lost = r.KeepsAll ? [] : [.. r.Locations.Except(r.Serving)];
        var missing = r.Replicas - r.Serving.Length;
        if (missing <= 0)
            return (nothing with { Drops = r.KeepsAll ? [] : [.. lost, .. Surplus(r)] }, null);

        var space = candidates.FirstOrDefault(c => c.Fs == r.Serving[0])?.Space ?? "";
        Refusal? refusal = null;
        for (var n = missing; n > 0; n--)
        {
            var wanted = PlacementRequest.For(space, r.Layout, r.Size, r.Turn) with
            {
                Replicas = n,
                Beside = r.Serving,
                Excluded = r.Locations,
            };
            (var targets, var full) = Placement.Choose(wanted, candidates);
            refusal ??= full;
            if (full is null)
                return (
                    nothing with
                    {
                        Restorations =
                        [
                            .. targets.Select((fs, i) => new Restoration(fs, i < lost.Length ? lost[i] : null)),
                        ],
                    },
                    null
                );
        }
        return (nothing, refusal);
    }

    /// <summary>Nobody knows here which stripe is on which filesystem: none that serves is given up.</summary>
    private static IEnumerable<FsId> Surplus(AdjustmentRequest r) => r.Layout.IsCoded ? [] : r.Serving.Skip(r.Replicas);

    /// <summary>Why no stripe can be made now; null: they can.</summary>
    private static Refusal? WhyNoStripes(AdjustmentRequest r)
    {
        if (r.Serving.Length < r.Layout.Needed)
            return new Refusal(
                Errno.NetworkUnreachable,
                $"{r.Serving.Length} stripes are online, it takes {r.Layout.Needed} to make others"
            );
        return r.KeepsAll && r.Serving.Length < r.Locations.Length
            ? new Refusal(Errno.NetworkUnreachable, "a stripe is offline: it is replaced, or nothing is made")
            : null;
    }
}
