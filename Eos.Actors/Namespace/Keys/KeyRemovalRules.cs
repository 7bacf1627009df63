using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>Removes keys and sealed subfolders in one turn, and seals the folder if nothing is left in it.</summary>
internal static class KeyRemovalRules
{
    /// <summary>The max size of the removed records, which the undo rows of one journal write repeat.</summary>
    private const int MaxRecordBytes = 160 << 10;

    public static Decision Remove(DirectoryState s, RemoveEntries c, Facts facts)
    {
        if (!c.Keys.IsEmpty && c.Authorize(s, facts, EntryAction.Create) is { } denied)
            return c.Refuse(denied);

        var files = c.Keys.Distinct().Select(key => new StoredKey(s, key).Find("")).OfType<FileEntry>().ToList();
        var steps = files.ConvertAll(file => RemoveFile(s, c, file, facts));
        if (steps.Exists(step => step is not { Reply: Done, Until: null }) || AreTooLarge(files))
            return c.Refuse(Errno.NotSupported, "the keys must be removed one by one");

        steps.AddRange(c.Folders.Select(folder => RemoveFolder(s, c, folder, facts)));
        var decision = new Decision(
            [.. steps.SelectMany(step => step.Events)],
            c.Done(),
            [.. steps.SelectMany(step => step.Effects)]
        );
        return MaySeal(s, c, decision, facts)
            ? decision.And(new Sealed(c.StampAt(facts))) with
            {
                Reply = c.Done() with { IsSealed = true },
            }
            : decision;
    }

    /// <summary>Returns the reply if an earlier attempt has changed the directory, or else null.</summary>
    public static Decision? ReplyToRetry(DirectoryState s, RemoveEntries c)
    {
        var op = c.Call.Op;
        var isSealed = s.Removal?.Op == op;
        return isSealed || s.Seen.AnswerTo(op) is Done
            ? Decision.Answer(c.Done() with { IsSealed = isSealed }) with
            {
                Until = HandoverRules.AwaitedBy(s, op),
            }
            : null;
    }

    /// <summary>Checks that S3 created a folder, and that nobody has changed its settings since.</summary>
    public static bool IsUnmodified(DirectoryRecord folder, FolderOrigin origin) =>
        folder.Parent == origin.Parent
        && folder.Attributes.ContainsKey(ObjectAttributes.Folder)
        && !folder.IsQuotaNode
        && folder.Mode == origin.Mode
        && folder.Attributes.SequenceEqual(origin.Attributes);

    /// <summary>Each file is decided on the same state, so hard links, which share a count, are rejected.</summary>
    private static Decision RemoveFile(DirectoryState s, RemoveEntries c, FileEntry file, Facts facts) =>
        file.File.IsHardLink || !EntryRoles.OfName(file.Name).HasKey()
            ? Decision.Nothing
            : DirectoryTurn.Decide(s, new RemoveFile(c.Directory, c.Call, file.Name) { IsAlone = true }, facts);

    /// <summary>A folder that must stay yields no events, and reopens when it asks for the outcome.</summary>
    private static Decision RemoveFolder(DirectoryState s, RemoveEntries c, SealedFolder folder, Facts facts)
    {
        var removal = new RemoveChild(c.Directory, c.Call with { Op = folder.Removal }, folder.Name, folder.Id);
        return RemovalRules.RemoveChild(s, removal, facts).Reply is Done
            ? Decision.Accept(new ChildRemoved(c.StampAt(facts), folder.Name, folder.Id), c.Done())
            : Decision.Nothing;
    }

    private static bool AreTooLarge(List<FileEntry> files) =>
        files.Count > 1 && files.Sum(entry => RecordShapes.File.Encode(entry.File).Length) > MaxRecordBytes;

    private static bool MaySeal(DirectoryState s, RemoveEntries c, Decision removals, Facts facts) =>
        c.Origin is { } origin
        && IsUnmodified(s.Self!, origin)
        && s.Entries.Count == removals.Events.Count(e => e is FileRemoved or ChildRemoved)
        && s.Prepared.IsEmpty
        && !RemovalRules.HasUploads(s, facts);
}
