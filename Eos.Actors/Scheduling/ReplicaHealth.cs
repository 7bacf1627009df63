using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>Whether a filesystem gives what it has.</summary>
internal enum Presence
{
    Online = 1,

    /// <summary>It does not serve now, and is waited for.</summary>
    Away = 2,

    /// <summary>It was declared dead, or has been away for longer than the grace time.</summary>
    Dead = 3,
}

/// <summary>A filesystem that the namespace names for a file, and what is known of the copy there.</summary>
internal sealed record FilePlace(FsId Fs, Presence Presence)
{
    public string Node { get; init; } = "";

    public string Group { get; init; } = "";

    public bool IsWritable { get; init; }

    public bool IsDraining { get; init; }

    /// <summary>The used part of the filesystem, 0 to 1.</summary>
    public double Filled { get; init; }

    /// <summary>None also if nobody has looked.</summary>
    public CopyFault Fault { get; init; }

    /// <summary>Which stripe lies there; null: a replica, or nobody has looked.</summary>
    public int? Stripe { get; init; }

    /// <summary>The copy is damaged, but some of its blocks may be intact.</summary>
    public bool IsPartlyReadable =>
        Fault is CopyFault.Stripe or CopyFault.DiskChecksum or CopyFault.DiskSize or CopyFault.BlockChecksum;
}

/// <summary>How a file is, the worst first.</summary>
internal enum FileState
{
    /// <summary>Too few good copies exist to read it.</summary>
    Lost = 1,

    /// <summary>It can be read again when filesystems return.</summary>
    Offline = 2,

    /// <summary>It can be read, and has fewer good copies online than its layout.</summary>
    Degraded = 3,

    /// <summary>It has all its copies, but too many on one node, and its group has disks on other nodes.</summary>
    Crowded = 4,

    /// <summary>It has all its copies, and further places.</summary>
    Surplus = 5,

    Healthy = 6,
}

/// <summary>The places of a file, each in one of five kinds.</summary>
/// <param name="Good">The copies to keep, the best first.</param>
/// <param name="Surplus">Good copies beyond the layout, and stripes that are there twice.</param>
internal sealed record FileHealth(
    LayoutId Layout,
    ImmutableArray<FilePlace> Good,
    ImmutableArray<FilePlace> Surplus,
    ImmutableArray<FilePlace> Bad,
    ImmutableArray<FilePlace> Away,
    ImmutableArray<FilePlace> Dead
)
{
    /// <summary>The file has no bytes, or has them on tape, and needs no place.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Filesystems, writable now or not, that would be a better place for <see cref="Misplaced"/>.</summary>
    public ImmutableArray<FsId> BetterPlaces { get; init; } = [];

    public IEnumerable<FilePlace> All => [.. Good, .. Surplus, .. Bad, .. Away, .. Dead];

    /// <summary>How many more copies can be lost; below 0 the file can't be read.</summary>
    public int Spare => Good.Length - Layout.Needed;

    public FileState State
    {
        get
        {
            if (IsEmpty)
                return FileState.Healthy;
            if (Spare < 0)
                return Spare + Away.Length < 0 ? FileState.Lost : FileState.Offline;
            if (Good.Length < Layout.Stripes)
                return FileState.Degraded;
            if (All.Count() > Good.Length)
                return FileState.Surplus;
            return BetterPlaces.IsEmpty ? FileState.Healthy : FileState.Crowded;
        }
    }

    /// <summary>
    /// A good copy on a node that has more of them than the file should lose at once: two replicas, or more stripes
    /// than parities. Null: there is none.
    /// </summary>
    public FilePlace? Misplaced =>
        Good.GroupBy(place => place.Node)
            .Where(node => node.Count() > (Layout.IsCoded ? Layout.Parities : 1))
            .MaxBy(node => node.Count())
            ?.Last();

    /// <summary>Whether the copies are spread more evenly after a move between these nodes.</summary>
    public bool SpreadsBetter(string fromNode, string toNode) =>
        Good.Count(place => place.Node == toNode) + 1 < Good.Count(place => place.Node == fromNode);
}

/// <summary>The one rule that says which copies of a file count. Pure.</summary>
internal static class ReplicaHealth
{
    public static FileHealth Judge(Content content, IReadOnlyCollection<FilePlace> places)
    {
        var layout = content.Layout;
        var online = places
            .Where(place => place.Presence == Presence.Online)
            .ToLookup(place => place.Fault == CopyFault.None);
        var sound = BestFirst(online[true]);
        ImmutableArray<FilePlace> good = layout.IsCoded
            ? [.. sound.DistinctBy(place => (place.Stripe, place.Stripe is null ? place.Fs : default))]
            : [.. sound.Take(layout.Stripes)];
        return new FileHealth(
            layout,
            good,
            [.. sound.Except(good)],
            [.. online[false]],
            [.. places.Where(place => place.Presence == Presence.Away)],
            [.. places.Where(place => place.Presence == Presence.Dead)]
        )
        {
            IsEmpty = content.NeedsNoPlace,
        };
    }

    /// <summary>Worth keeping: not on a disk that is drained, one on each node, writable, on an emptier disk.</summary>
    private static List<FilePlace> BestFirst(IEnumerable<FilePlace> places) =>
        [
            .. places
                .OrderBy(place => (place.IsDraining, !place.IsWritable, place.Filled))
                .GroupBy(place => place.Node)
                .SelectMany(node => node.Select((place, rank) => (Place: place, Rank: rank)))
                .OrderBy(x => (x.Place.IsDraining, x.Rank, !x.Place.IsWritable, x.Place.Filled))
                .Select(x => x.Place),
        ];
}
