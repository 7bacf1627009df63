using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>The availability of a filesystem.</summary>
internal enum Presence
{
    Online = 1,

    /// <summary>The filesystem is offline, but is expected to return.</summary>
    Away = 2,

    /// <summary>The filesystem was declared dead, or has been offline for longer than the grace period.</summary>
    Dead = 3,
}

/// <summary>A location of a file as recorded in the namespace, and the known state of the copy there.</summary>
internal sealed record CopyLocation(FsId Fs, Presence Presence)
{
    public string Node { get; init; } = "";

    public string Group { get; init; } = "";

    /// <inheritdoc cref="Candidate.Device"/>
    public ulong Device { get; init; }

    /// <summary>A key that is equal for the copies on one device of a node.</summary>
    public (string Node, ulong Device, FsId Fs) DeviceKey => (Node, Device, Device == 0 ? Fs : default);

    public bool IsWritable { get; init; }

    public bool IsDraining { get; init; }

    public bool IsSuspect { get; init; }

    /// <summary>The used fraction of the filesystem, from 0 to 1.</summary>
    public double Filled { get; init; }

    /// <summary>The fault of the copy, which is also None if the copy has not been checked.</summary>
    public CopyFault Fault { get; init; }

    /// <summary>The index of the stripe, or null for a replica or if the copy has not been checked.</summary>
    public int? Stripe { get; init; }

    /// <summary>Whether the copy is damaged but may have intact blocks.</summary>
    public bool IsPartlyReadable =>
        Fault is CopyFault.Stripe or CopyFault.DiskChecksum or CopyFault.DiskSize or CopyFault.BlockChecksum;
}

/// <summary>The health of a file, from worst to best.</summary>
internal enum FileState
{
    /// <summary>Too few good copies exist to read the file.</summary>
    Lost = 1,

    /// <summary>The file is unreadable until offline filesystems return.</summary>
    Offline = 2,

    /// <summary>The file is readable, but has fewer good copies online than it should have.</summary>
    Degraded = 3,

    /// <summary>The file has all copies, but too many on one node or device although the group has others.</summary>
    Crowded = 4,

    /// <summary>The file has all its copies, and extra locations.</summary>
    Surplus = 5,

    Healthy = 6,
}

/// <summary>The locations of a file, divided into five categories.</summary>
/// <param name="Good">The copies to keep, best first.</param>
/// <param name="Surplus">The good copies beyond the layout's count, and duplicate stripes.</param>
internal sealed record FileHealth(
    LayoutId Layout,
    ImmutableArray<CopyLocation> Good,
    ImmutableArray<CopyLocation> Surplus,
    ImmutableArray<CopyLocation> Bad,
    ImmutableArray<CopyLocation> Offline,
    ImmutableArray<CopyLocation> Dead
)
{
    /// <summary>The number of copies to keep: that of the layout, unless a single server lacks the disks.</summary>
    public int Wanted { get; init; } = Layout.Stripes;

    /// <summary>Whether the file needs no location, because it is empty or stored on tape.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Whether a fill can still bring copies up to date that are no longer locations.</summary>
    public bool HasStaleCopies { get; init; }

    /// <summary>The filesystems, writable or not, that would be better for <see cref="Misplaced"/>.</summary>
    public ImmutableArray<FsId> BetterLocations { get; init; } = [];

    public IEnumerable<CopyLocation> All => [.. Good, .. Surplus, .. Bad, .. Offline, .. Dead];

    /// <summary>The number of further copies that may be lost. Negative if the file is unreadable.</summary>
    public int Spare => Good.Length - Layout.Needed;

    public FileState State
    {
        get
        {
            if (IsEmpty)
                return FileState.Healthy;
            if (Spare < 0)
                return Spare + Offline.Length < 0 && !HasStaleCopies ? FileState.Lost : FileState.Offline;
            if (Good.Length < Wanted)
                return FileState.Degraded;
            if (All.Count() > Good.Length)
                return FileState.Surplus;
            return BetterLocations.IsEmpty ? FileState.Healthy : FileState.Crowded;
        }
    }

    /// <summary>
    /// A good copy on a node that holds too many (several replicas, or more stripes than parities), or null if there is
    /// none.
    /// </summary>
    public CopyLocation? Misplaced =>
        Good.GroupBy(place => place.Node)
            .Where(node => node.Count() > (Layout.IsCoded ? Layout.Parities : 1))
            .MaxBy(node => node.Count())
            ?.Last();

    /// <summary>Checks whether moving a copy to a device of a node spreads the copies more evenly.</summary>
    public bool SpreadsBetter(CopyLocation from, string node, ulong device) =>
        node == from.Node
            ? HasOtherReplicaOn(from, from.Device) && !HasOtherReplicaOn(from, device)
            : Good.Count(place => place.Node == node) + 1 < Good.Count(place => place.Node == from.Node);

    /// <summary>Checks whether a device of a replica's node has another good replica.</summary>
    public bool HasOtherReplicaOn(CopyLocation replica, ulong device) =>
        !Layout.IsCoded
        && device != 0
        && Good.Any(other => other.Fs != replica.Fs && other.Node == replica.Node && other.Device == device);
}

/// <summary>Classifies the copies of a file. This is the only rule for which copies count as good.</summary>
internal static class ReplicaHealth
{
    /// <summary>Divides the locations into good, surplus, bad, offline and dead ones.</summary>
    /// <param name="wanted">See <see cref="FileHealth.Wanted"/>. Null for the layout's count.</param>
    public static FileHealth Classify(Content content, IReadOnlyCollection<CopyLocation> places, int? wanted = null)
    {
        var layout = content.Layout;
        var online = places
            .Where(place => place.Presence == Presence.Online)
            .ToLookup(place => place.Fault == CopyFault.None);
        var sound = BestFirst(online[true]);
        ImmutableArray<CopyLocation> good = layout.IsCoded
            ? [.. sound.DistinctBy(place => (place.Stripe, place.Stripe is null ? place.Fs : default))]
            : [.. sound.Take(wanted ?? layout.Stripes)];
        return new FileHealth(
            layout,
            good,
            [.. sound.Except(good)],
            [.. online[false]],
            [.. places.Where(place => place.Presence == Presence.Away)],
            [.. places.Where(place => place.Presence == Presence.Dead)]
        )
        {
            Wanted = wanted ?? layout.Stripes,
            IsEmpty = content.NeedsNoPlace,
            HasStaleCopies = content.StaleCopies.Any(),
        };
    }

    /// <summary>Orders copies best first: not draining, one per node and device, writable, on emptier disks.</summary>
    private static List<CopyLocation> BestFirst(IEnumerable<CopyLocation> places)
    {
        var sorted = places.OrderBy(place => (place.IsDraining, !place.IsWritable, place.Filled));
        return [.. Interleave(Interleave(sorted, place => place.DeviceKey), place => place.Node)];
    }

    /// <summary>Puts the first copy of every failure domain before the second copy of any.</summary>
    private static IEnumerable<CopyLocation> Interleave<TKey>(
        IEnumerable<CopyLocation> places,
        Func<CopyLocation, TKey> domainOf
    ) =>
        places
            .GroupBy(domainOf)
            .SelectMany(domain => domain.Select((place, rank) => (Place: place, Rank: rank)))
            .OrderBy(x => (x.Place.IsDraining, x.Rank, !x.Place.IsWritable, x.Place.Filled))
            .Select(x => x.Place);
}
