using Eos.Instance;
using Eos.Kernel;
using Eos.Roster;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Admin.RosterResponses;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>upgrade status|finish</c>, which show node versions and switch to a new storage format.
/// </summary>
internal static class UpgradeVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("upgrade", "status", AdminRight.Administrator, _ => new Consult(Status)),
        new("upgrade", "finish", AdminRight.Root, f => new Consult(roster => Finish(roster, f))),
    ];

    private static AdminVerdict Status(RosterState roster)
    {
        var (state, advice) = ProgressOf(roster);
        var summary = AdminRecord
            .Empty.Add("type", "summary")
            .Add("state", state)
            .Add("format", (ulong)roster.Format)
            .Add("messages", (ulong)roster.MessageLevel);
        return Rows(
            [
                summary,
                .. roster.NodeInfos.Select(info =>
                    RecordOf(roster, info)
                        .Add("version", info.Version)
                        .Add("messages", $"{info.Levels.Messages}")
                        .Add("formats", $"{info.Levels.Formats}")
                ),
            ],
            [
                $"format {roster.Format}, messages of level {roster.MessageLevel}: {advice}",
                .. roster.NodeInfos.Select(info => LineOf(roster, info, $"version {info.Version}, {info.Levels}")),
            ]
        );
    }

    private static (string State, string Advice) ProgressOf(RosterState roster)
    {
        if (roster.NodeInfos.DistinctBy(info => (info.Version, info.Levels)).Count() > 1)
            return ("mixed", "the nodes have different versions, and each can be rolled back");
        return NewestFormat(roster) > roster.Format
            ? (
                "ready",
                $"'eos upgrade finish' switches to format {NewestFormat(roster)}; until then each node can be rolled back"
            )
            : ("finished", "all nodes have the same version");
    }

    private static AdminVerdict Finish(RosterState roster, AdminFacts f)
    {
        var format = NewestFormat(roster);
        if (format <= roster.Format)
            return WaitForNodes(roster, info => info.Format >= roster.Format, "mark its data folder")
                ?? Say($"success: the instance has format {roster.Format}");

        // An offline node may return with the earlier version, regardless of its node info.
        if (roster.Offline.Any())
            return RejectForOfflineNodes(roster.Offline, "all nodes must be running, but a node is offline");
        if (roster.NodeInfos.Where(info => !info.Levels.Formats.Has(format)).ToList() is { Count: > 0 } earlier)
            return Refuse(
                Errno.Busy,
                $"format {format} is not supported by {NamesOf(earlier)}; upgrade all nodes first"
            );

        var replicas = f.Settings.ReplicasIn(ViewConfiguration.Parse(f.Instance));
        var begin = Begin(
            replicas.AddTo(RevisionOf(RosterState.WriteFormat(format), $"begin format {format}")),
            $"waiting for the nodes to switch to format {format}"
        );
        return WaitForNodes(roster, _ => true, "start") ?? begin with { MoreRows = OlderDefaults.RowsToStore };
    }

    private static int NewestFormat(RosterState roster) =>
        roster.NodeInfos.Select(info => info.Levels.Formats.Highest).DefaultIfEmpty().Max();
}
