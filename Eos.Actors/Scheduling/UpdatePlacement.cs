using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>The filesystems that take an update.</summary>
/// <param name="Locations">Those that have the file's data, head first.</param>
/// <param name="Logger">The target of a fill, which logs the update, or null.</param>
/// <param name="StartsFill">Whether that fill is a new one.</param>
internal sealed record UpdateTargets(ImmutableArray<FsId> Locations, FsId? Logger = null, bool StartsFill = false)
{
    /// <inheritdoc cref="UpdatePlacement.OnLastDisk"/>
    public bool IsOnLastDisk { get; init; }

    public ImmutableArray<FsId> All => Logger is { } fs ? Locations.Add(fs) : Locations;
}

/// <summary>Chooses the filesystems for one update of a file. Has no side effects.</summary>
/// <param name="Online">
/// The online ones of the file's locations, best head first, and of its active fill's target.
/// </param>
internal sealed record UpdatePlacement(FileRecord File, ImmutableArray<FsId> Online)
{
    private Content Content => File.Content;

    /// <summary>
    /// Returns enough of the file's filesystems without the excluded ones, or null if too few remain.
    /// </summary>
    public UpdateTargets? Existing(IReadOnlySet<FsId> excluded)
    {
        var fill =
            Content.ActiveFill is { } active && Online.Contains(active.Target) && !excluded.Contains(active.Target)
                ? active
                : null;
        var locations = Usable(excluded).RemoveAll(fs => fs == fill?.Target);
        // Only a logged update has shown that no location holds the fill's stripe, unless it is the target's own.
        var addsCopy =
            fill is not null
            && FillPolicy.AddsCopy(fill, locations)
            && (fill.Stripe is null || fill.Basis.Open != File.Open || Content.Locations.Contains(fill.Target));
        return
            locations.Length >= Content.Layout.Needed
            && locations.Length + (addsCopy ? 1 : 0) >= FillPolicy.MinCopies(Content)
            ? new UpdateTargets(locations, fill?.Target)
            : null;
    }

    /// <summary>
    /// Returns the usable locations and the target of a new fill, or null if there are too few or none.
    /// </summary>
    /// <param name="deleting">The filesystems that must delete the file first, which delays the update.</param>
    public UpdateTargets? WithNewFill(
        IReadOnlySet<FsId> excluded,
        IEnumerable<Candidate> candidates,
        ImmutableArray<FsId> deleting,
        ulong turn
    )
    {
        var locations = Usable(excluded);
        List<Candidate> all = [.. candidates];
        if (locations.Length < Content.Layout.Needed || all.Find(one => one.Fs == locations[0]) is not { } head)
            return null;

        // A sparse file may fit where its size does not, and a copy that does not fit is moved elsewhere later.
        var attempts =
            from size in new ulong[] { Content.Size, 0 }
            from delayed in new[] { deleting, [] }
            select PlacementRequest.For(head.Space, Content.Layout, size, turn) with
            {
                Replicas = 1,
                Beside = locations,
                Excluded = [.. Content.Locations, .. excluded, .. delayed],
            };
        foreach (var wanted in attempts)
            if (Placement.Choose(wanted, all) is ([var target], null))
                return new UpdateTargets(locations, target, StartsFill: true);
        return null;
    }

    /// <summary>
    /// Returns the usable locations, and another one as the target of a fill that replaces its own copy.
    /// </summary>
    public UpdateTargets? WithFillInPlace(IReadOnlySet<FsId> excluded, FsId target) =>
        Usable(excluded).Remove(target) is var locations && locations.Length >= Content.Layout.Needed
            ? new UpdateTargets(locations, target, StartsFill: true)
            : null;

    /// <summary>Updates one replica alone, as a single server does if no other disk works.</summary>
    public UpdateTargets? OnLastDisk(IReadOnlySet<FsId> excluded) =>
        Usable(excluded) is [var last] ? new UpdateTargets([last]) { IsOnLastDisk = true } : null;

    private ImmutableArray<FsId> Usable(IReadOnlySet<FsId> excluded) =>
        Online.RemoveAll(fs => excluded.Contains(fs) || !Content.Locations.Contains(fs));
}
