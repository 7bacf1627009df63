using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>The hardware of a space, online or not, which decides how far apart two replicas can be.</summary>
internal enum SpaceExtent
{
    SeveralNodes,

    /// <summary>One node has all the disks, so two replicas go to different disks of that node.</summary>
    OneNode,

    OneDisk,
}

/// <summary>A filesystem that placement may choose for new data. Sizes are in bytes.</summary>
/// <param name="Node">The address of the data port of the filesystem's node.</param>
/// <param name="Geotag">The node's location, such as <c>geneva::building513</c>.</param>
/// <param name="Writable">Whether the filesystem is enabled, booted, online and not draining.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Candidate(
    FsId Fs,
    string Node,
    string Geotag,
    string Space,
    string Group,
    bool Writable,
    ulong Free,
    ulong Headroom
)
{
    private const ulong AssumedFree = 1UL << 50;

    /// <summary>The free space beyond the headroom, in bytes.</summary>
    public ulong Usable => Free > Headroom ? Free - Headroom : 0;

    /// <summary>Whether the filesystem would be writable if its node were running and had booted it.</summary>
    internal bool IsDown { get; init; }

    /// <summary>
    /// Returns the filesystem as it will be once it is up. One that has not booted yet reports no free space, and is
    /// assumed to have enough.
    /// </summary>
    internal Candidate AsIfUp() => IsDown ? this with { Writable = true, Free = Free == 0 ? AssumedFree : Free } : this;

    /// <summary>Whether the disk fails or its node is about to restart, so that uploads prefer fewer copies.</summary>
    internal bool IsAvoided { get; init; }

    /// <summary>Whether the disk gets only the copies that no other disk can take.</summary>
    internal bool IsSuspect { get; init; }

    /// <summary>The number of running and queued calls at the disk's last report.</summary>
    internal uint PendingCalls { get; init; }

    /// <summary>Whether the filesystem is on the node that chooses.</summary>
    internal bool IsHere { get; init; }

    /// <summary>The placement strategy of the filesystem's space.</summary>
    internal Strategy Strategy { get; init; }

    /// <summary>The extent of the filesystem's space.</summary>
    internal SpaceExtent Extent { get; init; }

    /// <summary>An id that is equal for filesystems on the same hardware, or 0 if it is unknown.</summary>
    internal ulong Device { get; init; }

    internal bool SharesDeviceWith(Candidate other) => Device != 0 && Device == other.Device && Node == other.Node;
}

/// <summary>A request for a number of filesystems in one group, each on a different node.</summary>
/// <param name="Size">The number of bytes that each filesystem receives.</param>
/// <param name="Turn">A counter that grows with each placement, to rotate groups and filesystems.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlacementRequest(string Space, int Replicas, ulong Size, ulong Turn)
{
    /// <summary>The filesystems not to use, such as those that the client could not reach.</summary>
    public ImmutableArray<FsId> Excluded { get; init; } = [];

    /// <summary>The only group to use, by name or by index in the space, or empty for any group.</summary>
    public string Group { get; init; } = "";

    /// <summary>The policy that places the replicas relative to each other.</summary>
    public PlacementPolicy Policy { get; init; } = PlacementPolicy.Scattered;

    /// <summary>
    /// The filesystems of existing replicas. New ones go to the same group, but to other nodes and locations.
    /// </summary>
    public ImmutableArray<FsId> Beside { get; init; } = [];

    /// <summary>
    /// The number of parity stripes, or 0 for replicas. Stripes may share a node, but if possible no node gets more
    /// than this number.
    /// </summary>
    public int Parities { get; init; }

    /// <summary>The client's geotag, if known. The first scattered replica is placed nearest to it.</summary>
    internal string ClientGeotag { get; init; } = "";

    /// <summary>Whether the data is on the node that chooses, so that a replica there saves a transfer.</summary>
    internal bool IsDataHere { get; init; }

    /// <summary>The number of completed rotations through all groups.</summary>
    internal ulong Round { get; init; }

    /// <summary>
    /// Checks whether the file's replicas need only different disks. A layout of more than two always needs nodes.
    /// </summary>
    internal bool FitsOneNode(Candidate c) =>
        c.Extent != SpaceExtent.SeveralNodes && Parities == 0 && Replicas + Beside.Length <= 2;

    /// <summary>Returns the node, or on a single server the disk, that no two replicas may share.</summary>
    internal (string Node, FsId Fs) FailureDomainOf(Candidate c) => (c.Node, FitsOneNode(c) ? c.Fs : default);

    /// <summary>Creates the request for a new file with the given layout and size.</summary>
    public static PlacementRequest For(string space, LayoutId layout, ulong size, ulong turn) =>
        new(space, layout.Stripes, layout.IsCoded ? size / (ulong)layout.Needed : size, turn)
        {
            Parities = layout.IsCoded ? layout.Parities : 0,
        };
}

