using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Admin.RosterResponses;

namespace Eos.Admin;

/// <summary>Implements <c>node drain|resume|forget</c>, for stopping nodes temporarily or permanently.</summary>
internal static class RestartVerbs
{
    /// <summary>
    /// The time until all gateways have seen a drain and clients redirected before it have connected.
    /// </summary>
    private static readonly TimeSpan DrainPropagationTime = TimeSpan.FromSeconds(1);

    public static readonly AdminVerb[] All =
    [
        new("node", "drain", AdminRight.Root, f => ForNode(f, Drain)),
        new("node", "resume", AdminRight.Root, f => ForNode(f, Resume)),
        new("node", "forget", AdminRight.Root, f => ForNode(f, Forget)),
    ];

    public static Consult ForNode(AdminFacts f, Func<AdminFacts, RosterState, NodeInfo, AdminVerdict> decide) =>
        new(roster =>
        {
            var arg = f.Word(0);
            return roster.NodeInfos.Where(info => info.Matches(arg)).ToList() switch
            {
                [var info] => decide(f, roster, info),
                [] => Refuse(Errno.NoEntry, $"there is no node '{arg}'; the nodes are {NamesOf(roster.NodeInfos)}"),
                var several => Refuse(
                    Errno.Invalid,
                    $"'{arg}' matches several nodes: {string.Join(", ", several.Select(info => info.Address))}"
                ),
            };
        });

    private static AdminVerdict Drain(AdminFacts f, RosterState roster, NodeInfo info)
    {
        if (roster.Drains.TryGetValue(info.Address, out var drain))
            return WaitForClients(f.View, roster, info, drain) ?? Say($"success: {info.Name} is drained, and may stop");
        if (f.Has(Continued))
            return Refuse(Errno.Interrupted, $"{info.Name} was resumed during the drain");

        var missing = roster.NodeInfos.Where(other => other != info && StateOf(roster, other) != "up").ToList();
        if (missing is [var first, ..] && !f.Has("force"))
            return Refuse(
                Errno.Busy,
                $"{first.Name} is {StateOf(roster, first)}: stopping {info.Name} too may make files unavailable or lose the voter majority. Bring {first.Name} back first, or use --force"
            );

        var voter = MemberHealthRules.UnreliableVoters(roster).FirstOrDefault(place => place != info.Address);
        if (voter is not null && roster.Members.Contains(info.Address) && !f.Has("force"))
            return Refuse(
                Errno.Busy,
                $"the metadata member on {MemberHealthRules.NameOf(roster, voter)} is unhealthy: stopping {info.Name} too may lose the voter majority. See 'eos health', or use --force"
            );

        var begun = Revision.Set(NodeDrain.Section, info.Address, $"{new NodeDrain(f.Now, info.DataAddress)}");
        if (roster.Master == info.Address && SuccessorOf(roster, info) is { } successor)
            begun = begun with { Rows = MasterBook.Want(successor) };
        return Begin(begun, $"waiting for the clients of {info.Name}") with
        {
            Check = f.Has("force") ? null : facts => new StopCheckOperation(info, f.Request.Head, facts),
        };
    }

    private static string? SuccessorOf(RosterState roster, NodeInfo info) =>
        roster.Gateways.FirstOrDefault(place => place != info.Address && !roster.Drains.ContainsKey(place));

    /// <summary>
    /// Waits for transfers that began before the drain. Later ones can only use this node, and would keep a busy
    /// instance waiting forever.
    /// </summary>
    private static AdminVerdict? WaitForClients(ViewState view, RosterState roster, NodeInfo info, NodeDrain drain)
    {
        if (!roster.IsRunning(info))
            return null;
        var known = drain.Since + DrainPropagationTime;
        var busy = view
            .Filesystems.Values.Where(fs =>
                fs.Report.Identity.Node == info.DataAddress && fs.At is not null && !fs.IsLost
            )
            .Select(fs => fs.Report)
            .Where(report => report.At < known || report.Load.OldestTransfer < known)
            .Select(report => report.Identity.Id)
            .ToList();
        return busy.Count == 0
            ? null
            : Wait($"waiting for transfers of {info.Name} to end, on filesystem {string.Join(", ", busy)}");
    }

    private static AdminVerdict Resume(AdminFacts f, RosterState roster, NodeInfo info)
    {
        var hasStarted = roster.IsRunning(info) && !IsBooting(f.View, info);
        if (!hasStarted && !f.Has("force"))
            return Wait($"waiting for {info.Name} to start");

        var resumed = Say($"success: {info.Name} is not drained");
        return roster.Drains.ContainsKey(info.Address)
            ? new Amend(Revision.Remove(NodeDrain.Section, info.Address), resumed)
            : resumed;
    }

    /// <summary>
    /// Checks whether none of the node's filesystems has reported since startup. Failed disks do report.
    /// </summary>
    private static bool IsBooting(ViewState view, NodeInfo info) =>
        info.DataAddress.Length > 0
        && view.Reported.Values.Where(fs => fs.Report.Identity.Node == info.DataAddress).ToList() is { Count: > 0 } own
        && own.TrueForAll(fs => fs.IsLost || fs.Report.Health.Boot == FstProtocol.BootStatus.Booting);

    private static AdminVerdict Forget(AdminFacts f, RosterState roster, NodeInfo info)
    {
        if (roster.IsRunning(info))
            return Refuse(Errno.Busy, $"{info.Name} is running; stop it first");
        var forgotten = RevisionOf(RosterState.Forget(info), $"forget node {info.Name} ({info.Address})");
        return new Amend(
            forgotten.And(NodeDrain.Section, info.Address, null),
            Say($"success: commands no longer wait for {info.Name}")
        );
    }
}
