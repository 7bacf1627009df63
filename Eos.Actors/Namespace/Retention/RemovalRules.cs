using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Removing a sub-directory, safe under a crash after each step:
/// <code>
///   child:   live --Seal--> sealed --Bury--> gone
///   parent:  name --RemoveChild--> no name (the moment it happens)
/// </code>
/// A child that stays sealed for long sends <see cref="AskRemoved"/>: if the name is still there, the removal is
/// aborted for ever, and the child lives on.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RemovalRules
{
    public static Decision Seal(DirectoryState s, Seal c, Facts facts)
    {
        var done = c.Done();
        if (s.Removal is { } removal)
            return removal.Op == c.Call.Op ? Decision.Answer(done) : AwaitParent(s, c, facts);
        if (s.Self!.Id == DirectoryId.Root)
            return c.Refuse(Errno.Busy, "the root directory cannot be removed");
        if (s.Self.IsQuotaNode && !QuotaRules.MayEnd(c.Call.Caller))
            return c.Refuse(Errno.Busy, "is a quota node");
        if (s.Entries.Count > 0)
            return c.Refuse(Errno.NotEmpty, "directory not empty");
        return HasUploads(s, facts)
            ? c.Refuse(Errno.Busy, "a file is being written in the directory")
            : Decision.Accept(new Sealed(c.StampAt(facts)), done);
    }

    /// <summary>An open that modifies an existing file does not count: its file is gone, so it cannot commit.</summary>
    internal static bool HasUploads(DirectoryState s, Facts facts) =>
        s.Opens.Values.Any(o =>
            OpenRules.IsInUse(o, facts) && o.Plan is { Converts: null, Updates: null, Replaces: null }
        );

    /// <summary>
    /// Makes the sender retry while the directory is sealed, and queries the parent once the seal has timed out.
    /// </summary>
    public static Decision AwaitParent(DirectoryState s, ICommand c, Facts facts) =>
        Decision.Answer(new Unknown(c.Directory, c.Call.Op), QueryIfOverdue(s, c.Call.Op, facts));

    /// <summary>Queries the parent only after a timeout, because the query aborts a pending removal.</summary>
    internal static ImmutableArray<Effect> QueryIfOverdue(DirectoryState s, OpId op, Facts facts) =>
        s.Removal is { } removal && facts.Now - removal.At > facts.Settings.SealTimeout ? [QueryParent(s, op)] : [];

    internal static Decision ResolveSeal(DirectoryState s, ResolveSeal c) =>
        Decision.Answer(c.Done(), s.Removal?.Op == c.Call.Op ? [QueryParent(s, c.Call.Op)] : []);

    private static Effect QueryParent(DirectoryState s, OpId op) =>
        new Effect.SendCommand(
            new AskRemoved(s.Self!.Parent, new Call(op, 0, Caller.Root), s.Self.Id, s.Removal!.Value.Op)
        );

    /// <summary>Removes a sealed child's entry, unless the removal was aborted. Runs in the parent.</summary>
    public static Decision RemoveChild(DirectoryState s, RemoveChild c, Facts facts)
    {
        if (s.Aborted.Any(a => a.Child == c.Child && a.Removal == c.Call.Op))
            return c.Refuse(Errno.Busy, "the removal took too long and was aborted");
        if (s.Entries.Find(c.Name) is not ChildEntry child || child.Id != c.Child)
            return c.Refuse(Errno.NoEntry, $"no such directory '{c.Name}'");
        if (c.Authorize(s, facts, EntryAction.DeleteDirectory, child) is { } denied)
            return c.Refuse(denied);
        var removed = new ChildRemoved(c.StampAt(facts), c.Name, c.Child);
        return Decision.Accept(removed, c.Done());
    }

    public static Decision Bury(DirectoryState s, Bury c, Facts facts)
    {
        var done = c.Done();
        if (s.Life == Life.Gone)
            return Decision.Answer(done);
        var isSealedByIt = s.Life == Life.Sealed && s.Removal!.Value.Op == c.Call.Op;
        return isSealedByIt || s.Life == Life.Unborn
            ? Decision.Accept(new Buried(c.StampAt(facts)), done)
            : c.Refuse(Errno.Busy, "the directory was not sealed by this operation");
    }

    /// <summary>Reports the final outcome of a removal, aborting it if still pending. Runs in the parent.</summary>
    public static Decision AskRemoved(DirectoryState s, AskRemoved c, Facts facts)
    {
        // A child that has just moved away asks here until it learns of its new parent.
        var isThere =
            s.Totals.Rows.ContainsKey(c.Child) || s.Moves.Values.Any(move => (move.Entry as ChildEntry)?.Id == c.Child);
        var isAborted = s.Aborted.Any(a => a.Child == c.Child && a.Removal == c.Removal);
        var reply = new RemovalDecided(c.Directory, c.Call.Op, c.Removal, Removed: !isThere);
        return !isThere || isAborted
            ? Decision.Answer(reply)
            : Decision.Accept(new RemovalAborted(c.StampAt(facts), c.Child, c.Removal), reply);
    }

    /// <summary>Handles the reply to <see cref="AskRemoved"/>. Runs in the child.</summary>
    public static Decision HandleDecided(DirectoryState s, RemovalDecided answer, Facts facts)
    {
        if (answer.Directory != s.Self?.Parent)
            return Decision.Nothing; // The query was sent before this directory was moved.
        if (s.Life != Life.Sealed || s.Removal!.Value.Op != answer.Removal)
            return Decision.Nothing;
        var stamp = new Stamp(answer.Op, 0, facts.Now);
        return Decision.Accept(answer.Removed ? new Buried(stamp) : new Unsealed(stamp), reply: null);
    }
}
