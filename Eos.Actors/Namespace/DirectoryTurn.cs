using System.Collections.Immutable;
using Eos.Fst;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Computes everything that one message does to a directory. The steps apply in the order of this file, and only this
/// file calls them. A turn has no side effects, so it can be repeated after missing pages have been read.
/// </summary>
internal static class DirectoryTurn
{
    public static Turn Run(DirectoryState before, object message, TurnContext context)
    {
        var facts = context.Facts with { Epoch = context.Opens.Epoch };

        // Decide. A request reaches Decide below through the open buffer, which issues and redeems receipts.
        var (reports, decision) = DirectoryRules.DecideUpkeep(before, message, context)
            ?? (context.Reports, context.Opens.DecideWithReceipts(before, message, facts));

        // Replace the decision with an error if the tree or its snapshots forbid the change.
        decision = TreeRules.Guard(before, message, decision, context.View, facts);
        decision = TreeSnapshotGuard.Check(before, message, decision, context.View, facts);

        decision = ChangeCountRules.StartInNew(before, decision, facts);

        // Apply the events. Only the resulting state shows which files must not be deleted yet.
        var stored = new List<object>(decision.Events.Length);
        var own = OwnChange.Of(message, context.Opens.Authors);
        var after = ApplyNewEvents(before, decision, stored, context, own);
        decision = InlineCommitRules.WithStoredFile(decision, after);
        decision = ChangeCountRules.StartInOld(before, decision, after, facts);
        after = ApplyNewEvents(after, decision, stored, context);
        reports = FirstReportRules.NoteBeginning(reports, before, message);
        if (!FirstReportRules.NeedsNoMark(reports, before, decision))
            decision = TotalsRules.WithDueMark(before, decision, after, facts.Now);
        after = ApplyNewEvents(after, decision, stored, context);
        decision = PreservationRules.Add(before, decision, after, context.View);
        after = ApplyNewEvents(after, decision, stored, context);
        decision = OpenStateRules.SpareOpenFiles(decision, after, facts.Now);

        // Store the rows that describe the whole change with its last event.
        if (stored is [.., Indexed last])
        {
            var rows = last.Rows;
            rows = rows.AddRange(TreeRules.RowsFor(before, message, decision, after, facts));
            rows = rows.AddRange(UndoRules.RowsFor(before, message, decision, after));
            rows = rows.AddRange(DepartureRules.RowsFor(before, message, decision, after));
            stored[^1] = last with { Rows = rows };
        }

        // Report the result to a mount that keeps its lease through its own change.
        var author = own?.FindAuthor(before, after) ?? 0;
        if (author != 0)
            decision = own!.AddReport(decision, before, after, facts);
        return new Turn(message, decision, reports, stored, after) { Author = author };
    }

    /// <summary>Decides on a request. One that combines two steps of an upload passes here again for each.</summary>
    public static Decision Decide(DirectoryState s, object message, Facts facts)
    {
        if (message is OpenFile { Inline: { } inline } open)
            return InlineCommitRules.Decide(s, open, inline, facts);
        if (message is KeyCommands.AlterKey { Change.Voucher.Length: > 0 } publish)
            return PublishingCommitRules.Decide(s, publish, facts);

        var decision = message is ICommand command
            ? OpenStateRules.Guard(s, command, facts, DecideEntries)
            : DecideEntries(s, message, facts);
        decision = VersionModes.Add(s, decision);
        decision = TapeNotices.Add(s, message, decision);
        decision = LinkNotices.Add(s, decision, facts);
        return decision;
    }

    /// <summary>Applies the message's own rule, and updates the entries that depend on the changed names.</summary>
    private static Decision DecideEntries(DirectoryState s, object message, Facts facts)
    {
        var decision = DirectoryRules.DecideRequest(s, message, facts);
        if (message is ICommand or MoveDecided or FstProtocol.CommitFile)
            decision = LinkCounts.Add(s, decision);
        if (message is ICommand or MoveDecided)
            decision = EscapedKeys.Add(s, decision);
        decision = SaveRules.Add(s, message, decision, facts);
        return decision;
    }

    /// <summary>Applies the decision's events that are not in the list yet, and adds them to it.</summary>
    private static DirectoryState ApplyNewEvents(
        DirectoryState state,
        Decision decision,
        List<object> stored,
        TurnContext context,
        OwnChange? own = null
    )
    {
        foreach (var e in decision.Events.AsSpan()[stored.Count..])
        {
            var before = state;
            own?.AddNames(e.TouchedIn(before).Names);
            state = before.Apply(e);
            stored.Add(context.KeepsRows ? new Indexed(e, IndexRowsOf(before, e, state, context)) : e);
        }
        return state;
    }

    private static ImmutableArray<IndexOp> IndexRowsOf(
        DirectoryState before,
        IEvent e,
        DirectoryState after,
        TurnContext context
    )
    {
        var rows = IndexRules.Changes(before, e, after);
        return CrowdedIndex.AddChanges(rows, before, e, after, context.View());
    }
}
