using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>A filesystem that might take new bytes, as placement sees it. Byte counts in bytes.</summary>
/// <param name="Node">The node that it belongs to, by the address of its data port.</param>
/// <param name="Geotag">Where the node stands, from the large to the small: `geneva::building513`.</param>
/// <param name="Writable">On, booted, online and not draining.</param>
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
    /// <summary>What may still be used.</summary>
    public ulong Usable => Free > Headroom ? Free - Headroom : 0;

    /// <summary>It would be writable if its server were running.</summary>
    internal bool IsDown { get; init; }

    /// <summary>Its node is about to restart: uploads go there only if they must.</summary>
    internal bool IsAvoided { get; init; }

    /// <summary>That of its space.</summary>
    internal Strategy Strategy { get; init; }
}

/// <summary>What is wanted: so many filesystems of one group, each on another node.</summary>
/// <param name="Size">Bytes that each of them gets.</param>
/// <param name="Turn">Grows with every placement: groups and filesystems take turns.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlacementRequest(string Space, int Replicas, ulong Size, ulong Turn)
{
    /// <summary>Not these: the client could not reach them.</summary>
    public ImmutableArray<FsId> Excluded { get; init; } = [];

    /// <summary>Only this group, by its name or its number in the space; empty: any.</summary>
    public string Group { get; init; } = "";

    /// <summary>How the replicas stand to each other.</summary>
    public PlacementPolicy Policy { get; init; } = PlacementPolicy.Scattered;

    /// <summary>
    /// Replicas that are there already: the new ones go to their group, to other nodes, and away from where they stand.
    /// </summary>
    public ImmutableArray<FsId> Beside { get; init; } = [];

    /// <summary>
    /// The filesystems get stripes, of which so many may be lost: several may be on one node, but no more than that
    /// where it can be kept. 0: they get replicas.
    /// </summary>
    public int Parities { get; init; }

    /// <summary>The first of scattered replicas goes as near to it as possible. Empty: it is not known.</summary>
    internal string ClientGeotag { get; init; } = "";

    /// <summary>How often each group has had its turn.</summary>
    internal ulong Round { get; init; }

    /// <summary>What filesystems for a new file of so many bytes have to be.</summary>
    public static PlacementRequest For(string space, LayoutId layout, ulong size, ulong turn) =>
        new(space, layout.Stripes, layout.IsCoded ? size / (ulong)layout.Needed : size, turn)
        {
            Parities = layout.IsCoded ? layout.Parities : 0,
        };
}

/// <summary>
/// Chooses where new bytes go: all replicas of a file within one group, each on another node, spread over places with
/// different geotags as far as there are. Groups take turns; within a group the emptier filesystem is likelier to be
/// taken.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Placement
{
    /// <summary>
    /// The filesystems, head first. Refusals: ENOSPC when no group has room on so many nodes, ENONET when nothing
    /// writable is there at all.
    /// </summary>
    public static (ImmutableArray<FsId> Chosen, Refusal? Refusal) Choose(
        PlacementRequest request,
        IReadOnlyCollection<Candidate> candidates
    )
    {
        var space = candidates.Where(c => c.Space == request.Space).ToList();
        if (space.Count == 0)
            return Refuse(Errno.NoSpace, $"space '{request.Space}' has no filesystem");
        if (!space.Any(c => c.Writable))
            return Refuse(Errno.NoNetwork, $"no filesystem of space '{request.Space}' is online and writable");

        var there = space.Where(c => request.Beside.Contains(c.Fs)).ToList();
        var groups = space
            .GroupBy(c => c.Group)
            .Where(g => IsWanted(g.Key, request))
            .Where(g => there.Count == 0 || g.Any(there.Contains))
            .OrderBy(g => g.Key, GroupOrder.Instance)
            .ToList();
        return ChooseInTurn(request, groups.Count, index => groups[index], there);
    }

    /// <summary>From the group whose turn it is, else from the next that can take the file.</summary>
    /// <param name="groupAt">Is asked only for groups that are tried.</param>
    /// <param name="there">Filesystems that have the file already.</param>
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
            var fitting = group
                .Where(c => Fits(c, request) && there.All(t => t.Node != c.Node))
                .OrderBy(c => c.Fs)
                .ToList();
            if (fitting.Select(c => c.Node).Distinct().Count() >= request.Replicas)
                return ([.. Spread(fitting, there, request)], null);
        }
        return Refuse(
            Errno.NoSpace,
            $"no group of space '{request.Space}' has {request.Replicas} filesystem(s) on different nodes with "
                + $"room for {request.Size} bytes"
        );
    }

    /// <summary>Why there are too few nodes for new files at this moment; null: there are enough.</summary>
    public static string? Shortage(PlacementRequest request, IEnumerable<Candidate> candidates)
    {
        var groups = candidates
            .Where(c => c.Space == request.Space && IsWanted(c.Group, request) && Fits(c, request))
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

    /// <summary>
    /// One after the other by chance weighted with room: never a node that has one, and where the policy wants it.
    /// </summary>
    private static IEnumerable<FsId> Spread(List<Candidate> fitting, List<Candidate> there, PlacementRequest request)
    {
        var taken = new List<Candidate>(there);
        for (var n = 0; n < request.Replicas; n++)
        {
            var fresh = fitting.Where(c => taken.All(t => t.Node != c.Node)).ToList();
            var best = fresh.Max(c => Merit(c, taken, request, n));
            var next = Strategies.Choose(
                [.. fresh.Where(c => Merit(c, taken, request, n) == best)],
                request.Turn,
                request.Round,
                n
            );
            taken.Add(next);
            yield return next.Fs;
        }
    }

    /// <summary>
    /// Near the policy's geotag, if that counts for the n-th replica, else away from those that are taken.
    /// </summary>
    internal static int Merit(Candidate c, List<Candidate> taken, PlacementRequest request, int n) =>
        request.Policy.Kind switch
        {
            PlacementKind.Gathered => Geotags.Common(request.Policy.Geotag, c.Geotag),
            PlacementKind.Hybrid when n + 1 < request.Replicas => Geotags.Common(request.Policy.Geotag, c.Geotag),
            PlacementKind.Hybrid => -Geotags.Common(request.Policy.Geotag, c.Geotag),
            _ when taken.Count == 0 => Geotags.Common(request.ClientGeotag, c.Geotag),
            _ => -taken.Max(t => Geotags.Common(t.Geotag, c.Geotag)),
        };

    internal static Candidate Draw(List<Candidate> from, ulong lot)
    {
        var total = from.Sum(c => (double)c.Usable);
        var mark = (lot >> 11) * (1.0 / (1UL << 53)) * total;
        foreach (var candidate in from)
        {
            mark -= candidate.Usable;
            if (mark < 0)
                return candidate;
        }
        return from[^1];
    }

    /// <summary>
    /// Why the loss of one node makes a file unreadable that has stripes on these filesystems; empty: it does not, or
    /// the file has replicas.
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
            ? $"files can't be read without node {node}: it has {stripes} of {filesystems.Length} stripes, and "
                + $"{request.Parities} may be lost"
            : "";
    }

    private static (ImmutableArray<FsId>, Refusal?) Refuse(Errno why, string text) => ([], new Refusal(why, text));
}

/// <summary>`default.2` before `default.10`.</summary>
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
