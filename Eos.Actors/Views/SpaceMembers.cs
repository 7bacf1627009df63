using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>The filesystems of one space by group. It follows each report, so no open looks through all.</summary>
/// <param name="Groups">Those with filesystems, in the order of their turns.</param>
/// <param name="Used">Bytes on all of them.</param>
/// <param name="Willing">How many take new files as long as they are heard.</param>
internal sealed record SpaceMembers(
    ImmutableSortedSet<string> Groups,
    ImmutableDictionary<string, ImmutableSortedSet<FsId>> ByGroup,
    ulong Used,
    int Willing
)
{
    public static readonly SpaceMembers None = new(
        ImmutableSortedSet.Create<string>(Comparer<string>.Create(CompareGroups)),
        ImmutableDictionary<string, ImmutableSortedSet<FsId>>.Empty,
        0,
        0
    );

    public IEnumerable<FsId> All => ByGroup.Values.SelectMany(group => group);

    /// <summary>The spaces after one filesystem has changed. Null: it is not registered.</summary>
    public static ImmutableDictionary<string, SpaceMembers> Change(
        ImmutableDictionary<string, SpaceMembers> spaces,
        ViewState.Heard? before,
        ViewState.Heard? after
    )
    {
        var (from, to) = (before?.Report.Identity, after?.Report.Identity);
        var moves = (from?.Space, from?.Group) != (to?.Space, to?.Group);
        if (before is not null)
        {
            var rest = spaces[from!.Space].Count(before, -1);
            rest = moves ? rest.WithGroup(from.Group, rest.ByGroup[from.Group].Remove(from.Id)) : rest;
            spaces = rest.Groups.IsEmpty ? spaces.Remove(from.Space) : spaces.SetItem(from.Space, rest);
        }

        if (after is null)
            return spaces;
        var more = spaces.GetValueOrDefault(to!.Space, None).Count(after, 1);
        more = moves ? more.WithGroup(to.Group, more.ByGroup.GetValueOrDefault(to.Group, []).Add(to.Id)) : more;
        return spaces.SetItem(to.Space, more);
    }

    private static int CompareGroups(string x, string y) =>
        GroupOrder.Instance.Compare(x, y) is not 0 and var order ? order : string.CompareOrdinal(x, y);

    private SpaceMembers Count(ViewState.Heard fs, int sign) =>
        this with
        {
            Used = sign > 0 ? Used + fs.Report.Usage.Used : Used - fs.Report.Usage.Used,
            Willing = Willing + (fs.At is { } at && ViewRules.IsWritable(fs, at, TimeSpan.Zero) ? sign : 0),
        };

    private SpaceMembers WithGroup(string name, ImmutableSortedSet<FsId> members) =>
        members.IsEmpty
            ? this with
            {
                Groups = Groups.Remove(name),
                ByGroup = ByGroup.Remove(name),
            }
            : this with
            {
                Groups = Groups.Add(name),
                ByGroup = ByGroup.SetItem(name, members),
            };
}
