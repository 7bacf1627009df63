using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>Describes a file whose replicas are to be adjusted to its layout.</summary>
/// <param name="Serving">The file's locations that are online, with the best source first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdjustmentRequest(
    ImmutableArray<FsId> Locations,
    ImmutableArray<FsId> Serving,
    LayoutId Layout,
    ulong Size,
    ulong Turn
)
{
    /// <summary>The number of replicas or stripes that the layout requires.</summary>
    public int Replicas => Layout.Stripes;

    /// <summary>Whether copies are only added, and no location is dropped.</summary>
    public bool KeepsAll { get; init; }
}

/// <summary>A replica or stripe to create, and the lost location that it replaces, if any.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Restoration(FsId Target, FsId? Replaces);

/// <summary>The copies to create and to drop so that a file matches its layout.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdjustmentPlan(ImmutableArray<Restoration> Restorations, ImmutableArray<FsId> Drops);

/// <summary>Decides which replicas to create and which to drop. An offline location counts as lost.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Adjustment
{
    /// <summary>
    /// Plans the adjustment. Fails with ENODEV if the file has no location, ENETUNREACH if too few are online, or
    /// ENOSPC if none of the missing replicas can be placed.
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

        if (r.Layout.IsCoded && CheckStripeRebuild(r) is { } tooFew)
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

    /// <summary>
    /// Returns the replicas to drop. Online stripes are never dropped, since their indexes are unknown.
    /// </summary>
    private static IEnumerable<FsId> Surplus(AdjustmentRequest r) => r.Layout.IsCoded ? [] : r.Serving.Skip(r.Replicas);

    /// <summary>Returns the reason why no stripe can be rebuilt now, or null if rebuilding is possible.</summary>
    private static Refusal? CheckStripeRebuild(AdjustmentRequest r)
    {
        if (r.Serving.Length < r.Layout.Needed)
            return new Refusal(
                Errno.NetworkUnreachable,
                $"{r.Serving.Length} stripes are online, but {r.Layout.Needed} are needed to rebuild the others"
            );
        return r.KeepsAll && r.Serving.Length < r.Locations.Length
            ? new Refusal(
                Errno.NetworkUnreachable,
                "a stripe is offline, and no stripe can be rebuilt without replacing it"
            )
            : null;
    }
}
