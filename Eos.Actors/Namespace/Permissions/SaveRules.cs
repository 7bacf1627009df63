using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Keeps a document's shares and privacy when an editor saves it as a new file. Editors rename the new file over the
/// old one, or first move the old one away, and some set the mode last. On macOS, the new file comes from a temporary
/// folder, and a document may be a directory.
/// </summary>
internal static class SaveRules
{
    /// <summary>The bit in a file's share id that lets it survive saves. Ids from before format 7 lack it.</summary>
    public const ulong SurvivesSaves = 1ul << 62;

    /// <summary>Carries <c>SHARE-ID/BACKUP</c> from the open of an upload to its commit, which removes it.</summary>
    private const string PendingKey = "sys.eos.pending-share";

    private static readonly ImmutableSortedDictionary<string, string> None = ImmutableSortedDictionary<
        string,
        string
    >.Empty;

    /// <summary>Decides what an upload takes over, because its commit has no caller.</summary>
    public static OpenPlan PlanUpload(DirectoryState s, OpenFile c, FileEntry? existing, Facts facts)
    {
        var plan = c.Plan;
        var step = FindShareStep(s, c.Name, c.Call.Caller.Uid, facts.Now);

        // A mount then sends its deferred mode as a request, which can pass the shares on.
        if (existing is not null)
            return KeepInheritedMark(step is null ? plan : plan with { Settings = null }, existing.File);
        if (plan.Restored is not null || s.Saves.Vacated.IsEmpty)
            return plan;

        var mode = plan.Import?.Mode ?? PosixCreation.FileMode(s.Self!, c.Name, plan.Mode, facts);
        var file = EntryRules.EmptyFile(s, c.Call, plan.File, mode, default, facts);
        if (FindBackup(s, step) is { } backup && MayTakeShares(s, c, backup, file, facts))
            plan = plan with
            {
                Headers = (plan.Headers ?? None).SetItem(PendingKey, $"{backup.File.ShareId}/{backup.Name}"),
            };
        if (!c.Call.Caller.HasNoModes || FindPrivate(s, c.Name, c.Call.Caller.Uid, facts.Now) is not { } old)
            return plan;

        var closed = Close(file, old);
        return plan with
        {
            Mode = closed.Mode,
            Headers = (plan.Headers ?? None)
                .SetItems(closed.Attributes)
                .SetItem(PosixRules.Key, PosixRules.Posix)
                .Remove(PrivateEntries.InheritedKey),
        };
    }

    /// <summary>Decides what a file from another directory takes over, because its arrival has no caller.</summary>
    public static Displacement? PlanMove(DirectoryState s, PrepareMove c, Facts facts)
    {
        var (plan, caller) = (c.Displaces, c.Call.Caller);
        if (plan is { Saver: { } saver })
        {
            var old = FindSaved(s, c.Name, saver, c.Source, facts);
            if (old is null || c.Authorize(s, facts, EntryAction.Write.WithoutLocks, old) is not null)
                plan = plan with { Saver = null };
        }

        if (caller.HasNoModes && FindPrivate(s, c.Name, caller.Uid, facts.Now) is not null)
            plan = (plan ?? new(null, null)) with { KeepsPrivacy = true };
        return plan;
    }

    /// <summary>Makes a new directory private if it follows a private entry, or is its temporary folder.</summary>
    public static DirectoryRecord PlanDirectory(DirectoryState s, MakeChild c, DirectoryRecord seed, Facts facts)
    {
        var caller = c.Call.Caller;
        if (!caller.HasNoModes || PrivateEntries.IsPrivate(seed) || !EntryRoles.OfName(c.Name).IsListed())
            return seed;

        var old = FindPrivate(s, TemporaryNames.DocumentOf(c.Name) ?? c.Name, caller.Uid, facts.Now);
        return old is null ? seed : Close(seed, old);
    }

    /// <summary>Returns a directory's owner, mode and ACL as a file, the form in which steps store them.</summary>
    public static FileRecord PermissionsOf(DirectoryRecord directory)
    {
        var attributes = RestoredProperties.Merge(None, directory.Attributes, key =>
            key is PosixAcl.AccessKey or PrivateEntries.InheritedKey
        );
        return new(
            default,
            default,
            directory.Owner,
            directory.Mode & Modes.Permissions,
            directory.Times,
            new Content(0, Checksum.None, default, []),
            attributes.SetItem(PosixRules.Key, PosixRules.Posix)
        );
    }