/// <summary>
/// Chooses the filesystems for new data. All replicas of a file go to one group, each to a different node, and to
/// different geotags where possible. A single server stores two replicas on two disks, or one on its only disk. Groups
/// are used in rotation; within a group, emptier and less busy filesystems are more likely to be chosen.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Placement
{
    /// <summary>The max weight of free space relative to the median, so that a new disk is no bottleneck.</summary>
    private const double MaxWeightOverMedian = 1.5;

    /// <summary>The least part of its weight that a disk keeps, so that almost full disks get little.</summary>
    private const double MinWeightKept = 0.01;

    /// <summary>The part of the drawn disk's free space that a local disk needs to take its place.</summary>
    private const double MinSpaceOfSubstitute = 0.99;

    /// <summary>The pending calls that halve a disk's weight, and the max that count, as reports lag.</summary>
    private const double CallsAtHalfWeight = 4,
        MaxCountedCalls = 16;

    /// <summary>
    /// Returns the chosen filesystems, head first. Fails with ENOSPC if no group has free space on enough nodes, or
    /// ENONET if no filesystem is writable.
    /// </summary>
    public static (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(
        PlacementRequest request,
        IReadOnlyCollection<Candidate> candidates
    )
    {
        var space = candidates.Where(c => c.Space == request.Space).ToList();
        if (space.Count == 0)
            return Fail(Errno.NoSpace, $"space '{request.Space}' has no filesystem");
        if (!space.Any(c => c.Writable))
            return Fail(Errno.NoNetwork, $"no filesystem of space '{request.Space}' is online and writable");
        if (space[0].Extent == SpaceExtent.OneDisk && request.FitsOneNode(space[0]))
            request = request with { Replicas = 1 };

        var there = space.Where(c => request.Beside.Contains(c.Fs)).ToList();
        var groups = space
            .GroupBy(c => c.Group)
            .Where(g => IsWanted(g.Key, request))
            .Where(g => there.Count == 0 || g.Any(there.Contains))
            .OrderBy(g => g.Key, GroupOrder.Instance)
            .ToList();
        if (space.Exists(c => c.IsSuspect))
        {
            var healthy = ChooseInTurn(request, groups.Count, index => groups[index].Where(c => !c.IsSuspect), there);
            if (healthy.Refusal is null)
                return healthy;
        }
        return ChooseInTurn(request, groups.Count, index => groups[index], there);
    }

    /// <summary>Chooses from the next group in the rotation that can store the file.</summary>
    /// <param name="groupAt">Returns a group's filesystems. Called only for groups that are tried.</param>
    /// <param name="there">The filesystems that already hold the file.</param>
    internal static (ImmutableArray<FsId> Chosen, Refusal? Refusal) ChooseInTurn(
        PlacementRequest request,
        int count,
        Func<int, IEnumerable<Candidate>> groupAt,
        List<Candidate> there
    )
    {
        request = request with { Round = request.Turn / (ulong)Math.Max(1, count) };
        var groups = Enumerable.Range(0, count).Select(i => groupAt((int)((request.Turn + (ulong)i) % (ulong)count)));
        if (request.Parities > 0)
            return StripePlacement.Choose(request, groups, there);
        foreach (var group in groups)
        {
            var fitting = group.Where(c => Fits(c, request) && IsApart(c, there, request)).OrderBy(c => c.Fs).ToList();
            if (fitting.Select(request.FailureDomainOf).Distinct().Count() >= request.Replicas)
                return ([.. Spread(fitting, there, request)], null);
        }
        return Fail(
            Errno.NoSpace,
            $"no group of space '{request.Space}' has {request.Replicas} filesystem(s) on different nodes with {request.Size} bytes free"
        );
    }

    /// <summary>Returns a message if there are currently too few nodes for new files, otherwise null.</summary>
    public static string? Shortage(PlacementRequest request, IEnumerable<Candidate> candidates)
    {
        var fitting = candidates
            .Where(c => c.Space == request.Space && IsWanted(c.Group, request) && Fits(c, request))
            .ToList();
        if (fitting.Exists(request.FitsOneNode))
            return null;

        var groups = fitting
            .GroupBy(
                c => c.Group,
                (_, group) => (Filesystems: group.Count(), Nodes: group.Select(c => c.Node).Distinct().Count())
            )
            .OrderByDescending(group => group.Nodes)
            .ThenByDescending(group => group.Filesystems)
            .ToList();
        var best = groups.FirstOrDefault();
        if (best.Nodes >= request.Replicas)
            return null;

        var place =
            request.Group.Length > 0 ? $"group '{request.Group}'"
            : groups.Count > 1 ? $"the largest group of space '{request.Space}'"
            : $"space '{request.Space}'";
        return $"{Count(request.Replicas, "replica")} on different nodes: {Count(request.Replicas, "node")} with a filesystem {(request.Replicas == 1 ? "is" : "are")} needed, "
            + $"and {place} has {Count(best.Filesystems, "filesystem")} on {Count(best.Nodes, "node")}";
    }

    private static string Count(int number, string thing) => $"{number} {thing}{(number == 1 ? "" : "s")}";

    private static bool IsWanted(string group, PlacementRequest request) =>
        request.Group.Length == 0 || group == request.Group || group == $"{request.Space}.{request.Group}";

    internal static bool Fits(Candidate c, PlacementRequest request) =>
        c.Writable && c.Usable > request.Size && !request.Excluded.Contains(c.Fs) && !request.Beside.Contains(c.Fs);

    private static bool IsApart(Candidate c, List<Candidate> others, PlacementRequest request) =>
        others.TrueForAll(other => request.FailureDomainOf(other) != request.FailureDomainOf(c));

    /// <summary>
    /// Picks filesystems one by one, in distinct failure domains and if possible on distinct devices, by placement
    /// policy and then by the space's strategy.
    /// </summary>
    private static IEnumerable<FsId> Spread(List<Candidate> fitting, List<Candidate> there, PlacementRequest request)
    {
        var taken = new List<Candidate>(there);
        for (var n = 0; n < request.Replicas; n++)
        {
            var fresh = fitting.FindAll(c => IsApart(c, taken, request));
            if (fresh.Exists(c => !c.IsSuspect))
                fresh.RemoveAll(c => c.IsSuspect);
            if (request.FitsOneNode(fresh[0]) && fresh.Exists(c => !taken.Exists(c.SharesDeviceWith)))
                fresh.RemoveAll(c => taken.Exists(c.SharesDeviceWith));
            var best = fresh.Max(c => Score(c, taken, request, n));
            fresh.RemoveAll(c => Score(c, taken, request, n) < best);
            var next = Strategies.Choose(fresh, request.Turn, request.Round, n);
            if (request.IsDataHere && n == 0 && fresh.FindAll(c => IsLocalSubstitute(c, next)) is [_, ..] local)
                next = Strategies.Choose(local, request.Turn, request.Round, n);
            taken.Add(next);
            yield return next.Fs;
        }
    }

    /// <summary>Checks whether a local disk can replace the drawn one without harm to the balance.</summary>
    private static bool IsLocalSubstitute(Candidate c, Candidate drawn) =>
        c is { IsHere: true, Strategy: Strategy.Weighted }
        && !drawn.IsHere
        && c.Usable >= MinSpaceOfSubstitute * drawn.Usable
        && c.PendingCalls <= drawn.PendingCalls;

    /// <summary>
    /// Scores a candidate for the n-th replica, by proximity to the policy's geotag or distance from the chosen ones.
    /// </summary>
    internal static int Score(Candidate c, List<Candidate> taken, PlacementRequest request, int n) =>
        request.Policy.Kind switch
        {
            PlacementKind.Gathered => Geotags.Common(request.Policy.Geotag, c.Geotag),
            PlacementKind.Hybrid when n + 1 < request.Replicas => Geotags.Common(request.Policy.Geotag, c.Geotag),
            PlacementKind.Hybrid => -Geotags.Common(request.Policy.Geotag, c.Geotag),
            _ when taken.Count == 0 => Geotags.Common(request.ClientGeotag, c.Geotag),
            _ => -taken.Max(t => Geotags.Common(t.Geotag, c.Geotag)),
        };

    internal static Candidate PickWeighted(List<Candidate> from, ulong lot)
    {
        var free = from.ConvertAll(c => c.Usable);
        free.Sort();
        var max = Math.Max(MaxWeightOverMedian * free[free.Count / 2], MinWeightKept * free[^1]);
        var total = from.Sum(WeightOf);
        var mark = (lot >> 11) * (1.0 / (1UL << 53)) * total;
        foreach (var candidate in from)
        {
            mark -= WeightOf(candidate);
            if (mark < 0)
                return candidate;
        }
        return from[^1];

        double WeightOf(Candidate c) =>
            Math.Min(c.Usable, max) / (1 + (Math.Min(c.PendingCalls, MaxCountedCalls) / CallsAtHalfWeight));
    }

    /// <summary>
    /// Returns a warning if losing one node would make a file with stripes on these filesystems unreadable. Returns an
    /// empty string otherwise, and for replicas.
    /// </summary>
    public static string Weakness(
        PlacementRequest request,
        ImmutableArray<FsId> filesystems,
        IEnumerable<Candidate> candidates
    )
    {
        if (request.Parities == 0)
            return "";
        var (node, stripes) = StripePlacement.MaxOnNode(candidates.Where(c => filesystems.Contains(c.Fs)));
        return stripes > request.Parities
            ? $"files can't be read without node {node}: it has {stripes} of {filesystems.Length} stripes, and only {request.Parities} may be lost"
            : "";
    }

    private static (ImmutableArray<FsId>, Refusal?) Fail(Errno why, string text) => ([], new Refusal(why, text));
}

/// <summary>Orders group names numerically, so that <c>default.2</c> precedes <c>default.10</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupOrder : IComparer<string>
{
    public static readonly GroupOrder Instance = new();

    public int Compare(string? x, string? y)
    {
        var left = Split(x ?? "");
        var right = Split(y ?? "");
        var bySpace = string.CompareOrdinal(left.Space, right.Space);
        return bySpace != 0 ? bySpace : left.Index.CompareTo(right.Index);
    }

    private static (string Space, int Index) Split(string name)
    {
        var dot = name.LastIndexOf('.');
        return dot >= 0 && int.TryParse(name.AsSpan(dot + 1), out var index) ? (name[..dot], index) : (name, -1);
    }
}
