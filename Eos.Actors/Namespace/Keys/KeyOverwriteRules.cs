using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>
/// Decides who may overwrite an S3 object. That needs write permission on the file, except that the bucket's owner may
/// also replace a file that she may delete, such as one that root has stored.
/// </summary>
internal static class KeyOverwriteRules
{
    /// <param name="isKept">Whether the object remains as an earlier version.</param>
    /// <returns>Null if the caller may overwrite the object.</returns>
    public static Refusal? Check(DirectoryState s, AlterKey c, FileEntry old, bool isKept, Facts facts)
    {
        var denial = Authorize(EntryAction.Write);

        // A grant does not reach private files.
        var isClosed = c.Call.Caller.IsLent && PrivateEntries.IsPrivate(s.Self!, old.File);
        if (denial is null || !c.IsByBucketOwner || isClosed)
            return denial;
        return Authorize(EntryAction.Replace) ?? Authorize(EntryAction.DeleteKey);

        Refusal? Authorize(EntryAction action) => c.Authorize(s, facts, isKept ? action.KeepingData : action, old);
    }

    /// <summary>
    /// Returns the file whose owner, mode and attributes a new object inherits. Returns null if there is none, or if it
    /// is another user's file that the caller can only replace.
    /// </summary>
    public static FileEntry? FindPredecessor(DirectoryState s, AlterKey c, FileEntry? old, Facts facts) =>
        old?.File.Owner.Uid == c.Call.Caller.Uid || c.Authorize(s, facts, EntryAction.Write.WithoutLocks, old) is null
            ? old
            : null;
}
