using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>Advises smaller groups in <c>eos health</c>. A large group works, so the status stays OK.</summary>
internal static class GroupAdvice
{
    private const int MinDisks = 48;

    /// <summary>With fewer nodes, a group of one disk per node has no disk to rebuild a replica on.</summary>
    private const int MinNodes = 3;

    public static IEnumerable<string> Lines(ViewState view) =>
        from pair in view
            .Spaces.Values.SelectMany(space => space.ByGroup)
            .OrderBy(pair => pair.Key, GroupOrder.Instance)
        let space = ViewConfiguration.SpaceOf(pair.Key)
        where space != FsPlaces.Spare && view.Configuration.GroupStatus(pair.Key) == "on"
        let disks = pair.Value.Entries.Count()
        let nodes = pair.Value.Entries.DistinctBy(disk => disk.Node).Count()
        where disks >= MinDisks && nodes >= MinNodes && disks >= 2 * nodes
        select $"advice: group {pair.Key} has {disks} disks on {nodes} nodes, so disks that fail together are likely "
            + $"to hold copies of the same files. {Remedy(view, space)}";

    private static string Remedy(ViewState view, string space) =>
        view.Configuration.IsOn(space, AutoGroups.Key)
            ? "Split it as the guide \"Plan a large site\" describes."
            : $"See the guide \"Plan a large site\" on 'eos space config {space} space.{AutoGroups.Key}=on'.";
}
