using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Produces the feed rows of a directory in a tracked tree, and rejects changes while the tree is read-only.
/// </summary>
internal static class TreeRules
{
    /// <summary>The application name that a mirror uses, as root, to change its tree.</summary>
    public const string MirrorApp = "eos-mirror";

    /// <summary>The application name of a restore from a backup. Unlike a mirror, it changes trees as a user.</summary>
    public const string RestoreApp = "eos-restore";

    private const string BinKey = "sys.recycle";

    public static bool IsMirror(Caller caller) => caller is { IsRoot: true, App: MirrorApp };

    /// <summary>Checks whether an entry is part of its directory's tree. Versions and upload parts are not.</summary>
    public static bool IsMember(DirectoryRecord parent, string name) =>
        EntryRoles.OfName(name).HasKey() && !IsProc(parent, name);

    public static bool IsProc(DirectoryRecord parent, string name) => parent.HoldsProc && name == "proc";

    /// <summary>Gives a new directory the tree and the snapshot mark of its parent.</summary>
    public static DirectoryRecord Inherit(DirectoryRecord parent, string name, DirectoryRecord seed) =>
        IsMember(parent, name)
            ? seed with
            {
                Tree = parent.Tree,
                Snapshots = parent.Snapshots,
                Exclusion = parent.Exclusion.ForChild(),
            }
            : seed with
            {
                Tree = default,
                Snapshots = default,
                Exclusion = default,
            };

    /// <summary>Returns the feed rows that are stored with the last event of a decision.</summary>
    public static ImmutableArray<IndexOp> RowsFor(
        DirectoryState before,
        object message,
        Decision decision,
        DirectoryState after,
        Facts facts
    )
    {
        if (after.Self is not { Tree: { Value: > 0 } tree })
            return [];
        var now = facts.Now;
        var changes = FeedRules.Changes(before, decision, after, now);
        var author = changes.Count > 0 ? AuthorOf(before, message, decision) : 0;
        if (message is ICommand { Call.Caller.UserAgent: { Length: > 0 } agent })
            changes = changes.ConvertAll(row => row.IsDirectory ? row : row with { UserAgent = agent });
        changes.AddRange(FeedRules.HistoryChanges(before, decision, after, now));
        if (changes.Count == 0 && HasOtherSettings(before, after))
            changes.Add(new(ChangeKind.Changed, new(after.Self.Id, ""), IsDirectory: true, after.Self.Id.Value, now));
        return
        [
            .. changes.Select(row => new IndexOp(
                Feeds.Index,
                Feeds.Key(tree),
                IndexChange.Set,
                FeedRow.Codec.Encode(row),
                author
            )),
            .. from row in changes
            where HasLeft(row)
            let place = TreeName.Codec.Encode(row.From ?? row.At)
            select new IndexOp(Feeds.Index, Feeds.LastLocationKey(tree, new(row.Id)), IndexChange.Set, place, 0),
        ];
    }

    /// <summary>Checks whether the row is about a directory that may have left the tree.</summary>
    public static bool HasLeft(FeedRow row) =>
        row.IsDirectory
        && (
            row.Kind == ChangeKind.Removed
            || (row.Kind == ChangeKind.Renamed && row.From?.Directory != row.At.Directory)
        );

    /// <summary>Returns the decision, or an error if it would change a tree that is read-only for its author.</summary>
    public static Decision Guard(
        DirectoryState s,
        object message,
        Decision decision,
        Func<Views.ViewState> view,
        Facts facts
    )
    {
        if (
            s.Self is not { Tree.Value: > 0 } self
            || decision.Events.IsEmpty
            || view().Configuration.Trees.GetValueOrDefault(self.Tree) is not { State: var state }
            || Feeds.Allows(state, AuthorOf(s, message, decision))
        )
            return decision;
        var leadsToChange =
            message
                is OpenFile
                    or KeyCommands.MakeFolder
                    or UploadCommands.BeginUpload
                    or OpenStateProtocol.Hold { Kind: HoldKind.Delegate }
                    or OpenStateProtocol.Hold { Delegates: true }
            || decision.Events.Any(e => e is Sealed)
            || (message is PrepareMove move && EntryRoles.OfName(move.Name).HasKey());
        if (
            !leadsToChange
            && FeedRules.Changes(s, decision, decision.Events.Aggregate(s, (next, e) => next.Apply(e)), facts.Now) is []
        )
            return decision;

        var refusal = new Refusal(
            Errno.ReadOnly,
            state switch
            {
                TreeState.Following => "the tree is a mirror",
                TreeState.Demoted => "the tree is demoted",
                _ => "the tree is no longer a mirror",
            }
        )
        {
            Reason = ErrorReason.ReadOnlyTree,
        };
        return message switch
        {
            CommitMove or HardLinkProtocol.CommitLink => MoveRules.Abort((IMove)message, refusal, facts),
            FstProtocol.CommitFile c => Decision.Answer(new FstProtocol.CommitRefused(c.Op, refusal.Why, refusal.Text)),
            _ => ((ICommand)message).Refuse(refusal),
        };
    }

    /// <summary>Checks for a changed quota or bin. Each site may set these, also in a read-only tree.</summary>
    private static bool HasOtherSettings(DirectoryState before, DirectoryState after) =>
        before.Self is { } old
        && after.Self is { } self
        && (
            old.IsQuotaNode != self.IsQuotaNode
            || !before.Quota.Limits.SequenceEqual(after.Quota.Limits)
            || old.Attributes.ContainsKey(BinKey) != self.Attributes.ContainsKey(BinKey)
            || old.Attributes.ContainsKey(QuotaRules.EnforceKey) != self.Attributes.ContainsKey(QuotaRules.EnforceKey)
        );

    /// <summary>Returns the change's author, or 0 if the message is internal or completes an allowed change.</summary>
    private static long AuthorOf(DirectoryState s, object message, Decision decision) =>
        message switch
        {
            FinishMove
            or Adopt
            or Begin
            or TreeProtocol.MarkTree
            or HardLinkProtocol.ForgetLink
            or HardLinkProtocol.NoteLinkChange
            or HardLinkProtocol.ClaimName => 0,
            ICommand c => IsMirror(c.Call.Caller) ? Feeds.ByMirror : Feeds.ByUser,
            FstProtocol.CommitFile c => (
                s.Opens.GetValueOrDefault(c.Open) ?? decision.Events.OfType<OpenStored>().FirstOrDefault()?.Open
            )
                is { Plan.Import.MirrorKey.Length: > 0 }
                ? Feeds.ByMirror
                : Feeds.ByUser,
            _ => 0,
        };
}
