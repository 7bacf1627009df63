using Eos.Journal;
using Eos.Roster;

namespace Eos.Admin;

/// <summary>Pure rules for the <c>eos health</c> warnings about offline nodes and metadata store members.</summary>
internal static class MemberHealthRules
{
    public static IEnumerable<HealthProblem> Problems(RosterState roster)
    {
        if (roster.Offline.Select(info => UniqueName(roster, info)).ToList() is [var first, ..] away)
            yield return Warning(
                $"{HealthRules.FormatSubject("node", away)} offline",
                $"Start the node. If it is permanently lost, run 'eos node replace {first}'."
            );
        if (OfflineVoters(roster).Select(place => NameOf(roster, place)).ToList() is [_, ..] voters)
            yield return Warning(
                $"{HealthRules.FormatSubject("voter", voters)} missing from the metadata store",
                "See 'eos qdb ls'. Start or replace the node. If it is running, see 'One node has lost its metadata' in the runbook."
            );
        if (roster.NodeInfos.Length > 2 && roster.Running.Any(ReportsTwoVoters))
            yield return Warning(
                "the metadata store has only two voters, and stops if either fails",
                "See 'eos qdb ls'. Wait for a candidate, or add a node with the role qdb by 'eos qdb add NODE'."
            );
        foreach (var info in roster.Running.Where(info => info.MemberTrouble.Length > 0))
            yield return Warning(
                $"the metadata member on {info.Name} is unhealthy: {info.MemberTrouble}",
                "See 'eos qdb ls' and the node's log."
            );
        foreach (var info in roster.Running.Where(info => info.Problem.Length > 0))
            yield return Warning($"{info.Name} can't write to its data folder: {info.Problem}", "Check its disk.");
        if (roster.Running.Where(info => info.IsStarved).Select(info => info.Name).ToList() is [_, ..] starved)
            yield return Warning(
                $"{HealthRules.FormatSubject("node", starved)} probably starved of CPU: sessions are renewed late",
                LateRenewals.Remedy
            );
    }

    /// <summary>Returns how many more nodes may fail while a voter majority and one gateway remain.</summary>
    public static int NodeTolerance(RosterState roster)
    {
        var voters = roster.Voters.Count;
        var spare = voters - UnreliableVoters(roster).Count() - ((voters / 2) + 1);
        return Math.Max(0, Math.Min(spare, roster.Gateways.Length - 1));
    }

    /// <summary>Returns the addresses of the voters that are offline or have disk or data errors.</summary>
    public static IEnumerable<string> UnreliableVoters(RosterState roster)
    {
        var troubled = roster.Running.Where(info => info.MemberTrouble.Length > 0).Select(info => info.Address);
        return OfflineVoters(roster).Union(roster.Voters.Intersect(troubled));
    }

    public static string NameOf(RosterState roster, string place) =>
        roster.NodeInfos.FirstOrDefault(info => info.Address == place)?.Name ?? place;

    /// <summary>Returns the node's name, or its address if an address change has left a duplicate name.</summary>
    private static string UniqueName(RosterState roster, NodeInfo info) =>
        roster.NodeInfos.Count(other => other.Name == info.Name) > 1 ? info.Address : info.Name;

    private static IEnumerable<string> OfflineVoters(RosterState roster)
    {
        var reached = roster
            .Running.Select(info => info.Address)
            .Except(roster.Running.SelectMany(info => Split(info.UnreachedVoters)));
        return roster.Voters.Except(reached);
    }

    private static bool ReportsTwoVoters(NodeInfo leader) => Split(leader.Voters).Length == 2 && !leader.IsGroupGrowing;

    private static string[] Split(string places) => places.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static HealthProblem Warning(string text, string advice) => new(HealthLevel.Warning, "nodes", text, advice);
}
