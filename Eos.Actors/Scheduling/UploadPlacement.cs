using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Places an upload while nodes may be down. The upload proceeds with two replicas, or with one stripe more than is
/// needed to read the file. A single server proceeds with one replica. The remaining copies are created later.
/// </summary>
internal static class UploadPlacement
{
    /// <summary>
    /// Works like <see cref="Placement.Choose"/>, but returns fewer filesystems if nodes are down. Fails with EAGAIN if
    /// too few remain. Drained nodes and failing disks count as down, unless the upload needs them.
    /// </summary>
    /// <param name="unreachable">The filesystems that appear online but have failed this upload.</param>
    public static (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(
        PlacementRequest request,
        IReadOnlyCollection<Candidate> candidates,
        IReadOnlyCollection<FsId> unreachable
    )
    {
        if (!candidates.Any(c => c.IsAvoided))
            return ChooseAmong(request, candidates, unreachable);
        var others = candidates.Select(c => c is { IsAvoided: true, Writable: true } ? AsDown(c) : c).ToList();
        return ChooseAmong(request, others, unreachable) is { Refusal: null } elsewhere
            ? elsewhere
            : ChooseAmong(request, candidates, unreachable);

        static Candidate AsDown(Candidate c) => c with { Writable = false, IsDown = true };
    }

    private static (ImmutableArray<FsId> Chosen, Refusal? Refusal) ChooseAmong(
        PlacementRequest request,
        IReadOnlyCollection<Candidate> candidates,
        IReadOnlyCollection<FsId> unreachable
    )
    {
        var now = request with { Excluded = [.. request.Excluded, .. unreachable] };
        var whole = Placement.Choose(now, candidates);
        if (whole.Refusal is null)
            return whole;
        if (candidates.Any(c => c.Space == request.Space && request.FitsOneNode(c)) && request.Replicas > 1)
            return ChooseAmong(request with { Replicas = 1 }, candidates, unreachable);

        var allBack = candidates.Select(c => c.AsIfUp()).ToList();
        if (Placement.Choose(request, allBack).Refusal is not null)
            return whole;

        var isCoded = request.Parities > 0;
        var least = isCoded ? request.Replicas - request.Parities + 1 : Math.Min(2, request.Replicas);
        for (var count = request.Replicas - 1; count >= least; count--)
            if (Placement.Choose(now with { Replicas = count }, candidates) is { Refusal: null } fewer)
                return fewer;

        var down = candidates
            .Where(c => c.Space == request.Space && (c.IsDown || unreachable.Contains(c.Fs)))
            .Select(c => c.Fs)
            .Order();
        var text =
            $"too few filesystems of space '{request.Space}' are online for {least} "
            + $"{(isCoded ? "stripes" : "replica(s)")}; offline: {string.Join(", ", down)}";
        return ([], new Refusal(Errno.TryAgain, text));
    }
}
