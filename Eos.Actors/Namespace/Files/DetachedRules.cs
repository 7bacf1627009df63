using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// What becomes of a file after its removal:
/// <code>
///   entry --removed, replaced--> detached --each filesystem: ReplicaDropped--> nothing
///                                  |    |                                         ^
///                                  +----+ DropDetached: ordered again             |
///                                  +------- DropDetached with Forget, ForgetDeletions
/// </code>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DetachedRules
{
    /// <summary>
    /// Resends the deletion orders for a detached file; requires delete permission. The orders are also sent when the
    /// file is forgotten, because untracked data is useless.
    /// </summary>
    public static Decision DropDetached(DirectoryState s, DropDetached c, Facts facts)
    {
        if (s.Seen.AnswerTo(c.Call.Op) is { } earlier)
            return Decision.Answer(earlier);
        if (s.DetachedOf(c.File) is not { } file)
            return c.Refuse(Errno.NoEntry, $"file {c.File} is not waiting for deletion");
        if (c.Authorize(s, facts, EntryAction.Delete, file) is { } denied)
            return c.Refuse(denied);
        if (c.Forget && !c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can forget files whose replicas are not deleted yet");
        var done = c.Done();
        ImmutableArray<Effect> orders = [.. file.Unlinked.Select(fs => DeletionRules.Order(fs, c.Directory, c.File))];
        return c.Forget
            ? Decision.Accept(new DetachedDropped(c.StampAt(facts), c.File), done, orders)
            : Decision.Answer(done, orders);
    }

    public static Decision ForgetDeletions(DirectoryState s, ForgetDeletions c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can discard pending deletions");
        var done = c.Done();
        var known = DeletionRules.WaitingAmong(s, c.Fs, c.Files);
        return known.IsEmpty
            ? Decision.Answer(done)
            : Decision.Accept(new ReplicasForgotten(c.StampAt(facts), c.Fs, known), done);
    }
}
