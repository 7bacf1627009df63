using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// What a directory decides: a function of its state, the message and the facts. Here is what holds for all commands;
/// each command names its own rule (<see cref="ICommand.Decide"/>).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectoryRules
{
    /// <summary>Judges one message. A repeated command is answered as the first try was.</summary>
    public static Decision Decide(DirectoryState s, IForDirectory message, Facts facts) =>
        TapeNotices.Add(s, message, VersionModes.Add(s, DecideMessage(s, message, facts)), facts);

    private static Decision DecideMessage(DirectoryState s, IForDirectory message, Facts facts) =>
        message switch
        {
            ICommand c => EscapedKeys.Add(s, LinkCounts.Add(s, DecideCommand(s, c, facts))),
            IQuery q => AnswerQuery(s, q, facts),
            NoteAccess m => AccessTimeRules.NoteAccess(s, m, facts),
            FstProtocol.CommitFile c => LinkCounts.Add(s, OpenStateRules.Commit(s, c, facts)),
            FstProtocol.AbandonOpen c => OpenRules.AbandonOpen(s, c, facts),
            FstProtocol.ReplicaDropped c => DeletionRules.ReplicaDropped(s, c, facts),
            FstProtocol.AttachReplica c => ReplicaRules.AttachReplica(s, c, facts),
            FstProtocol.CorrectFile c => ReplicaRules.CorrectFile(s, c, facts),
            FstProtocol.WhoOwns { IsBeforeOverwrite: true } q => ReplicaRules.FenceAttachments(s, q, facts),
            FstProtocol.WhoOwns q => DeletionRules.WhoOwns(s, q, facts.DeletionPause),
            _ => throw new InvalidOperationException($"no rule for {message.GetType().Name}"),
        };

    /// <summary>What is due without being asked: opens and locks expire, orders not yet obeyed are repeated.</summary>
    public static Decision Tick(DirectoryState s, Facts facts, OpId op)
    {
        var expired = OpenRules.Expired(s, facts.ExpiryTime);
        var deletions = facts.DeletionPause.StopsCleanup ? [] : DeletionRules.Repeat(s, facts.Settings.OrdersPerTick);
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
            [.. deletions, .. MoveRules.Overdue(s, facts), .. OpenRules.WakeBookers(s, facts, op)]
        );
    }

    private static Decision DecideCommand(DirectoryState s, ICommand c, Facts facts)
    {
        // answered by what became of the removal or renaming, in every phase of a directory's life
        if (c is AskRemoved or IMove)
            return c.Decide(s, facts);
        // a directory that is gone still answers for the files that were removed from it
        if (c is IDetachedCommand)
            return s.Life == Life.Unborn ? Unborn(c) : MoveRules.AwaitNames(s, c, facts) ?? c.Decide(s, facts);
        if (AnswerRepeated(s, c) is { } answered)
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
            ? c.Refuse(Errno.TryAgain, "too many operations without an answer")
            : c.Decide(s, facts);
    }

    /// <summary>What was answered to an earlier try of the same operation; null: there was none.</summary>
    private static Decision? AnswerRepeated(DirectoryState s, ICommand c)
    {
        // it comes under the operation that changed the child, which may have been answered by now
        if (c is ChildIs)
            return null;
        var op = c.Call.Op;
        if (s.Seen.AnswerTo(op) is { } earlier)
            return Decision.Answer(earlier) with { Until = HandoverRules.AwaitedBy(s, op) };
        return s.Seen.IsAnswered(op) ? c.Refuse(Errno.Stale, "this operation has been answered before") : null;
    }

    /// <summary>The linked directory whose attributes the command needs and has come without; null: none.</summary>
    private static string? FindMissingLink(DirectoryState s, ICommand c)
    {
        var needsLink = c.LinkedAttributes switch
        {
            LinkedAttributes.Unused => false,
            LinkedAttributes.ForAccess => !c.Call.Caller.IsRoot,
            LinkedAttributes.ForNewEntries => true,
            var other => throw new InvalidOperationException($"no such need: {other}"),
        };
        return needsLink ? AttributeRules.MissingLink(c.Call.Caller, s.Self!) : null;
    }

    private static Decision AnswerQuery(DirectoryState s, IQuery q, Facts facts)
    {
        if (s.Life == Life.Unborn)
            return Decision.Answer(new Unborn(q.Directory, q.Op));
        // a directory that is gone still answers for the files that were removed from it, and for children that left
        if (s.Life == Life.Gone && q is not (LookDetached or ReadReport))
            return Decision.Answer(new Gone(q.Directory, q.Op));
        return MoveRules.AwaitNames(s, q, facts) ?? Decision.Answer(q.Answer(s));
    }

    private static Decision Unborn(ICommand c) => Decision.Answer(new Unborn(c.Directory, c.Call.Op));
}
