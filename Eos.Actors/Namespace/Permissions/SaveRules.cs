using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Keeps a document's shares and privacy when an editor saves it as a new file. Editors rename the new file over the
/// old one, or first move the old one away, and some set the mode last.
/// </summary>
internal static class SaveRules
{
    /// <summary>The bit in a file's share id that lets it survive saves. Ids from before format 7 lack it.</summary>
    public const ulong SurvivesSaves = 1ul << 62;

    /// <summary>Carries the share id that an upload may take from its open to its commit, which removes it.</summary>
    private const string PendingKey = "sys.eos.pending-share";

    private const uint GroupAndOthers = 0x3f;

    private static readonly ImmutableSortedDictionary<string, string> None = ImmutableSortedDictionary<
        string,
        string
    >.Empty;

    /// <summary>Decides what an upload takes over, because its commit has no caller.</summary>
    public static OpenPlan PlanUpload(DirectoryState s, OpenFile c, FileEntry? existing, Facts facts)
    {
        var plan = c.Plan;
        if (existing is not null)
            return KeepInheritedMark(plan, existing.File);
        if (plan.Restored is not null || NameChange.Find(s, c.Name, facts.Now) is not { } change)
            return plan;

        var mode = plan.Import?.Mode ?? PosixCreation.FileMode(s.Self!, c.Name, plan.Mode, facts);
        var file = EntryRules.EmptyFile(s, c.Call, plan.File, mode, default, facts);
        if (FindBackup(s, change) is { } backup && MayTakeShares(s, c, backup, file, facts))
            plan = plan with { Headers = (plan.Headers ?? None).SetItem(PendingKey, $"{backup.File.ShareId}") };
        if (!c.Call.Caller.HasNoModes || !IsPrivate(s, change.File))
            return plan;

        return plan with
        {
            Mode = NarrowMode(file, change.File),
            Headers = (plan.Headers ?? None)
                .SetItem(PosixRules.Key, PosixRules.Posix)
                .Remove(PrivateEntries.InheritedKey),
        };
    }

    /// <summary>Decides whether a file from another directory becomes private when it arrives.</summary>
    public static Displacement? PlanMove(DirectoryState s, PrepareMove c, Facts facts) =>
        c.Call.Caller.HasNoModes && facts.Format >= Levels.SavesFormat && FindPrivate(s, c.Name, facts) is not null
            ? (c.Displaces ?? new(null, null)) with
            {
                KeepsPrivacy = true,
            }
            : c.Displaces;

    /// <summary>Extends a decision that completes a save.</summary>
    public static Decision Add(DirectoryState s, object message, Decision decision, Facts facts)
    {
        if (decision.Events.IsEmpty)
            return decision;

        switch (message)
        {
            case Rename rename:
                return TakeName(s, rename, rename.To, decision, facts);
            case TouchFile touch when s.Entries.Find(touch.Name) is null:
                return TakeName(s, touch, touch.Name, decision, facts);
            case ChangeMode { Name.Length: > 0 } change:
                return PassShares(s, change, change.Name, decision, facts);
            case FstProtocol.CommitFile commit when s.Opens.TryGetValue(commit.Open, out var open):
                return FinishUpload(s, open, decision, facts);
            case FinishMove or MoveDecided when decision.Events.OfType<MoveFinished>().FirstOrDefault() is { } moved:
                var keepsPrivacy = s.Prepared.GetValueOrDefault(moved.Name) is { Displaces.KeepsPrivacy: true };
                return keepsPrivacy ? KeepPrivacy(s, moved.Name, decision, facts) : decision;
            default:
                return decision;
        }
    }

    /// <summary>An import that repeats a file's mode does not make it private on purpose.</summary>
    private static OpenPlan KeepInheritedMark(OpenPlan plan, FileRecord old)
    {
        if (
            plan.Import is not { MirrorKey.Length: 0 } import
            || import.Mode != old.Mode
            || !old.Attributes.ContainsKey(PrivateEntries.InheritedKey)
        )
            return plan;

        var marked = import with { Attributes = import.Attributes.SetItem(PrivateEntries.InheritedKey, "1") };
        return plan with { Import = marked };
    }

    private static Decision TakeName(DirectoryState s, ICommand c, string name, Decision decision, Facts facts)
    {
        decision = PassShares(s, c, name, decision, facts);
        return c.Call.Caller.HasNoModes ? KeepPrivacy(s, name, decision, facts) : decision;
    }

    private static Decision PassShares(DirectoryState s, ICommand c, string name, Decision decision, Facts facts)
    {
        if (FindPredecessor(s, name, isRename: c is Rename, facts) is not { File.ShareId: not null } old)
            return decision;
        return FindResult(s, name, decision) is { } file && MayTakeShares(s, c, old, file, facts)
            ? MoveShareId(old, name, decision, facts)
            : decision;
    }

