using Eos.Instance;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>geosched</c>, which shows filesystem geotags and disables placement by geotag.</summary>
internal static class GeoschedVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("geosched", "show", AdminRight.Administrator, Show),
        new("geosched", "disabled", AdminRight.Root, Disable),
    ];

    private static AdminVerdict Show(AdminFacts f)
    {
        if (f.Word(0) is not ("tree" or "snapshot"))
            return Refuse(Errno.NotSupported, "geosched show takes tree or snapshot: the scheduler has no parameters");

        return Rows(
            from fs in ViewRules
                .Candidates(f.View, f.Now, f.Settings.OfflineAfter)
                .OrderBy(fs => fs.Group, GroupOrder.Instance)
                .ThenBy(fs => fs.Geotag, StringComparer.Ordinal)
            where f.Word(1) is "" || f.Word(1) == fs.Group
            select AdminRecord
                .Empty.Add("group", fs.Group)
                .Add("geotag", fs.Geotag)
                .Add("node", fs.Node)
                .Add("fsid", fs.Fs.Value)
                .Add("placement", fs.Writable ? "on" : "off")
                .Add("free", fs.Usable)
        );
    }

    /// <summary>Handles <c>geosched disabled add|rm|show GEOTAG OPTYPE GROUP</c>.</summary>
    private static AdminVerdict Disable(AdminFacts f)
    {
        if (f.Word(0) == "show")
            return Rows(
                DisabledBranch
                    .All(f.View.Configuration)
                    .Select(branch =>
                        AdminRecord.Empty.Add("geotag", branch.Geotag).Add("optype", "plct").Add("group", branch.Group)
                    )
            );
        if (f.Request.Arguments is not [("add" or "rm") and var verb, var geotag, var optype, var group])
            return Refuse(Errno.Invalid, "geosched disabled takes 'show' or 'add|rm GEOTAG plct GROUP'");
        if (optype is not ("plct" or "*"))
            return Refuse(
                Errno.NotSupported,
                $"'{optype}' can't be disabled; only plct (the placement of new copies) can"
            );
        if (new[] { geotag, group }.FirstOrDefault(arg => arg != "*" && !ViewConfigHelpers.IsName(arg)) is { } bad)
            return Refuse(Errno.Invalid, $"'{bad}' is not a valid geotag or group");

        var key = ViewConfigHelpers.Key(f, ViewConfiguration.Space, LayoutPolicy.DefaultSpace, DisabledBranch.Key);
        var named = new DisabledBranch(geotag, group);
        return Change(
            Revise,
            $"success: placement is {(verb == "add" ? "disabled" : "enabled")} for geotag {geotag} in group {group}"
        );

        Revision Revise(InstanceState now)
        {
            var branches = DisabledBranch.Parse(now[ViewConfiguration.Section, key] ?? "");
            if (!branches.Remove(named) && verb == "rm")
                return Revision.Refuse(Errno.NoEntry, $"geotag {geotag} is not disabled in group {group}");
            return Revision.None.And(
                ViewConfiguration.Section,
                key,
                DisabledBranch.TextOf(verb == "add" ? [.. branches, named] : branches)
            );
        }
    }
}