    /// <summary>Makes a directory as private as its predecessor.</summary>
    public static DirectoryRecord Close(DirectoryRecord directory, FileRecord old)
    {
        var mode = directory.Mode & (~Modes.GroupAndOthers | VersionModes.AllowedBy(old, PermissionsOf(directory)));
        return directory with
        {
            Mode = PrivateEntries.IsPrivate(mode) ? mode : mode & ~Modes.GroupAndOthers,
            Attributes = directory.Attributes.Remove(PrivateEntries.InheritedKey),
        };
    }

    /// <summary>Extends a decision that is a step of a save.</summary>
    public static Decision Add(DirectoryState s, object message, Decision decision, Facts facts)
    {
        if (decision.Events.IsEmpty)
            return decision;
        if (message is ICommand command)
            decision = VacatedNames.Track(s, command, decision, facts);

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
                return FinishArrival(s, moved, decision, facts);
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
        return c.Call.Caller.HasNoModes && FindPrivate(s, name, c.Call.Caller.Uid, facts.Now) is { } old
            ? KeepPrivacy(s, name, old, decision, facts)
            : decision;
    }

    private static Decision FinishArrival(DirectoryState s, MoveFinished moved, Decision decision, Facts facts)
    {
        if (s.Prepared.GetValueOrDefault(moved.Name) is not { Displaces: { } plan } held)
            return decision;
        if (moved.Entry is not FileEntry { File: var file })
            return decision;

        if (
            plan.Saver == file.Owner.Uid
            && FindSaved(s, moved.Name, file.Owner.Uid, held.Source, facts) is { } saved
            && !file.IsLink
            && CanCarryShares(file)
        )
            decision = MoveShareId(saved, moved.Name, decision, facts);
        if (!plan.KeepsPrivacy)
            return decision;

        var old = FindPrivate(s, moved.Name, file.Owner.Uid, facts.Now) ?? file with { Id = default, Mode = 0 };
        return KeepPrivacy(s, moved.Name, old, decision, facts);
    }

    /// <summary>
    /// Returns the shared file that a save through a temporary folder replaces. It still has the name, or was renamed
    /// aside, or was moved into that folder, in which case it is returned under its former name.
    /// </summary>
    private static FileEntry? FindSaved(DirectoryState s, string name, uint uid, DirectoryId folder, Facts facts)
    {
        var step = FindShareStep(s, name, uid, facts.Now);
        var old =
            s.Entries.Find(name) as FileEntry
            ?? (step is not null && step.MovedTo == folder ? new FileEntry(name, step.File) : FindBackup(s, step));
        return old?.File.ShareId >= SurvivesSaves ? old : null;
    }

    private static bool CanCarryShares(FileRecord file) =>
        file.ShareId is null && !PrivateEntries.IsPrivate(file.Mode, file.Attributes);

    private static Decision PassShares(DirectoryState s, ICommand c, string name, Decision decision, Facts facts)
    {
        if (
            FindPredecessor(s, name, c.Call.Caller.Uid, isRename: c is Rename, facts.Now)
            is not { File.ShareId: not null } old
        )
            return decision;
        return FindResult(s, name, decision) is { } file && MayTakeShares(s, c, old, file, facts)
            ? MoveShareId(old, name, decision, facts)
            : decision;
    }

    /// <summary>Returns the share id that a file may take over if the user renames it, or null.</summary>
    public static ulong? PredictShareId(DirectoryState s, string from, string to, uint uid, Instant now) =>
        s.Entries.Find(from) is FileEntry { File: { IsLink: false } file }
        && CanCarryShares(file)
        && s.Saves.IsNewHere(file, now)
        && FindPredecessor(s, to, uid, isRename: true, now) is { File.ShareId: >= SurvivesSaves and var id }
            ? id
            : null;

    /// <summary>Returns the file whose shares a name may get. A replaced file is returned under that name.</summary>
    private static FileEntry? FindPredecessor(DirectoryState s, string name, uint uid, bool isRename, Instant now)
    {
        var current = s.Entries.Find(name) as FileEntry;
        if (isRename && current is not null)
            return current;
        if (FindShareStep(s, name, uid, now) is not { } step)
            return null;
        return step.Successor == current?.File.Inode ? new FileEntry(name, step.File) : FindBackup(s, step);
    }