    /// <summary>Returns the file whose shares a name may get. A replaced file is returned under that name.</summary>
    private static FileEntry? FindPredecessor(DirectoryState s, string name, bool isRename, Facts facts)
    {
        var current = s.Entries.Find(name) as FileEntry;
        if (isRename && current is not null)
            return current;
        if (NameChange.Find(s, name, facts.Now) is not { } change)
            return null;
        return change.Successor == current?.File.Inode ? new FileEntry(name, change.File) : FindBackup(s, change);
    }

    /// <summary>Returns a file that was renamed aside, or null if it is no longer there.</summary>
    private static FileEntry? FindBackup(DirectoryState s, NameChange change) =>
        change.NewName.Length > 0
        && s.Entries.Find(change.NewName) is FileEntry backup
        && backup.File.ShareId == change.File.ShareId
            ? backup
            : null;

    private static bool MayTakeShares(DirectoryState s, ICommand c, FileEntry old, FileRecord file, Facts facts)
    {
        // An editor that runs as root gives its new file the old one's owner.
        var isCreator =
            file.Owner.Uid == OwnershipRules.OwnerOfNew(c.Call.Caller, s.Self!).Uid
            || (c.Call.Caller.IsRoot && file.Owner.Uid == old.File.Owner.Uid);
        return old.File.ShareId >= SurvivesSaves
            && file.ShareId is null
            && isCreator
            && !PrivateEntries.IsPrivate(file.Mode, file.Attributes)
            && NameChange.IsNewHere(s, file, facts.Now)
            && c.Authorize(s, facts, EntryAction.Write.WithoutLocks, old) is null;
    }

    private static Decision FinishUpload(DirectoryState s, OpenRecord open, Decision decision, Facts facts)
    {
        if (open.Plan.Headers?.GetValueOrDefault(PendingKey) is not { } id)
            return decision;

        decision = decision.And(new AttributesChanged(StampOf(facts), open.Name, None, [PendingKey]));
        var backup = s.Entries.Find(open.Name) is null ? FindPredecessor(s, open.Name, isRename: false, facts) : null;
        return backup is not null && $"{backup.File.ShareId}" == id
            ? MoveShareId(backup, open.Name, decision, facts)
            : decision;
    }

    private static Decision MoveShareId(FileEntry old, string name, Decision decision, Facts facts)
    {
        if (old.Name != name)
            decision = decision.And(new AttributesChanged(StampOf(facts), old.Name, None, [AttributeKeys.ShareId]));
        var shared = None.Add(AttributeKeys.ShareId, $"{old.File.ShareId}");
        return decision.And(new AttributesChanged(StampOf(facts), name, shared, []));
    }

    private static Decision KeepPrivacy(DirectoryState s, string name, Decision decision, Facts facts)
    {
        if (FindPrivate(s, name, facts) is not { } old)
            return decision;
        if (FindResult(s, name, decision) is not { } file || file.Inode == old.Inode || IsPrivate(s, file))
            return decision;

        var set = s.Self!.IsPosix() ? None : None.Add(PosixRules.Key, PosixRules.Posix);
        return decision
            .And(new ModeChanged(StampOf(facts), name, NarrowMode(file, old)))
            .And(new AttributesChanged(StampOf(facts), name, set, [PrivateEntries.InheritedKey]));
    }

    /// <summary>Returns the file that has the name, or has just lost it, if it is private.</summary>
    private static FileRecord? FindPrivate(DirectoryState s, string name, Facts facts)
    {
        var file = (s.Entries.Find(name) as FileEntry)?.File ?? NameChange.Find(s, name, facts.Now)?.File;
        return file is not null && IsPrivate(s, file) ? file : null;
    }

    /// <summary>Returns the file that has the name after the decision, or null for any other entry.</summary>
    private static FileRecord? FindResult(DirectoryState s, string name, Decision decision)
    {
        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        return after.Entries.Find(name) is FileEntry { File: { IsLink: false } file } ? file : null;
    }

    private static bool IsPrivate(DirectoryState s, FileRecord file) =>
        PosixRules.ModeApplies(s.Self!, file) && PrivateEntries.IsPrivate(file.Mode, file.Attributes);

    private static uint NarrowMode(FileRecord file, FileRecord old) =>
        file.Mode & (~GroupAndOthers | VersionModes.AllowedBy(old, file));

    /// <summary>The added events name no operation, so that they do not replace the reply to a retry.</summary>
    private static Stamp StampOf(Facts facts) => new(default, 0, facts.Now);
}
