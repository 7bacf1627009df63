using Eos.Fst;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Tells a filesystem that has missed the response to a commit what that response was.</summary>
internal static class RepeatedCommitRules
{
    /// <summary>
    /// Handles a commit whose open has ended. One that is known to have succeeded is acknowledged again. Any other is
    /// rejected, which a filesystem that has sent it before must confirm with <see cref="FstProtocol.WhoOwns"/>.
    /// </summary>
    public static Decision Reply(DirectoryState s, FstProtocol.CommitFile c)
    {
        if (!WasCommitted(s, c))
            return Decision.Answer(
                new FstProtocol.CommitRefused(
                    c.Op,
                    Errno.Busy,
                    "this upload is no longer current: it was superseded by another upload of the same name, was abandoned or timed out"
                )
            );

        var handover = s.Outbox.Values.FirstOrDefault(handover => handover.Successor == c.File);
        return Decision.Answer(new FstProtocol.Committed(c.Op, c.File)) with { Until = handover?.Number };
    }

    /// <summary>Checks whether the update that a query asks about was committed.</summary>
    /// <returns>Null if the query is not about one update, it is still open, or its outcome is not known.</returns>
    public static bool? OutcomeOf(DirectoryState s, FstProtocol.WhoOwns q) =>
        q is { Generation: > 0, Replicas: [var update] } && !s.Opens.ContainsKey(update.Open)
            ? OutcomeOf(s, update.File, update.Open, q.Generation)
            : null;

    /// <summary>Checks whether an upload is known to have stored the new file with this id.</summary>
    public static bool WasUploaded(DirectoryState s, FileId file) =>
        file != default && (s.Entries.FileOf(file) is not null || HadFile(s, file));

    private static bool? OutcomeOf(DirectoryState s, FileId id, OpenId open, uint generation)
    {
        var file = s.Entries.FileOf(id)?.File
            ?? s.Outbox.Values.FirstOrDefault(handover => handover.File.Id == id)?.File
            ?? s.DetachedOf(id)?.File;
        return file is null ? null : new UpdateAttempt(id, generation, open).WasCommitted(file);
    }

    /// <summary>Checks whether this commit was applied before, even if its file has since been removed.</summary>
    private static bool WasCommitted(DirectoryState s, FstProtocol.CommitFile c) =>
        c.IsUpdate
            ? OutcomeOf(s, c.File, c.Open, generation: 0) == true
            : s.Entries.FileOf(c.File)?.File.Open == c.Open || HadFile(s, c.File);

    private static bool HadFile(DirectoryState s, FileId file) =>
        s.Away.Contains(file)
        || s.Outbox.Values.Any(handover => handover.File.Id == file && !RewriteRules.IsUnfilled(handover.File))
        || s.Unlinked.Values.Any(files => files.Contains(file));
}