    private static NameVacated? FindShareStep(DirectoryState s, string name, uint uid, Instant now) =>
        s.Saves.Find(name, uid, now) is { } step && now - step.Stamp.At <= SaveSteps.ShareWindow ? step : null;

    /// <summary>Returns a file that was renamed aside, or null if it is no longer there.</summary>
    private static FileEntry? FindBackup(DirectoryState s, NameVacated? step) =>
        step is { NewName.Length: > 0 }
        && s.Entries.Find(step.NewName) is FileEntry backup
        && backup.File.ShareId == step.File.ShareId
            ? backup
            : null;

    private static bool MayTakeShares(DirectoryState s, ICommand c, FileEntry old, FileRecord file, Facts facts)
    {
        // An editor that runs as root gives its new file the old one's owner.
        var isCreator =
            file.Owner.Uid == OwnershipRules.OwnerOfNew(c.Call.Caller, s.Self!).Uid
            || (c.Call.Caller.IsRoot && file.Owner.Uid == old.File.Owner.Uid);
        return old.File.ShareId >= SurvivesSaves
            && isCreator
            && CanCarryShares(file)
            && s.Saves.IsNewHere(file, facts.Now)
            && c.Authorize(s, facts, EntryAction.Write.WithoutLocks, old) is null;
    }

    private static Decision FinishUpload(DirectoryState s, OpenRecord open, Decision decision, Facts facts)
    {
        if (open.Plan.Headers?.GetValueOrDefault(PendingKey)?.Split('/') is not [var id, var name])
            return decision;

        decision = decision.And(new AttributesChanged(StampOf(facts), open.Name, None, [PendingKey]));
        var backup = s.Entries.Find(open.Name) is null ? s.Entries.Find(name) as FileEntry : null;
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

    private static Decision KeepPrivacy(DirectoryState s, string name, FileRecord old, Decision decision, Facts facts)
    {
        if (FindResult(s, name, decision) is not { } file || file.Id == old.Id || IsPrivate(s, file))
            return decision;

        var closed = Close(file, old);
        var set = PosixRules.ModeApplies(s.Self!, file)
            ? closed.Attributes
            : closed.Attributes.SetItems(PrivateMarks.Mark);
        return decision
            .And(new ModeChanged(StampOf(facts), name, closed.Mode))
            .And(new AttributesChanged(StampOf(facts), name, set, [PrivateEntries.InheritedKey]));
    }

    /// <summary>Returns the file that has the name, or from which the user has taken it, if private.</summary>
    public static FileRecord? FindPrivate(DirectoryState s, string name, uint uid, Instant now)
    {
        var step = s.Saves.Find(name, uid, now) ?? s.Saves.Find("", uid, now);
        var file = VacatedNames.FindFile(s, name)?.File ?? step?.File;
        return file is not null && IsPrivate(s, file) ? file : null;
    }

    /// <summary>Returns the file that has the name after the decision, or null for any other entry.</summary>
    private static FileRecord? FindResult(DirectoryState s, string name, Decision decision)
    {
        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        return after.Entries.Find(name) is FileEntry { File: { IsLink: false } file } ? file : null;
    }

    public static bool IsPrivate(DirectoryState s, FileRecord file) =>
        PosixRules.ModeApplies(s.Self!, file) && PrivateEntries.IsPrivate(file.Mode, file.Attributes);

    /// <summary>Makes a file as private as its predecessor. With the same owner, it keeps the ACL's readers.</summary>
    private static FileRecord Close(FileRecord file, FileRecord old)
    {
        if (file.Owner == old.Owner && old.Mode != 0 && old.Attributes.TryGetValue(PosixAcl.AccessKey, out var acl))
            file = file with { Attributes = file.Attributes.SetItem(PosixAcl.AccessKey, acl) };
        return file with { Mode = file.Mode & (~Modes.GroupAndOthers | VersionModes.AllowedBy(old, file)) };
    }

    /// <summary>The added events name no operation, so that they do not replace the reply to a retry.</summary>
    public static Stamp StampOf(Facts facts) => new(default, 0, facts.Now);
}
