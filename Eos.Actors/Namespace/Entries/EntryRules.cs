using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Removes and renames files, creates symbolic links and empty files, and edits file locations.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryRules
{
    /// <summary>The permission bits of every symbolic link. They have no effect.</summary>
    private static readonly uint LinkMode = Modes.Parse("777");

    /// <summary>The mode bits that a new file may have, which exclude setuid and setgid.</summary>
    private const uint FileBits = Modes.PermissionsAndSticky;

    public static Decision RemoveFile(DirectoryState s, RemoveFile c, Facts facts)
    {
        var entry = s.Entries.Find(c.Name);
        if (entry is null)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        if (entry is not FileEntry { File: var file })
            return c.Refuse(Errno.IsADirectory, $"'{c.Name}' is a directory");
        if (c.Authorize(s, facts, EntryAction.Delete, entry) is { } denied)
            return c.Refuse(denied);
        if (HardLinkRules.ValidateRemoval(s, entry) is { } shared)
            return c.Refuse(shared);
        if (!file.IsLink && c.Only is { } only && only != file.Id)
            return c.Refuse(Errno.Stale, $"'{c.Name}' has been replaced by another file");
        if (!ContentTags.Matches(c.OnlyTag, file))
            return c.Refuse(Errno.Stale, $"'{c.Name}' was modified");
        if (WriterRules.ValidateRemoving(s, c.Name, file, c.Unwritten) is { } written)
            return c.Refuse(written);
        var versions = HiddenNames.VersionsOf(c.Name);
        if (c.IsAlone && s.Entries.Find(versions) is ChildEntry)
            return c.Refuse(Errno.NotEmpty, $"'{c.Name}' has versions");

        if (
            c.AsVersion is { } plan
            && s.Entries.Find(versions) is null
            && FormerName.Find(file, facts.Now) is { } name
            && HandoverRules.AgainstVersions(s, name) is null
        )
        {
            var leaves = HandoverRules.ToVersions(s, new FileEntry(name, file), plan, c.Call.Op, default, facts);
            var removed = new FileRemoved(c.StampAt(facts), c.Name) { Leaves = leaves };
            var decision = Decision.Accept(removed, c.Done(), HandoverRules.Order(s, leaves)) with
            {
                Until = leaves.Number,
            };

            // The removal names a new version directory after the removed file, so rename the directory.
            return leaves.Begins is null
                ? decision
                : decision.And(new EntryRenamed(removed.Stamp, versions, HiddenNames.VersionsOf(name)));
        }

        return Decision.Accept(
            new FileRemoved(c.StampAt(facts), c.Name),
            c.Done(),
            [.. DeletionRules.OrdersFor(c.Directory, file)]
        );
    }

    /// <summary>Renames an entry within the directory. See <see cref="MoveRules"/> for moves to another one.</summary>
    public static Decision Rename(DirectoryState s, Rename c, Facts facts)
    {
        if (EosPath.CheckName(c.To) is { } bad)
            return c.Refuse(bad);
        if (s.Entries.Find(c.From) is not { } source)
            return c.Refuse(Errno.NoEntry, $"no such file or directory '{c.From}'");
        if (c.Authorize(s, facts, EntryAction.MoveOut, source) is { } denied)
            return c.Refuse(denied);
        if (c.From == c.To)
            return Decision.Answer(c.Done());
        if (HardLinkRules.ValidateRemoval(s, source) is { } shared)
            return c.Refuse(shared);
        if (
            source is ChildEntry child
            && s.Totals.Rows[child.Id].IsQuotaNode
            && !MoveRules.MayMoveQuotaNode(c.Call.Caller)
        )
            return c.Refuse(Errno.AccessDenied, $"'{c.From}' is a quota node and can't be renamed");
        var target = s.Entries.Find(c.To);
        if (ValidateReplacing(s, c, source, target, facts) is { } kept)
            return c.Refuse(kept);

        var (leaves, effects) = HandoverRules.Displaced(s, target, c.Displaces, c.Call.Op, source, facts);
        var renamed = new EntryRenamed(c.StampAt(facts), c.From, c.To) { Leaves = leaves };
        var published =
            IsPublication(c) && source is FileEntry upload
                ? PosixCreation.Publish(s.Self!, upload, target, c.To, renamed.Stamp, facts)
                : [];
        var decision = new Decision(published.Add(renamed), c.Done(), [.. effects]);
        decision = KeyHistory.Keep(s, c.To, decision, c.Displaces?.Bucket) with { Until = leaves?.Number };
        return source is FileEntry { File.IsLink: false } && c.Displaces is { Versions: not null }
            ? decision.And(FormerName.Record(renamed))
            : decision;
    }

    /// <summary>Swaps two entries, along with their version directories, which are named after the files.</summary>
    internal static Decision Exchange(DirectoryState s, PosixProtocol.Exchange c, Facts facts)
    {
        foreach (var name in (string[])[c.One, c.Other])
        {
            if (s.Entries.Find(name) is not { } entry)
                return c.Refuse(Errno.NoEntry, $"no such file or directory '{name}'");
            if (c.Authorize(s, facts, EntryAction.MoveOut, entry) is { } denied)
                return c.Refuse(denied);
        }

        var stamp = c.StampAt(facts);
        var exchanged = Decision.Accept(new PosixProtocol.Exchanged(stamp, c.One, c.Other), c.Done());
        var (one, other) = (HiddenNames.VersionsOf(c.One), HiddenNames.VersionsOf(c.Other));
        return (s.Entries.Find(one), s.Entries.Find(other)) switch
        {
            _ when EntryRoles.OfName(c.One).IsUnfinished() => exchanged,
            (null, null) => exchanged,
            (_, null) => exchanged.And(new EntryRenamed(stamp, one, other)),
            (null, _) => exchanged.And(new EntryRenamed(stamp, other, one)),
            _ => exchanged.And(new PosixProtocol.Exchanged(stamp, one, other)),
        };
    }

    private static bool IsPublication(Rename c) =>
        EntryRoles.OfName(c.From).IsUnfinished() && !EntryRoles.OfName(c.To).IsUnfinished();

    /// <summary>Returns an error if the source may not replace the target, or null if it may or none exists.</summary>
    private static Refusal? ValidateReplacing(
        DirectoryState s,
        Rename c,
        DirectoryEntry source,
        DirectoryEntry? target,
        Facts facts
    ) =>
        (source, target) switch
        {
            (_, null) => null,
            (ChildEntry, FileEntry) => new Refusal(Errno.NotADirectory, $"'{c.To}' is not a directory"),
            (FileEntry, FileEntry replaced) when c.Overwrite => c.Authorize(
                s,
                facts,
                IsPublication(c) ? EntryAction.Write : EntryAction.Replace,
                replaced
            ) ?? HandoverRules.AgainstDisplacing(s, replaced, c.Displaces),
            _ => new Refusal(Errno.Exists, $"'{c.To}' exists"),
        };

    public static Decision MakeLink(DirectoryState s, MakeLink c, Facts facts)
    {
        if ((EosPath.CheckName(c.Name) ?? EosPath.CheckTarget(c.Target)) is { } bad)
            return c.Refuse(bad);
        var old = s.Entries.Find(c.Name);
        if (old is ChildEntry || (old is not null && !c.Replace))
            return c.Refuse(Errno.Exists, $"'{c.Name}' exists");
        if (c.Authorize(s, facts, old is null ? EntryAction.Create : EntryAction.Replace, old) is { } denied)
            return c.Refuse(denied);
        if (HardLinkRules.ValidateRemoval(s, old) is { } shared)
            return c.Refuse(shared);

        var link = EmptyFile(s, c.Call, c.File, LinkMode, default, facts) with { Link = c.Target };
        var (_, orders) = HandoverRules.Displaced(
            s,
            old,
            new(null, null) { Bucket = c.Bucket },
            c.Call.Op,
            new FileEntry(c.Name, link),
            facts
        );
        var made = Decision.Accept(new FileMade(c.StampAt(facts), c.Name, link), c.Done(), [.. orders]);
        return KeyHistory.Keep(s, c.Name, made, c.Bucket);
    }

    public static Decision TouchFile(DirectoryState s, TouchFile c, Facts facts) =>
        s.Entries.Find(c.Name) switch
        {
            null when c.MustExist => c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'"),
            null => MakeEmpty(s, c, facts),
            _ when c.NewMode is not null => c.Refuse(Errno.Exists, $"'{c.Name}' exists"),
            FileEntry { File.IsLink: true } link => TouchLink(s, c, link, facts),
            FileEntry file => TouchExisting(s, c, file, facts),
            _ => c.Refuse(Errno.IsADirectory, $"'{c.Name}' is a directory"),
        };

    private static Decision TouchLink(DirectoryState s, TouchFile c, FileEntry link, Facts facts) =>
        c.Authorize(s, facts, EntryAction.Enter) is { } denied
            ? c.Refuse(denied)
            : Decision.Answer(LinkMet.Of(c, link.File));

    private static Decision TouchExisting(DirectoryState s, TouchFile c, FileEntry file, Facts facts)
    {
        if (c.Authorize(s, facts, c.Truncate ? EntryAction.Write : EntryAction.Touch, file) is { } denied)
            return c.Refuse(denied);

        var stamp = c.StampAt(facts);
        if (c.Truncate && file.File.Content.Size > 0 && KeyHistory.NameToKeep(s, file, c.Bucket) is not null)
        {
            var empty = EmptyFile(s, c.Call, c.File, file.File.Mode, file.File.Content.Layout, facts) with
            {
                Attributes = AttributeRules.InheritedFrom(file.File),
            };
            var made = new FileMade(stamp, c.Name, RewriteRules.Continue(file.File, empty, isOldKept: true));
            return KeyHistory.Keep(s, c.Name, Decision.Accept(made, c.Done()), c.Bucket);
        }

        if (c.Truncate && file.File.Content.Size > 0 && PreservationRules.MarkOf(s.Self!, file.File) != default)
        {
            // Snapshots find the old data by its id, so the empty file gets a new one.
            var empty = EmptyFile(s, c.Call, c.File, file.File.Mode, file.File.Content.Layout, facts) with
            {
                Attributes = ObjectAttributes.AfterUpdate(s.Self!, file.File),
                Times = file.File.Times.ModifiedAt(facts.Now),
            };
            return Decision.Accept(
                new FileMade(stamp, c.Name, RewriteRules.Continue(file.File, empty, isOldKept: false)),
                c.Done()
            );
        }

        return Decision.Accept(
            new FileTouched(stamp, c.Name, c.Truncate),
            c.Done(),
            c.Truncate ? [.. DeletionRules.OrdersFor(c.Directory, file.File)] : []
        );
    }

    private static Decision MakeEmpty(DirectoryState s, TouchFile c, Facts facts)
    {
        if ((EosPath.CheckName(c.Name) ?? c.Authorize(s, facts, EntryAction.Create)) is { } refusal)
            return c.Refuse(refusal);
        var file = EmptyFile(
            s,
            c.Call,
            c.File,
            PosixCreation.FileMode(s.Self!, c.Name, c.NewMode, facts) & FileBits,
            c.Layout,
            facts
        );
        file = PosixCreation.WithAcl(s.Self!, file);
        if (!EntryRoles.OfName(c.Name).IsUnfinished())
            file = PrivateMarks.OfNew(s.Self!, file, c.NewMode);
        file = file with
        {
            Attributes = RecipientEntries.Mark(file.Attributes.SetItems(c.Attributes), c.Call.Caller, s.Self!),
            Special = c.Special,
            Opened = c.Delegates ? OpenStateRules.ForNewFile(c.Call.Op, facts.Now) : null,
            SetIds = OwnershipRules.AllowedSetIds(c.Call.Caller, file.Owner, c.SetIds),
        };
        // A versioned bucket adds attributes to the file, so the gateway must look it up.
        var done = c is { Delegates: true, Bucket: null } ? c.Done() with { Created = file, Self = s.Self } : c.Done();
        return KeyHistory.Keep(
            s,
            c.Name,
            Decision.Accept(new FileMade(c.StampAt(facts), c.Name, file), done),
            c.Bucket
        );
    }

    /// <summary>
    /// Adds or removes a file's location. Fails with EEXIST if an added location exists, or ENOENT if a removed one
    /// does not. Unlinking a location that awaits deletion succeeds.
    /// </summary>
    public static Decision TagPlace(DirectoryState s, TagPlace c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root may change the locations of a file");
        if (s.Entries.Find(c.Name) is not FileEntry { File: { IsLink: false } file })
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        var isPlace = file.Content.Locations.Contains(c.Fs);
        var isWaiting = s.Unlinked.GetValueOrDefault(c.Fs)?.Contains(file.Id) == true;
        if (c.Tag == PlaceTag.Add && isPlace)
            return c.Refuse(Errno.Exists, $"filesystem {c.Fs} is already a location of '{c.Name}'");
        // Removing a location deletes nothing, and is the only way to give up a dead disk.
        if (c.Tag != PlaceTag.Remove && FillRules.ValidateNoFill(file) is { } filling)
            return c.Refuse(filling);
        if (c.Tag != PlaceTag.Add && !isPlace && !isWaiting)
            return c.Refuse(Errno.NoEntry, $"filesystem {c.Fs} is not a location of '{c.Name}'");

        var done = c.Done();
        return c.Tag == PlaceTag.Unlink && !isPlace
            ? Decision.Answer(done)
            : Decision.Accept(new PlaceTagged(c.StampAt(facts), c.Name, file.Id, c.Fs, c.Tag), done);
    }

    internal static FileRecord EmptyFile(
        DirectoryState s,
        Call call,
        FileId id,
        uint mode,
        LayoutId layout,
        Facts facts
    ) =>
        new(
            id,
            new OpenId(call.Op),
            OwnershipRules.OwnerOfNew(call.Caller, s.Self!),
            mode,
            Times.At(facts.Now),
            new Content(0, Checksum.None, layout, []),
            ImmutableSortedDictionary<string, string>.Empty
        );
}
