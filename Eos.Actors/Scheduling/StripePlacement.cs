using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Places the stripes of a file on different filesystems of one group, spread evenly over nodes and, where possible,
/// geotags, so that a node failure loses as few stripes as possible.
/// </summary>
internal static class StripePlacement
{
    /// <summary>Returns the filesystems in stripe order. Fails with ENOSPC if no group has enough space.</summary>
    /// <param name="groups">The groups in the order to try. One without overloaded nodes is preferred.</param>
    /// <param name="there">The filesystems that already hold stripes.</param>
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
                    $"no group of space '{request.Space}' has {request.Replicas} filesystem(s) with {request.Size} bytes free each"
                )
            );
        return ([.. best.Select(c => c.Fs)], null);
    }

    /// <summary>Returns the node with the most stripes and their count, or "" and 0 if there are none.</summary>
    public static (string Node, int Stripes) MaxOnNode(IEnumerable<Candidate> stripes)
    {
        var max = stripes.CountBy(c => c.Node).MaxBy(node => node.Value);
        return (max.Key ?? "", max.Value);
    }

    /// <summary>
    /// Picks filesystems one by one: healthy ones first, then on a node with the fewest stripes, then by placement
    /// policy, then by the space's strategy.
    /// </summary>
    private static List<Candidate> Spread(List<Candidate> fitting, List<Candidate> there, PlacementRequest request)
    {
        var taken = new List<Candidate>(there);
        var left = new List<Candidate>(fitting);
        for (var n = 0; n < request.Replicas; n++)
        {
            var best = left.GroupBy(c => (c.IsSuspect, OnNode(c), -Merit(c, n))).MinBy(group => group.Key)!;
            var next = Strategies.Choose([.. best], request.Turn, request.Round, n);
            taken.Add(next);
            left.Remove(next);
        }
        return taken[there.Count..];

        int OnNode(Candidate c) => taken.Count(t => t.Node == c.Node);

        // For scattered placement, count all nearby stripes, so that no site gets more than its share.
        int Merit(Candidate c, int n) =>
            request.Policy.Kind == PlacementKind.Scattered
                ? -taken.Sum(t => Geotags.Common(t.Geotag, c.Geotag))
                : Placement.Score(c, taken, request, n);
    }
}
