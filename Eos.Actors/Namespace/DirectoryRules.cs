using System.ComponentModel;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Selects the rule for each message in a <see cref="DirectoryTurn"/>. This class has the checks common to all
/// commands; each command supplies its own rule (<see cref="ICommand.Decide"/>).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryRules
{
    /// <summary>Decides on one message. A retried command gets the reply of its first attempt.</summary>
    public static Decision Decide(DirectoryState s, IForDirectory message, Facts facts) =>
        DirectoryTurn.Decide(s, message, facts);

    /// <summary>Decides on a timer, a totals message or a reply. Returns null for a request.</summary>
    internal static (PendingReports Reports, Decision Decision)? DecideUpkeep(
        DirectoryState s,
        object message,
        TurnContext context
    )
    {
        var facts = context.Facts;
        var reports = context.Reports;
        return message switch
        {
            TotalsProtocol.ReportTotals m => TotalsRules.HandleReport(reports, s, m),
            TotalsProtocol.TotalsKept m => (TotalsRules.HandleKept(reports, s, m), Decision.Nothing),
            TotalsProtocol.ReportDue m => (reports, FirstReportRules.HandleDue(s, m, facts.Now)),
            TotalsTick => TotalsRules.HandleTick(reports, s, facts.Settings.Totals, facts.Now),
            Condense m => (reports, TombstoneRules.Decide(s, m, facts)), // The actor compacts.
            CompactJournal => (reports, Decision.Nothing),
            MoveDecided => null, // This reply stands in for a lost FinishMove request.
            RemovalDecided answer => (reports, RemovalRules.HandleDecided(s, answer, facts)),
            IReply answer => (reports, HandoverRules.HandleReply(s, answer, facts)),
            RepeatHandovers => (reports, HandoverRules.Repeat(s)),
            StoreHandovers => (reports, HandoverRules.Store(s)),
            DirectoryProtocol.Tick => (reports, Tick(s, facts, context.Op)),
            _ => null,
        };
    }

    internal static Decision DecideRequest(DirectoryState s, object message, Facts facts) =>
        message switch
        {
            ICommand c => DecideCommand(s, c, facts),
            MoveDecided m => MoveRules.FinishDecidedMove(s, m, facts),
            LookDetached q => HandoverRules.AwaitStored(s, q.File, AnswerQuery(s, q, facts)),
            IQuery q => AnswerQuery(s, q, facts),
            NoteAccess m => AccessTimeRules.NoteAccess(s, m, facts),
            FstProtocol.CommitFile c => OpenStateRules.Commit(s, c, facts),
            FstProtocol.AbandonOpen c => OpenRules.AbandonOpen(s, c, facts),
            FstProtocol.ReplicaDropped c => DeletionRules.ReplicaDropped(s, c, facts),
            FstProtocol.AttachReplica c => ReplicaRules.AttachReplica(s, c, facts),
            FstProtocol.CorrectFile c => ReplicaRules.CorrectFile(s, c, facts),
            FstProtocol.WhoOwns { IsBeforeOverwrite: true } q => ReplicaRules.FenceAttachments(s, q, facts),
            FstProtocol.WhoOwns { File: not null } q => FillRules.Answer(s, q, facts),
            FstProtocol.WhoOwns q => DeletionRules.WhoOwns(s, q, facts.DeletionPause, facts.Now),
            _ => throw new InvalidOperationException($"unhandled message {message.GetType().Name}"),
        };

    /// <summary>Runs periodic work: expires opens and locks, and retries unconfirmed commands.</summary>
    public static Decision Tick(DirectoryState s, Facts facts, OpId op)
    {
        var expired = OpenRules.Expired(s, facts.ExpiryTime);
        var deletions = facts.DeletionPause.Allows(DeletionKind.Cleanup)
            ? DeletionRules.Repeat(s, facts.Settings.OrdersPerTick)
            : [];
        var stamp = new Stamp(op, 0, facts.Now);
        IEvent[] swept =
        [
            .. RangeLockRules.Sweep(s, stamp),
            .. OpenRules.ReleaseIdle(s, stamp, facts),
            .. OpenStateRules.Sweep(s, stamp),
        ];
        return new Decision(
            expired.IsEmpty ? [.. swept] : [new OpensEnded(stamp, expired), .. swept],
            null,
            [
                .. deletions,
                .. MoveRules.Overdue(s, facts),
                .. RemovalRules.QueryIfOverdue(s, op, facts),
                .. OpenRules.ActivateChildrenWithBookings(s, op),
            ]
        );
    }

    private static Decision DecideCommand(DirectoryState s, ICommand c, Facts facts)
    {
        // The reply depends only on the outcome of the removal or rename, in every lifecycle phase.
        if (c is AskRemoved or ResolveSeal or IMove)
            return c.Decide(s, facts);
        // A removed directory still serves requests for the files that were removed from it.
        if (c is IDetachedCommand)
            return s.Life == Life.Unborn ? Unborn(c) : MoveRules.AwaitNames(s, c, facts) ?? c.Decide(s, facts);
        if (ReplyToRetry(s, c) is { } answered)
            return answered;
        if (c is Begin or Bury)
            return c.Decide(s, facts);

        if (s.Life == Life.Unborn)
            return Unborn(c);
        if (s.Life == Life.Gone)
            return Decision.Answer(new Gone(c.Directory, c.Call.Op));
        if (MoveRules.AwaitNames(s, c, facts) is { } wait)
            return wait;
        if (c is Seal)
            return c.Decide(s, facts);
        if (s.Life == Life.Sealed)
            return RemovalRules.AwaitParent(s, c, facts);
        if (FindMissingLink(s, c) is { } link)
            return Decision.Answer(new LinkWanted(c.Directory, c.Call.Op, link));
        return s.Seen.IsFull(c.Call.Op, c.Call.AnsweredBelow)
            ? c.Refuse(Errno.TryAgain, "too many unacknowledged operations")
            : c.Decide(s, facts);
    }

    /// <summary>Returns the reply for a retried operation, or null if this is the first attempt.</summary>
    private static Decision? ReplyToRetry(DirectoryState s, ICommand c)
    {
        // ChildIs reuses the id of the operation that changed the child, which may have completed.
        if (c is ChildIs)
            return null;
        if (c is KeyCommands.RemoveEntries removal && KeyRemovalRules.ReplyToRetry(s, removal) is { } repeated)
            return repeated;
        var op = c.Call.Op;
        if (s.Seen.AnswerTo(op) is { } earlier)
            return Decision.Answer(earlier) with { Until = HandoverRules.AwaitedBy(s, op) };
        return s.Seen.IsAnswered(op) ? c.Refuse(Errno.Stale, "this operation has already completed") : null;
    }

    /// <summary>Returns the linked directory whose attributes the command needs but lacks, or null.</summary>
    private static string? FindMissingLink(DirectoryState s, ICommand c)
    {
        var needsLink = c.LinkedAttributes switch
        {
            LinkedAttributes.Unused => false,
            LinkedAttributes.ForAccess => !c.Call.Caller.IsRoot,
            LinkedAttributes.ForNewEntries => true,
            var other => throw new InvalidOperationException($"unhandled LinkedAttributes value {other}"),
        };
        return needsLink ? AttributeRules.MissingLink(c.Call.Caller, s.Self!) : null;
    }

    private static Decision AnswerQuery(DirectoryState s, IQuery q, Facts facts)
    {
        if (s.Life == Life.Unborn)
            return Decision.Answer(new Unborn(q.Directory, q.Op));
        // A removed directory still serves queries about its removed files and former children.
        if (s.Life == Life.Gone && q is not (LookDetached or ReadReport))
            return Decision.Answer(
                new Gone(q.Directory, q.Op)
                {
                    Snapshots = s.Self?.Snapshots ?? default,
                    Last = q is Lookup { Name: "" } ? s.Self : null,
                }
            );
        if (MoveRules.AwaitNames(s, q, facts) is { } wait)
            return wait;
        var answer = q.Answer(s);
        return Decision.Answer(q is Lookup && answer is Found found ? found with { Epoch = facts.Epoch } : answer);
    }

    private static Decision Unborn(ICommand c) => Decision.Answer(new Unborn(c.Directory, c.Call.Op));
}
