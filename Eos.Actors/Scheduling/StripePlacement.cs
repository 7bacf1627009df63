using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Chooses where the stripes of a file go: each on another filesystem of one group, spread evenly over its nodes, and
/// over places with different geotags as far as there are. Then the loss of a node costs as few stripes as it can.
/// </summary>
internal static class StripePlacement
{
    /// <summary>The filesystems in the order of the stripes. ENOSPC when no group has room on so many.</summary>
    /// <param name="groups">In the order in which they are tried; one where nodes hold few enough stripes is
    ///     preferred.</param>
    /// <param name="there">Filesystems that have stripes already.</param>
    public static (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(
        PlacementRequest request,
        IEnumerable<IEnumerable<Candidate>> groups,
        List<Candidate> there
    )
    {
        var chosen = groups
            .Select(group => group.Where(c => Placement.Fits(c, request)).OrderBy(c => c.Fs).ToList())
            .Where(fitting => fitting.Count >= request.Replicas)
            .Select(fitting => Spread(fitting, there, request));
        var best = chosen.FirstOrDefault(all => MaxOnNode(there.Concat(all)).Stripes <= request.Parities)
            ?? chosen.FirstOrDefault();
        if (best is null)
            return (
                [],
                new Refusal(
                    Errno.NoSpace,
                    $"no group of space '{request.Space}' has {request.Replicas} filesystem(s) with room for "
                        + $"{request.Size} bytes each"
                )
            );
        return ([.. best.Select(c => c.Fs)], null);
    }

    /// <summary>The node with the most of them. Without any: no node, and 0.</summary>
    public static (string Node, int Stripes) MaxOnNode(IEnumerable<Candidate> stripes)
    {
        var max = stripes.CountBy(c => c.Node).MaxBy(node => node.Value);
        return (max.Key ?? "", max.Value);
    }

    /// <summary>
    /// One after the other: on a node that has the fewest, then where the policy wants it, then by chance weighted with
    /// room.
    /// </summary>
    private static List<Candidate> Spread(List<Candidate> fitting, List<Candidate> there, PlacementRequest request)
    {
        var taken = new List<Candidate>(there);
        var left = new List<Candidate>(fitting);
        for (var n = 0; n < request.Replicas; n++)
        {
            var best = left.GroupBy(c => (OnNode(c), -Merit(c, n))).MinBy(group => group.Key)!;
            var next = Strategies.Choose([.. best], request.Turn, request.Round, n);
            taken.Add(next);
            left.Remove(next);
        }
        return taken[there.Count..];

        int OnNode(Candidate c) => taken.Count(t => t.Node == c.Node);

        // scattered: few stripes near, not only none, so that a site gets no more than its part
        int Merit(Candidate c, int n) =>
            request.Policy.Kind == PlacementKind.Scattered
                ? -taken.Sum(t => Geotags.Common(t.Geotag, c.Geotag))
                : Placement.Merit(c, taken, request, n);
    }
}
