using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Chooses a filesystem's group by the <c>groupsize</c> and <c>groupmod</c> rules of EOS.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FsPlaces
{
    /// <summary>The space for unused disks, which has no groups.</summary>
    public const string Spare = "spare";

    /// <summary>
    /// Returns the named group, or the first group of the named space that is not full and has no filesystem of the
    /// node. Fails with ENOENT if the space does not exist, or EINVAL if no group qualifies.
    /// </summary>
    /// <param name="target"><c>space</c> or <c>space.index</c>.</param>
    /// <param name="force">Whether to accept a group that is full or already includes the node.</param>
    public static (string Group, Refusal? Refusal) Choose(
        ViewState s,
        string target,
        string node,
        FsId? self,
        bool force
    )
    {
        var dot = target.LastIndexOf('.');
        var isGroup = dot > 0 && Digits.TryParse(target.AsSpan(dot + 1), out int _);
        var space = isGroup ? target[..dot] : target;
        if (space == Spare)
            return (Spare, null);
        if (!IsSpace(s, space))
            return ("", new Refusal(Errno.NoEntry, $"there is no space '{space}'"));
        if (isGroup)
            return CheckGroup(s, target, node, self) is { } why && !force ? ("", why) : (target, null);

        var groups = Math.Max(1, ReadSpaceInt(s, space, ViewConfiguration.GroupModKey));
        for (var i = 0; i < groups; i++)
        {
            var group = $"{space}.{i.ToString(CultureInfo.InvariantCulture)}";
            if (CheckGroup(s, group, node, self) is null)
                return (group, null);
        }
        return force
            ? ($"{space}.0", null)
            : (
                "",
                new Refusal(
                    Errno.Invalid,
                    $"no group of space '{space}' has room for a filesystem of {node}: each group allowed by groupmod has reached groupsize or already has a filesystem of that node"
                )
            );
    }

    private static Refusal? CheckGroup(ViewState s, string group, string node, FsId? self)
    {
        var members = s
            .Filesystems.Values.Where(h => h.Report.Identity.Group == group && h.Report.Identity.Id != self)
            .ToList();
        var size = ReadSpaceInt(s, ViewConfiguration.SpaceOf(group), ViewConfiguration.GroupSizeKey);
        if (size > 0 && members.Count >= size)
            return new Refusal(Errno.Invalid, $"group '{group}' is full: it already has {size} filesystems");
        return members.Any(h => h.Report.Identity.Node == node)
            ? new Refusal(Errno.Invalid, $"group '{group}' already has a filesystem of {node}")
            : null;
    }

    private static bool IsSpace(ViewState s, string space) =>
        space == LayoutPolicy.DefaultSpace
        || s.Configuration.Spaces.ContainsKey(space)
        || s.Filesystems.Values.Any(h => h.Report.Identity.Space == space);

    internal static int ReadSpaceInt(ViewState s, string space, string key) =>
        Digits.Parse<int>(s.Configuration.SpaceKeys(space).GetValueOrDefault(key)) ?? 0;
}
