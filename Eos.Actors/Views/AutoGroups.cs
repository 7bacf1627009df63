using System.Globalization;
using static Eos.Fst.FstProtocol;

namespace Eos.Views;

/// <summary>Implements <c>space.autogroup</c>, which puts new disks into groups with one disk per node.</summary>
internal static class AutoGroups
{
    public const string Key = "autogroup";

    /// <summary>Returns the first group that is neither full nor drained, and has no disk of the node.</summary>
    /// <param name="defaultGroup">The node's own group, which names the space and applies if the switch is off.</param>
    public static string Choose(ViewState view, string node, string defaultGroup)
    {
        var configuration = view.Configuration;
        var space = ViewConfiguration.SpaceOf(defaultGroup);
        if (space == FsPlaces.Spare || !configuration.IsOn(space, Key))
            return defaultGroup;

        var maxSize = FsPlaces.ReadSpaceInt(view, space, ViewConfiguration.GroupSizeKey);
        var nodesByGroup = view
            .Filesystems.Values.Where(disk => !IsLeaving(disk.Report))
            .ToLookup(disk => disk.Report.Identity.Group, disk => disk.Report.Identity.Node);
        return Enumerable
            .Range(0, int.MaxValue)
            .Select(index => string.Create(CultureInfo.InvariantCulture, $"{space}.{index}"))
            .Where(group =>
                configuration.GroupKeys(group).GetValueOrDefault(ViewConfiguration.StatusKey)
                    is not ("drain" or "drained" or "drainfailed")
            )
            .Where(group => maxSize == 0 || nodesByGroup[group].Count() < maxSize)
            .First(group => !nodesByGroup[group].Contains(node));
    }

    /// <summary>A disk that is drained leaves its place in the group to its successor.</summary>
    private static bool IsLeaving(FsReport disk) =>
        disk.Status is ConfigStatus.Drain or ConfigStatus.DrainDead or ConfigStatus.Empty;
}
