using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Renaming from one directory into another, safe under a crash after each step:
/// <code>
///   target:  free --PrepareMove--> held --FinishMove--> entry, or free again
///   source:  entry --CommitMove--> outcome (the moment it happens) --SettleMove--> forgotten
/// </code>
/// The source repeats <see cref="FinishMove"/> until it hears <see cref="SettleMove"/>. A target whose name is held for
/// long sends <see cref="AskMove"/>: a renaming that the source has not seen is aborted for ever. Whoever meets a held
/// name waits for the outcome.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MoveRules
{
    private const string AccountRemovalApp = "eos-account-removal";

    /// <summary>
    /// Lets root move the directory of a removed account, although its parent still knows it as a quota node.
    /// </summary>
    internal static Call ForQuotaNode(Call call) => call with { Caller = call.Caller with { App = AccountRemovalApp } };

    internal static bool MayMoveQuotaNode(Caller caller) =>
        caller is { IsRoot: true, App: AccountRemovalApp or TreeRules.MirrorApp };

    /// <summary>
    /// Returns a decision that makes the sender retry if a pending move has reserved one of the command's names, or
    /// null.
    /// </summary>
    public static Decision? AwaitNames(DirectoryState s, ICommand c, Facts facts) =>
        s.Prepared.IsEmpty ? null : AwaitNames(s, c.Directory, c.Call.Op, c.NamesIn(s), facts);

    /// <inheritdoc cref="AwaitNames(DirectoryState, ICommand, Facts)"/>
    public static Decision? AwaitNames(DirectoryState s, IQuery q, Facts facts) =>
        s.Prepared.IsEmpty ? null : AwaitNames(s, q.Directory, q.Op, q.NamesIn(s), facts);

    private static Decision? AwaitNames(
        DirectoryState s,
        DirectoryId directory,
        OpId op,
        IEnumerable<string> names,
        Facts facts
    )
    {
        foreach (var name in names)
        {
            if (s.Prepared.TryGetValue(name, out var held))
                return Await(held, new Unknown(directory, op), facts);
        }
        return null;
    }

    /// <summary>Resends <c>FinishMove</c> for the committed moves that are not yet settled.</summary>
    public static IEnumerable<Effect> Repeat(DirectoryState s)
    {
        if (s.Self is not { } self)
            return [];
        return s
            .Moves.Values.Where(move => move.Entry is not null && !s.Prepared.Values.Any(held => held.Op == move.Op))
            .Select(move =>
            {
                var call = new Call(move.Op, 0, Caller.Root);
                return new Effect.SendCommand(new FinishMove(move.Target, call, move.NewName, self.Id, move.Entry));
            });
    }

    /// <summary>Queries the sources of moves whose name reservations have timed out.</summary>
    public static IEnumerable<Effect> Overdue(DirectoryState s, Facts facts) =>
        s.Prepared.Values.SelectMany(held => QueryIfOverdue(held, facts));

    /// <summary>Reserves the new name. Runs in the target directory.</summary>
    public static Decision PrepareMove(DirectoryState s, PrepareMove c, Facts facts)
    {
        var op = c.Call.Op;
        var done = new Done(c.Directory, op);
        if (c.Exchanges is not null && s.Moves.TryGetValue(op, out var left))
            return Decision.Answer(ReplyOf(c, left));
        if (s.Prepared.TryGetValue(c.Name, out var held))
            return held.Op == op && (!c.IsLink || held.Source == c.Source)
                ? Decision.Answer(done)
                : Await(held, new Unknown(c.Directory, op), facts);
        if (c.IsLink && s.Seen.AnswerTo(op) is not null)
            return c.Refuse(Errno.Stale, "this operation has already ended");
        if (ReplyIfRetried(s, c) is { } answered)
            return answered;
        if (ReplyUnlessLive(s, c, facts) is { } notLive)
            return notLive;
        if (s.Seen.IsFull(op, c.Call.AnsweredBelow))
            return c.Refuse(Errno.TryAgain, "too many unacknowledged operations");

        var refusal = EosPath.CheckName(c.Name)
            ?? c.Authorize(s, facts, EntryAction.MoveIn)
            ?? (
                c.Exchanges is { } other
                    ? ValidateLeaving(s, c, c.Name, other.Child, facts)
                    : ValidateReplacing(s, c, facts)
            );
        if (refusal is not null)
            return c.Refuse(refusal);
        var displaces = SaveRules.PlanMove(s, c, facts);
        var prepared = new MovePrepared(c.StampAt(facts), c.Name, c.Source) { Displaces = displaces };
        if (c.Exchanges is null)
            return Decision.Accept(prepared, done);
        var leaves = new EntryMoved(prepared.Stamp, c.Name, c.Source, c.Exchanges.NewName);
        return new Decision(
            [prepared, leaves],
            new MoveCommitted(c.Directory, op, s.Departing(s.Entries.Find(c.Name)!)),
            []
        );
    }

    /// <summary>Checks whether the incoming entry may replace an existing entry of the same name.</summary>
    private static Refusal? ValidateReplacing(DirectoryState s, PrepareMove c, Facts facts)
    {
        switch (s.Entries.Find(c.Name))
        {
            case null:
                return null;
            case ChildEntry when !c.IsDirectory && c.Overwrite:
                return new Refusal(Errno.IsADirectory, $"'{c.Name}' is a directory");
            case FileEntry when c.IsDirectory:
                return new Refusal(Errno.NotADirectory, $"'{c.Name}' is not a directory");
            case FileEntry file when c.Overwrite:
                return c.Authorize(s, facts, EntryAction.Replace, file)
                    ?? HandoverRules.AgainstDisplacing(s, file, c.Displaces);
            default:
                return new Refusal(Errno.Exists, $"'{c.Name}' exists");
        }
    }

    /// <summary>Commits or permanently aborts the move. Runs in the source directory.</summary>
    public static Decision CommitMove(DirectoryState s, CommitMove c, Facts facts)
    {
        if (ReplyWithoutCommit(s, c, facts) is { } answer)
            return answer;

        var refusal = ValidateLeaving(s, c, c.Name, c.Child, facts)
            ?? (c.Incoming is null ? null : c.Authorize(s, facts, EntryAction.MoveIn));
        if (refusal is not null)
            return Abort(c, refusal, facts);
        var entry = s.Entries.Find(c.Name)!;
        if (c.IsMoveOut && !MayCarryOff(s, c, entry))
            return Abort(c, Authorization.MoveOutError, facts);
        if (HardLinkRules.IsShared(entry))
            return HardLinkRules.MoveToNewHome(s, c, (FileEntry)entry, facts);
        var moved = Decision.Accept(
            new EntryMoved(c.StampAt(facts), c.Name, c.Target, c.NewName),
            new MoveCommitted(c.Directory, c.Call.Op, s.Departing(entry))
        );
        return c.Incoming is null ? moved : moved.And(new MoveFinished(c.StampAt(facts), c.Name, c.Incoming));
    }

    /// <summary>A hard link can take along only a file in this directory. One elsewhere has a name there.</summary>
    private static bool MayCarryOff(DirectoryState s, CommitMove c, DirectoryEntry entry)
    {
        var contents = entry is FileEntry { File.IsHardLink: true } link ? s.Entries.Find(link.File.Link) : entry;
        return contents is not FileEntry file || Authorization.MayCarryOff(c.Call.Caller, s.Self!, file);
    }

    /// <summary>Returns the reply if the move is already decided or cannot be decided now, or null.</summary>
    internal static Decision? ReplyWithoutCommit(DirectoryState s, IMove c, Facts facts) =>
        s.Moves.TryGetValue(c.Call.Op, out var outcome)
            ? Decision.Answer(ReplyOf(c, outcome))
            : ReplyIfRetried(s, c) ?? ReplyUnlessLive(s, c, facts) ?? AwaitNames(s, c, facts);

    /// <param name="meant">
    /// The expected sub-directory, or 0 for a file. The entry may have changed since the gateway's lookup.
    /// </param>
    private static Refusal? ValidateLeaving(DirectoryState s, IMove c, string name, DirectoryId meant, Facts facts)
    {
        var entry = s.Entries.Find(name);
        if (entry is null || ((entry as ChildEntry)?.Id ?? default) != meant)
            return new Refusal(Errno.NoEntry, $"no such file or directory '{name}'");
        return entry is ChildEntry && s.Totals.Rows[meant].IsQuotaNode && !MayMoveQuotaNode(c.Call.Caller)
            ? new Refusal(Errno.AccessDenied, $"'{name}' is a quota node and can't be renamed")
            : c.Authorize(s, facts, EntryAction.MoveOutOf(entry), entry);
    }

    private static IReply ReplyOf(IMove c, MoveOutcome outcome) =>
        outcome.Entry is { } entry
            ? new MoveCommitted(c.Directory, c.Call.Op, entry)
            : new MoveRefused(c.Directory, c.Call.Op, outcome.Why, outcome.Text);

    internal static Decision Abort(IMove c, Refusal refusal, Facts facts) =>
        Decision.Accept(
            new MoveAborted(c.StampAt(facts), refusal.Why, refusal.Text),
            new MoveRefused(c.Directory, c.Call.Op, refusal.Why, refusal.Text) { Reason = refusal.Reason }
        );

    /// <summary>Applies the source's decision. Runs in the target directory.</summary>
    public static Decision FinishMove(DirectoryState s, FinishMove c, Facts facts)
    {
        var op = c.Call.Op;
        var done = new Done(c.Directory, op);
        if (s.Prepared.TryGetValue(c.Name, out var held) && held.Op == op)
            return ReleaseName(s, held, c.Entry, done, facts);
        var repeated = Decision.Answer(done, SettleEffects(c.Source, op, c.Entry));
        return repeated with { Until = HandoverRules.AwaitedBy(s, op) };
    }

    /// <summary>Handles the reply to <see cref="AskMove"/>. Runs in the target directory.</summary>
    public static Decision HandleDecided(DirectoryState s, MoveDecided m, Facts facts) =>
        DirectoryTurn.Decide(s, m, facts);

    internal static Decision FinishDecidedMove(DirectoryState s, MoveDecided m, Facts facts) =>
        s.Prepared.TryGetValue(m.Name, out var held) && held.Op == m.Op && held.Source == m.Directory
            ? ReleaseName(s, held, m.Entry, null, facts)
            : Decision.Nothing;

    /// <summary>Stores the entry under the reserved name, or releases the name if the move was aborted.</summary>
    private static Decision ReleaseName(
        DirectoryState s,
        PreparedMove held,
        DirectoryEntry? entry,
        object? reply,
        Facts facts
    )
    {
        var stamp = new Stamp(held.Op, 0, facts.Now);
        var settling = SettleEffects(held.Source, held.Op, entry);
        if (entry is null && s.Moves.GetValueOrDefault(held.Op)?.Entry is { } counterpart)
            return new Decision(
                [new MoveFinished(stamp, held.Name, counterpart), new MoveSettled(stamp)],
                reply,
                settling
            );
        if (entry is null)
            return Decision.Accept(new MoveCancelled(stamp, held.Name), reply, settling);

        // The version directory for the replaced file may itself be the target of a pending move.
        var versions = HiddenNames.VersionsOf(held.Name);
        if (held.Displaces is { Versions: not null } && s.Prepared.TryGetValue(versions, out var heldVersions))
            return Await(heldVersions, reply is null ? null : new Unknown(s.Self!.Id, held.Op), facts);

        var replaced = s.Entries.Find(held.Name);
        var (leaves, effects) = HandoverRules.Displaced(s, replaced, held.Displaces, held.Op, entry, facts);
        var finished = new MoveFinished(stamp, held.Name, entry) { Leaves = leaves };
        var decision = Decision.Accept(finished, reply, [.. effects, .. settling]);
        return KeyHistory.Keep(s, held.Name, decision, held.Displaces?.Bucket) with { Until = leaves?.Number };
    }

    /// <summary>Settles a file's move. The mover settles a sub-directory's, after updating its parent id.</summary>
    private static ImmutableArray<Effect> SettleEffects(DirectoryId source, OpId op, DirectoryEntry? entry)
    {
        var settle = new SettleMove(source, new Call(op, 0, Caller.Root)) { MayDefer = entry is FileEntry };
        return entry is ChildEntry ? [] : [new Effect.SendCommand(settle)];
    }

    /// <summary>Discards a move's outcome once the target has it. Runs in the source directory.</summary>
    public static Decision SettleMove(DirectoryState s, SettleMove c, Facts facts)
    {
        var done = c.Done();
        return s.Moves.ContainsKey(c.Call.Op)
            ? Decision.Accept(new MoveSettled(c.StampAt(facts)), done)
            : Decision.Answer(done);
    }

    /// <summary>Reports a move's outcome, permanently aborting an unknown move. Runs in the source.</summary>
    public static Decision AskMove(DirectoryState s, AskMove c, Facts facts)
    {
        var op = c.Call.Op;
        if (s.Moves.TryGetValue(op, out var outcome))
            return Decision.Answer(new MoveDecided(c.Directory, op, c.Name, outcome.Entry));
        var never = new MoveDecided(c.Directory, op, c.Name, null);
        // No commit is accepted for an operation that was already answered.
        if (s.Life == Life.Gone || s.Seen.AnswerTo(op) is MoveRefused || s.Seen.IsAnswered(op))
            return Decision.Answer(never);
        // The move has finished, and the query is stale.
        if (s.Seen.AnswerTo(op) is not null)
            return Decision.Nothing;
        const string Text = "the rename took too long and was aborted";
        return Decision.Accept(new MoveAborted(c.StampAt(facts), Errno.Busy, Text), never);
    }

    /// <summary>Records the new parent of a moved directory. Runs in that directory.</summary>
    public static Decision SetParent(DirectoryState s, SetParent c, Facts facts)
    {
        if (s.Life is Life.Unborn or Life.Gone)
            return ReplyUnlessLive(s, c, facts)!;
        var done = c.Done();
        return c.Number <= s.LastMove
            ? Decision.Answer(done)
            : Decision.Accept(new ParentChanged(c.StampAt(facts), c.Parent, c.Number), done);
    }

    private static Decision? ReplyIfRetried(DirectoryState s, IMove c)
    {
        if (s.Seen.AnswerTo(c.Call.Op) is { } earlier)
            return Decision.Answer(earlier);
        return s.Seen.IsAnswered(c.Call.Op) ? c.Refuse(Errno.Stale, "this operation has already been answered") : null;
    }

    private static Decision? ReplyUnlessLive(DirectoryState s, IMove c, Facts facts) =>
        s.Life switch
        {
            Life.Unborn => Decision.Answer(new Unborn(c.Directory, c.Call.Op)),
            Life.Gone => Decision.Answer(new Gone(c.Directory, c.Call.Op)),
            Life.Sealed => RemovalRules.AwaitParent(s, c, facts),
            _ => null,
        };

    /// <summary>Makes the caller retry, and queries the source if the reservation has timed out.</summary>
    private static Decision Await(PreparedMove held, object? reply, Facts facts) =>
        new([], reply, QueryIfOverdue(held, facts));

    /// <summary>Queries the source only after a timeout, because the query aborts an uncommitted move.</summary>
    private static ImmutableArray<Effect> QueryIfOverdue(PreparedMove held, Facts facts)
    {
        if (facts.Now - held.At <= facts.Settings.SealTimeout)
            return [];
        var call = new Call(held.Op, 0, Caller.Root);
        return [new Effect.SendCommand(new AskMove(held.Source, call, held.Name))];
    }
}
