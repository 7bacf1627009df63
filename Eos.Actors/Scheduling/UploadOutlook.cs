using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>Explains whether <see cref="UploadPlacement"/> can place a new file, now and after a failure.</summary>
internal static class UploadOutlook
{
    /// <summary>Returns a phrase such as <c>2 replicas</c> or <c>3+1 stripes</c>.</summary>
    public static string LayoutOf(PlacementRequest request) =>
        request.Parities > 0 ? $"{request.Replicas - request.Parities}+{request.Parities} stripes"
        : request.Replicas == 1 ? "1 replica"
        : $"{request.Replicas} replicas";

    /// <summary>Returns why an upload would fail, or null if it would succeed.</summary>
    public static Refusal? FindObstacle(PlacementRequest request, IReadOnlyCollection<Candidate> candidates)
    {
        var error = UploadPlacement.Choose(request, candidates, []).Refusal;
        if (error?.Why != Errno.NoSpace)
            return error;

        var needed = request.Parities > 0 ? $"{request.Replicas} filesystems" : $"{request.Replicas} nodes";
        return new(
            Errno.NoSpace,
            request.Replicas == 1
                ? "no writable filesystem has free space"
                : $"{LayoutOf(request)} need {needed} of one group that accept new files"
        );
    }

    /// <summary>
    /// Checks whether the failure of one node would stop uploads that succeed now. That is not reported for a single
    /// server, where no layout could help.
    /// </summary>
    public static bool DependsOnOneNode(PlacementRequest request, IReadOnlyCollection<Candidate> candidates)
    {
        var space = candidates.Where(c => c.Space == request.Space).ToList();
        if (space is not [{ Extent: SpaceExtent.SeveralNodes }, ..])
            return false;

        // A placement survives the failure of any node that it does not use.
        var chosen = UploadPlacement.Choose(request, space, []).Chosen;
        var nodes = space.Where(c => chosen.Contains(c.Fs)).Select(c => c.Node).Distinct();
        return nodes.Any(node => StopsWithout(node, request, space));
    }

    /// <param name="node">The address of the node's data port.</param>
    public static bool StopsWithout(string node, PlacementRequest request, IReadOnlyCollection<Candidate> candidates)
    {
        var lost = candidates.Where(c => c.Node == node).Select(c => c.Fs).ToList();
        return UploadPlacement.Choose(request, candidates, lost).Refusal is not null;
    }

    /// <summary>Describes the risk that <see cref="DependsOnOneNode"/> has found.</summary>
    public static string DescribeRisk(PlacementRequest request) =>
        $"uploads with {LayoutOf(request)} to space {request.Space} can stop if one node fails";
}
