using Eos.Api;
using Eos.Fst;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Opens and commits a small file in one decision, after the gateway has stored its replicas.</summary>
/// <remarks>
/// No open protects those replicas, so a filesystem that queries the directory is told to drop its copy. The commit
/// must fail from then on. The gateway therefore reads the directory's <i>epoch</i> before it writes, and the commit
/// requires the same epoch. It changes with every activation, and whenever a replica is reported as unknown.
/// </remarks>
internal static class InlineCommitRules
{
    /// <summary>Checks whether the epoch must change before the next message is decided.</summary>
    public static bool EndsEpoch(object? reply) =>
        reply is FstProtocol.Owned answer && answer.Verdicts.Contains(FstProtocol.Ownership.Unknown);

    public static Decision Decide(DirectoryState s, OpenFile c, InlineCommit inline, Facts facts)
    {
        var opening = DirectoryTurn.Decide(s, c with { Inline = null }, facts);
        if (opening is { Reply: FileOpened, Events.IsEmpty: true })
            return opening; // This is a retry.
        if (s.Life == Life.Live && inline.BucketDigest is { } digest && digest != CachedBucket.DigestOf(s.Self!))
            return c.Refuse(CachedBucket.StaleError);
        if (opening.Reply is not FileOpened opened)
            return opening;
        if (inline.Epoch != facts.Epoch || (c.Plan.Continues && MayHaveNewerData(s, c)))
            return Decision.Answer(new OpenNeeded(c.Directory, c.Call.Op));

        var open = opened.Open;
        var state = opening.Events.Aggregate(s, (before, e) => before.Apply(e));
        var commit = new FstProtocol.CommitFile(
            c.Directory,
            c.Call.Op,
            open.Id,
            open.File,
            open.Plan.Size.GetValueOrDefault(),
            inline.Checksum,
            open.Plan.Locations,
            inline.Modified
        );
        var decision = DirectoryTurn.Decide(state, commit, facts);
        if (decision.Reply is FstProtocol.CommitRefused refused)
            return c.Refuse(refused.Why, refused.Text);
        if (decision.Reply is not FstProtocol.Committed)
            return Decision.Answer(new Unknown(c.Directory, c.Call.Op));

        return decision with
        {
            Events = [.. opening.Events, .. decision.Events],
            Reply = opened,
            Effects = [.. opening.Effects, .. decision.Effects],
        };
    }

    /// <summary>Adds the committed file to the reply, which saves the gateway a lookup.</summary>
    public static Decision WithStoredFile(Decision decision, DirectoryState after)
    {
        if (decision is not { Events.IsEmpty: false, Reply: FileOpened { Open.Plan.IsInline: true } opened })
            return decision;

        var reply = opened with { Stored = (after.Entries.Find(opened.Open.Name) as FileEntry)?.File };
        return decision with { Reply = reply };
    }

    /// <summary>Checks whether a mount may have given up on a late upload, and written the file another way.</summary>
    private static bool MayHaveNewerData(DirectoryState s, OpenFile c) =>
        s.Current.ContainsKey(c.Name)
        || s.Entries.Find(c.Name) is FileEntry { File.Content.Size: > 0 }
        || RewriteRules.ReusesId(c.Plan, s.Entries.Find(c.Name));
}
