using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>The filesystems of a space by group, updated with each report so that opens need no scan.</summary>
/// <param name="Groups">The non-empty groups, in round-robin order.</param>
/// <param name="Used">The bytes used on all filesystems of the space.</param>
/// <param name="WritableCount">The number of filesystems that accept new files as long as they keep reporting.</param>
internal sealed record SpaceMembers(
    ImmutableSortedSet<string> Groups,
    ImmutableDictionary<string, GroupMembers> ByGroup,
    ulong Used,
    int WritableCount
)
{
    public static readonly SpaceMembers None = new(
        ImmutableSortedSet.Create<string>(Comparer<string>.Create(CompareGroups)),
        ImmutableDictionary<string, GroupMembers>.Empty,
        0,
        0
    );

    public SpaceExtent Extent =>
        DisksByNode.Count != 1 ? SpaceExtent.SeveralNodes
        : DisksByNode.Values.First() == 1 ? SpaceExtent.OneDisk
        : SpaceExtent.OneNode;

    private ImmutableDictionary<string, int> DisksByNode { get; init; } = [];

    public IEnumerable<FsId> All => ByGroup.Values.SelectMany(group => group.Entries).Select(seat => seat.Fs);

    /// <summary>Returns the spaces after a filesystem changed. A null state means that it is not registered.</summary>
    public static ImmutableDictionary<string, SpaceMembers> Change(
        ImmutableDictionary<string, SpaceMembers> spaces,
        ViewState.Heard? before,
        ViewState.Heard? after
    )
    {
        var (from, to) = (before?.Report.Identity, after?.Report.Identity);
        if (from is not null && to is not null && (from.Space, from.Group) != (to.Space, to.Group))
            return Change(Change(spaces, before, null), null, after);
        if ((from ?? to) is not { } fs)
            return spaces;

        var space = spaces.GetValueOrDefault(fs.Space, None).Change(fs.Group, before, after);
        return space.Groups.IsEmpty ? spaces.Remove(fs.Space) : spaces.SetItem(fs.Space, space);
    }

    private static int CompareGroups(string x, string y) =>
        GroupOrder.Instance.Compare(x, y) is not 0 and var order ? order : string.CompareOrdinal(x, y);

    private static int CountWritable(ViewState.Heard? fs) =>
        fs?.At is { } at && ViewRules.IsWritable(fs, at, TimeSpan.Zero) ? 1 : 0;

    private SpaceMembers Change(string name, ViewState.Heard? before, ViewState.Heard? after)
    {
        var was = ByGroup.GetValueOrDefault(name, GroupMembers.None);
        var group = was.Change(before, after);
        var groups = was.Rows.IsEmpty ? Groups.Add(name) : Groups;
        return new SpaceMembers(
            group.Rows.IsEmpty ? groups.Remove(name) : groups,
            group.Rows.IsEmpty ? ByGroup.Remove(name) : ByGroup.SetItem(name, group),
            Used - was.Used + group.Used,
            WritableCount - CountWritable(before) + CountWritable(after)
        )
        {
            DisksByNode = CountDisks(before?.Report.Identity, after?.Report.Identity),
        };
    }

    private ImmutableDictionary<string, int> CountDisks(FstProtocol.FsIdentity? from, FstProtocol.FsIdentity? to)
    {
        var counts = DisksByNode;
        if ((from?.Host, from?.Port) == (to?.Host, to?.Port))
            return counts;

        if (from?.Node is { } left)
            counts = counts[left] == 1 ? counts.Remove(left) : counts.SetItem(left, counts[left] - 1);
        return to?.Node is { } joined ? counts.SetItem(joined, counts.GetValueOrDefault(joined) + 1) : counts;
    }
}
