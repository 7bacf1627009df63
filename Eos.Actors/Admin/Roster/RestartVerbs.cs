using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Admin.RosterAnswers;

namespace Eos.Admin;

/// <summary>`node drain|resume|forget`: nodes that stop for a while, or for good.</summary>
internal static class RestartVerbs
{
    /// <summary>All gateways know of a drain after this time, and whom they sent before has begun.</summary>
    private static readonly TimeSpan Spreading = TimeSpan.FromSeconds(1);

    public static readonly AdminVerb[] All =
    [
        new("node", "drain", AdminRight.Root, f => ForNode(f, Drain)),
        new("node", "resume", AdminRight.Root, f => ForNode(f, Resume)),
        new("node", "forget", AdminRight.Root, f => ForNode(f, Forget)),
    ];

    private static Consult ForNode(AdminFacts f, Func<AdminFacts, RosterState, NodeCard, AdminVerdict> decide) =>
        new(roster =>
        {
            var word = f.Word(0);
            return roster.Cards.Where(card => card.IsMeantBy(word)).ToList() switch
            {
                [var card] => decide(f, roster, card),
                [] => Refuse(Errno.NoEntry, $"there is no node '{word}'; the nodes are {NamesOf(roster.Cards)}"),
                var several => Refuse(
                    Errno.Invalid,
                    $"'{word}' names several nodes: {string.Join(", ", several.Select(card => card.Place))}"
                ),
            };
        });

    private static AdminVerdict Drain(AdminFacts f, RosterState roster, NodeCard card)
    {
        if (roster.Drains.TryGetValue(card.Place, out var drain))
            return WaitForClients(f.View, roster, card, drain) ?? Say($"success: {card.Name} is drained, and may stop");
        if (f.Has(Continued))
            return Refuse(Errno.Interrupted, $"{card.Name} was resumed meanwhile");

        var missing = roster.Cards.Where(other => other != card && StateOf(roster, other) != "up").ToList();
        if (missing is [var first, ..] && !f.Has("force"))
            return Refuse(
                Errno.Busy,
                $"{first.Name} is {StateOf(roster, first)}: without {card.Name} too, files or the majority may be "
                    + "missing. Bring it back first, or use --force"
            );

        var voter = MemberHealthRules.UnreliableVoters(roster).FirstOrDefault(place => place != card.Place);
        if (voter is not null && roster.Members.Contains(card.Place) && !f.Has("force"))
            return Refuse(
                Errno.Busy,
                $"the metadata member on {MemberHealthRules.NameOf(roster, voter)} is not well: without {card.Name} "
                    + "too, the majority may be missing. See 'eos health', or use --force"
            );

        var begun = Revision.Set(NodeDrain.Section, card.Place, $"{new NodeDrain(f.Now, card.DataPlace)}");
        if (roster.Master == card.Place && SuccessorOf(roster, card) is { } successor)
            begun = begun with { Rows = MasterBook.Want(successor) };
        return Begin(begun, $"waiting for the clients of {card.Name}") with
        {
            Check = f.Has("force") ? null : facts => new StopCheckOperation(card, f.Request.Head, facts),
        };
    }

    private static string? SuccessorOf(RosterState roster, NodeCard card) =>
        roster.Gateways.FirstOrDefault(place => place != card.Place && !roster.Drains.ContainsKey(place));

    /// <summary>Transfers that begin later have no other place, and never end on a busy instance.</summary>
    private static AdminVerdict? WaitForClients(ViewState view, RosterState roster, NodeCard card, NodeDrain drain)
    {
        if (!roster.IsRunning(card))
            return null;
        var known = drain.Since + Spreading;
        var busy = view
            .Filesystems.Values.Where(fs =>
                fs.Report.Identity.Node == card.DataPlace && fs.At is not null && !fs.IsLost
            )
            .Select(fs => fs.Report)
            .Where(report => report.At < known || report.Load.OldestTransfer < known)
            .Select(report => report.Identity.Id)
            .ToList();
        return busy.Count == 0
            ? null
            : Wait($"waiting for transfers of {card.Name} to end, on filesystem {string.Join(", ", busy)}");
    }

    private static AdminVerdict Resume(AdminFacts f, RosterState roster, NodeCard card)
    {
        var hasStarted = roster.IsRunning(card) && !IsBooting(f.View, card);
        if (!hasStarted && !f.Has("force"))
            return Wait($"waiting for {card.Name} to start");

        var resumed = Say($"success: {card.Name} is not drained");
        return roster.Drains.ContainsKey(card.Place)
            ? new Amend(Revision.Remove(NodeDrain.Section, card.Place), resumed)
            : resumed;
    }

    /// <summary>No filesystem of the node has reported since its start. A disk that has failed does report.</summary>
    private static bool IsBooting(ViewState view, NodeCard card) =>
        card.DataPlace.Length > 0
        && view.Reported.Values.Where(fs => fs.Report.Identity.Node == card.DataPlace).ToList() is { Count: > 0 } own
        && own.TrueForAll(fs => fs.IsLost || fs.Report.Health.Boot == FstProtocol.BootStatus.Booting);

    private static AdminVerdict Forget(AdminFacts f, RosterState roster, NodeCard card)
    {
        if (roster.IsRunning(card))
            return Refuse(Errno.Busy, $"{card.Name} runs: stop it first");
        var forgotten = RevisionOf(RosterState.Forget(card), $"forget node {card.Name} ({card.Place})");
        return new Amend(
            forgotten.And(NodeDrain.Section, card.Place, null),
            Say($"success: no command waits for {card.Name} any more")
        );
    }
}
