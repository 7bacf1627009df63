using Eos.Instance;
using Eos.Kernel;
using Eos.Roster;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>site ls|home</c>, and the site summary of <c>health</c>.</summary>
internal static class SiteVerbs
{
    private const string Default = "auto";

    public static readonly AdminVerb[] All =
    [
        new("site", "ls", AdminRight.Administrator, f => new Consult(roster => List(roster, f.View))),
        new("site", "home", AdminRight.Root, f => new Consult(roster => SetHome(roster, f.Word(0)))),
    ];

    /// <summary>Returns the site summary for <c>eos health</c>, or no lines if there is only one site.</summary>
    public static IEnumerable<string> HealthLines(HealthReport report)
    {
        if (
            report is not { Roster: { } roster, Places.View: var view }
            || Sites.Of(roster) is not { Names.Length: > 1 } sites
        )
            return [];
        var isSurvived = sites.Names.ToLookup(site =>
            report.Tolerance.Disks > 0 && sites.KeepsMetadataWithout(site) && KeepsGroupsWithout(site, view)
        );
        return
        [
            (isSurvived[true].Any(), isSurvived[false].Any()) switch
            {
                (true, false) => "sites: the instance survives the loss of any one site",
                (true, true) => $"sites: the instance survives the loss of {Join(true)}, but not of {Join(false)}",
                _ => "sites: the instance would not survive the loss of any site",
            },
        ];

        string Join(bool survived) => string.Join(" or ", isSurvived[survived]);
    }

    /// <summary>
    /// Checks whether every group has a disk at another site, since a file's replicas are all in one group.
    /// </summary>
    private static bool KeepsGroupsWithout(string site, ViewState view) =>
        view
            .Spaces.Values.SelectMany(space => space.ByGroup.Values)
            .All(group => group.Entries.Any(seat => Scheduling.Geotags.SiteOf(seat.Geotag) != site));

    private static AdminVerdict List(RosterState roster, ViewState view)
    {
        var sites = Sites.Of(roster);
        var leader = roster.Running.FirstOrDefault(info => info.Voters.Length > 0)?.Site;
        return Rows(
            sites.Names.Select(site =>
                AdminRecord
                    .Empty.Add("site", site)
                    .Add("home", YesOrNo(site == sites.Home))
                    .Add("nodes", (ulong)roster.NodeInfos.Count(info => info.Site == site))
                    .Add("running", (ulong)roster.Running.Count(info => info.Site == site))
                    .Add("voters", (ulong)sites.CountVoters(site))
                    .Add("leader", YesOrNo(site == leader))
                    .Add("master", YesOrNo(site == sites.SiteOf(roster.Master)))
                    .Add("metadata.survive", YesOrNo(sites.KeepsMetadataWithout(site)))
                    .Add("groups.survive", YesOrNo(KeepsGroupsWithout(site, view)))
            )
        );

        static string YesOrNo(bool value) => value ? "yes" : "no";
    }

    private static AdminVerdict SetHome(RosterState roster, string site)
    {
        var names = Sites.Of(roster).Names;
        if (site is not (Default or Sites.NoHome) && !names.Contains(site))
            return Refuse(
                Errno.NoEntry,
                $"no node is at site '{site}'; use {string.Join(", ", names.Append(Default))} or {Sites.NoHome}"
            );
        var named = site == Default ? null : site;
        var home = Sites.Of(roster with { ConfiguredHome = named ?? "" }).Home;
        return new Amend(
            Revision.None.AndRow(Sites.HomeRow, named) with
            {
                Note = $"site home {site}",
            },
            Say(home.Length > 0 ? $"success: the home site is {home}" : "success: there is no home site")
        );
    }
}
