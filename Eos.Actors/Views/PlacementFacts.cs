using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>
/// Provides the space and filesystem data for placement. There may be tens of thousands of filesystems, and each report
/// creates a new view, so an upload checks the groups in turn and scans all filesystems only if no group can take the
/// whole file. Lock-free.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PlacementFacts(TimeSpan offlineAfter)
{
    private CacheEntry<ImmutableDictionary<string, SpaceFacts>>? _spaces;
    private CacheEntry<ImmutableArray<Candidate>>? _candidates;

    private sealed record CacheEntry<T>(ViewState View, Instant Until, T Value);

    /// <summary>Returns the state of each space for evaluating policies.</summary>
    public ImmutableDictionary<string, SpaceFacts> Spaces(ViewState view, Instant now) =>
        GetOrCompute(ref _spaces, view, now, ViewRules.SpaceFacts);

    /// <summary>Returns the filesystems that placement chooses from.</summary>
    public ImmutableArray<Candidate> Candidates(ViewState view, Instant now) =>
        GetOrCompute(ref _candidates, view, now, ViewRules.Candidates);

    /// <inheritdoc cref="UploadPlacement.Choose"/>
    internal (ImmutableArray<FsId> Chosen, Refusal? Refusal) ChooseForUpload(
        ViewState view,
        Instant now,
        PlacementRequest request,
        IReadOnlyCollection<FsId> unreachable
    )
    {
        var space = view.Spaces.GetValueOrDefault(request.Space, SpaceMembers.None);
        IReadOnlyList<string> groups =
            request.Group.Length == 0
                ? space.Groups
                : [.. space.Groups.Intersect([request.Group, $"{request.Space}.{request.Group}"])];
        var rules = new CandidateRules(view, now, offlineAfter);
        var whole = Placement.ChooseInTurn(
            request with
            {
                Excluded = [.. request.Excluded, .. unreachable],
            },
            groups.Count,
            index => CandidatesOf(groups[index]),
            []
        );
        return whole.Refusal is null ? whole : UploadPlacement.Choose(request, Candidates(view, now), unreachable);

        IEnumerable<Candidate> CandidatesOf(string group) =>
            space
                .ByGroup[group]
                .Entries.Select(seat => rules.Of(seat, request.Space, group))
                .Where(c => !c.IsAvoided && !c.IsSuspect);
    }

    /// <summary>Caches a value for one second only, since a filesystem can time out without a new view.</summary>
    private T GetOrCompute<T>(
        ref CacheEntry<T>? kept,
        ViewState view,
        Instant now,
        Func<ViewState, Instant, TimeSpan, T> compute
    )
    {
        if (Volatile.Read(ref kept) is { } last && ReferenceEquals(last.View, view) && now < last.Until)
            return last.Value;
        var known = new CacheEntry<T>(view, now + TimeSpan.FromSeconds(1), compute(view, now, offlineAfter));
        Volatile.Write(ref kept, known);
        return known.Value;
    }
}
