using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Views;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>Implements <c>group set|rm</c>.</summary>
internal static class GroupVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("group", "set", AdminRight.Root, Set),
        new("group", "rm", AdminRight.Root, Remove),
    ];

    private static AdminVerdict Set(AdminFacts f)
    {
        var name = f.Word(0);
        var status = f.Word(1);
        if (!ViewConfigHelpers.IsName(name))
            return Refuse(Errno.Invalid, $"'{name}' is not a valid group name");
        return status is "on" or "off" or "drain"
            ? Change(_ => WithStatus(f, name, status), $"success: group '{name}' is {status}")
            : Refuse(Errno.Invalid, $"group set takes on, off or drain, not '{status}'");
    }

    /// <summary>Sets a group's status, and clears the group drain's progress on its filesystems.</summary>
    public static Revision WithStatus(AdminFacts f, string group, string status) =>
        f
            .View.Filesystems.Values.Where(fs => fs.Report.Identity.Group == group)
            .Where(fs =>
                fs.Report.Status
                    is not (
                        FstProtocol.ConfigStatus.Empty
                        or FstProtocol.ConfigStatus.Drain
                        or FstProtocol.ConfigStatus.DrainDead
                    )
            )
            .Aggregate(
                ViewConfigHelpers.Set(
                    f,
                    f.Instance,
                    ViewConfiguration.Group,
                    group,
                    ViewConfiguration.StatusKey,
                    status
                ),
                (revision, fs) => revision.WithoutDrain(fs.Report.Identity.Id)
            );

    private static AdminVerdict Remove(AdminFacts f)
    {
        var name = f.Word(0);
        if (f.View.Filesystems.Values.Any(h => h.Report.Identity.Group == name))
            return Refuse(Errno.Busy, $"group '{name}' still has filesystems");
        return f.View.Configuration.Groups.ContainsKey(name)
            ? Change(
                now => ViewConfigHelpers.Clear(f, now, ViewConfiguration.Group, name),
                $"success: removed group '{name}'"
            )
            : Refuse(Errno.NoEntry, $"there is no group '{name}'");
    }
}
