using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Derives change feed rows by comparing the entries that a decision touches, before and after. As in the audit log,
/// unfinished uploads produce no rows; nor do versions, replicas, locks and totals.
/// </summary>
internal static class FeedRules
{
    public static List<FeedRow> Changes(DirectoryState before, Decision decision, DirectoryState after, Instant now)
    {
        // An exchange that has removed an entry may still be aborted.
        if (
            before.Self is not { } self
            || after.Self is not { Tree.Value: > 0 } changed
            || decision.Events is [MovePrepared, ..]
        )
            return [];
        var names = decision.Events.SelectMany(e => e.TouchedIn(before).Names).Distinct().ToList();
        var shared = names.Where(name => EntryRoles.OfName(name) == EntryRole.HardLinkTarget).ToList();
        var links = shared
            .Select(after.Entries.Find)
            .OfType<FileEntry>()
            .SelectMany(file => SharedNames.Of(file.File).Local);
        var pairs = names
            .Union(links)
            .Where(name => EntryRoles.OfName(name).HasKey())
            .Select(name => (Name: name, Old: ResolveEntry(before, name), New: ResolveEntry(after, name)))
            .ToList();

        List<FeedRow?> rows =
        [
            .. pairs.Select(pair => OfLeaving(pair.Name, pair.Old, pair.New)),
            .. pairs.Select(pair => OfComing(pair.Name, pair.Old, pair.New)),
            .. decision.Events.Select(OfNewNameElsewhere),
            .. shared.Select(OfLinksElsewhere),
            OfSelf(),
        ];
        return [.. rows.OfType<FeedRow>().Select(row => WithHistory(row, before, decision))];

        FeedRow? OfLeaving(string name, DirectoryEntry? old, DirectoryEntry? entry)
        {
            if (old is null || (entry is not null && IsSame(old, entry)))
                return null;
            if (
                decision.Events.OfType<EntryMoved>().FirstOrDefault(moved => moved.Name == name) is { } left
                && EntryRoles.OfName(left.NewName).HasKey()
            )
                return RowOf(ChangeKind.Renamed, new(left.Target, left.NewName), old, now) with
                {
                    From = new(self.Id, name),
                };
            var isRenamed = pairs.Exists(other => other.Name != name && IsRenameTarget(other, old));
            return isRenamed || (entry is not null && old is FileEntry == entry is FileEntry)
                ? null
                : RowOf(ChangeKind.Removed, new(self.Id, name), old, now);
        }

        FeedRow? OfComing(string name, DirectoryEntry? old, DirectoryEntry? entry)
        {
            if (entry is null)
                return null;
            var at = new TreeName(self.Id, name);
            if (old is not null && IsSame(old, entry))
                return Compare(old, entry) is { } kind ? RowOf(kind, at, entry, now) : null;
            if (
                pairs
                    .Find(other =>
                        other.Old is { } was && IsSame(was, entry) && !(other.New is { } stays && IsSame(stays, entry))
                    )
                    .Name is
                { } from
            )
                return RowOf(ChangeKind.Renamed, at, entry, now) with { From = new(self.Id, from) };
            var row = RowOf(
                old is FileEntry && entry is FileEntry ? ChangeKind.Written : ChangeKind.Created,
                at,
                entry,
                now
            );
            return decision.Events.OfType<MoveFinished>().Any(moved => moved.Name == name)
                ? row with
                {
                    From = new(before.Prepared.GetValueOrDefault(name)?.Source ?? default, ""),
                    IsSecondHalf = true,
                }
                : row;
        }

        FeedRow? OfNewNameElsewhere(IEvent e) =>
            e switch
            {
                HardLinkProtocol.LinkSent x => RowOf(
                    ChangeKind.Created,
                    new(x.Target, x.NewName),
                    after.Entries.Find(x.Link.Link) ?? new FileEntry("", x.Link),
                    now
                ),
                EntryMoved x when !EntryRoles.OfName(x.Name).HasKey() && EntryRoles.OfName(x.NewName).HasKey() => RowOf(
                    ChangeKind.Created,
                    new(x.Target, x.NewName),
                    before.Entries.Find(x.Name)!,
                    now
                ),
                _ => null,
            };

        FeedRow? OfLinksElsewhere(string hidden) =>
            before.Entries.Find(hidden) is { } old
            && after.Entries.Find(hidden) is FileEntry file
            && SharedNames.HasRemoteLinks(file.File)
            && Compare(old, file) is { } kind
                ? RowOf(kind, new(self.Id, hidden), file, now) with
                {
                    Links = [.. SharedNames.Of(file.File).Remote.Select(link => link.Value)],
                }
                : null;

        FeedRow? OfSelf()
        {
            var isChanged =
                (self.Owner, self.Mode, self.SetIds) != (changed.Owner, changed.Mode, changed.SetIds)
                || !MirroredAttributes.AreEqual(self.Attributes, changed.Attributes)
                || self.Attributes.GetValueOrDefault(AttributeRules.LinkKey)
                    != changed.Attributes.GetValueOrDefault(AttributeRules.LinkKey)
                || (
                    self.Times.Modified != changed.Times.Modified
                    && decision.Events.Any(e => e is PosixProtocol.TimesSet or TreeProtocol.DirectoryCopied)
                );
            var hasArrived = decision.Events.Any(e => e is TreeProtocol.TreeMarked { IsArrival: true });
            return hasArrived || isChanged
                ? new(
                    hasArrived ? ChangeKind.Arrived : ChangeKind.Changed,
                    new(self.Id, ""),
                    IsDirectory: true,
                    self.Id.Value,
                    now
                )
                : null;
        }
    }

    /// <summary>Returns the rows for earlier S3 versions and delete markers, which only mirrors read.</summary>
    public static IEnumerable<FeedRow> HistoryChanges(
        DirectoryState before,
        Decision decision,
        DirectoryState after,
        Instant now
    ) =>
        from name in decision.Events.SelectMany(e => e.TouchedIn(before).Names).Distinct()
        where EntryRoles.OfName(name) == EntryRole.ObjectVersion
        let old = before.Entries.Find(name)
        let entry = after.Entries.Find(name)
        where old is null || entry is null ? (old ?? entry) is not null : Compare(old, entry) is not null
        select RowOf(ChangeKind.Changed, new(after.Self!.Id, name), entry ?? old, now);

    /// <summary>Adds a delete marker or a deleted version to the row; an S3 request changes only one key.</summary>
    private static FeedRow WithHistory(FeedRow row, DirectoryState before, Decision decision)
    {
        if (
            row.Kind == ChangeKind.Removed
            && decision.Events.OfType<FileMade>().FirstOrDefault(made => made.File.IsDeleteMarker()) is { } marker
        )
            return row with { Effect = KeyEffect.Marked, Version = VersionOf(marker.File) };
        return
            decision.Events is [FileRemoved removed, EntryRenamed earlier]
            && EntryRoles.OfName(earlier.From) == EntryRole.ObjectVersion
            && before.Entries.Find(removed.Name) is FileEntry latest
            ? row with
            {
                Effect = KeyEffect.Reverted,
                Version = VersionOf(latest.File),
            }
            : row;
    }

    private static string VersionOf(FileRecord file) => file.IsNullVersion() ? "" : file.VersionId();

    private static bool IsRenameTarget(
        (string Name, DirectoryEntry? Old, DirectoryEntry? New) other,
        DirectoryEntry entry
    ) => other.New is { } taken && IsSame(taken, entry) && !(other.Old is { } had && IsSame(had, entry));

    /// <summary>Returns the named entry, resolving a hard link if its target is in the same directory.</summary>
    private static DirectoryEntry? ResolveEntry(DirectoryState s, string name) =>
        s.Entries.Find(name) is var entry && entry is FileEntry { File: { IsHardLink: true } link }
            ? s.Entries.Find(link.Link) ?? entry
            : entry;

    /// <summary>Checks whether two entries are the same object, wherever a hard link's target is.</summary>
    private static bool IsSame(DirectoryEntry one, DirectoryEntry other) =>
        (one, other) switch
        {
            (ChildEntry x, ChildEntry y) => x.Id == y.Id,
            (FileEntry x, FileEntry y) => x.File.IsHardLink || y.File.IsHardLink
                ? HiddenNameOf(x.File) == HiddenNameOf(y.File)
                : x.File.Inode == y.File.Inode,
            _ => false,
        };

    private static string HiddenNameOf(FileRecord file) => file.IsHardLink ? file.Link : HiddenNames.SharedOf(file);

    /// <summary>Returns the kind of change, or null if users see none. Directories write their own rows.</summary>
    private static ChangeKind? Compare(DirectoryEntry old, DirectoryEntry entry)
    {
        if (
            old is not FileEntry { File: { IsHardLink: false } x }
            || entry is not FileEntry { File: { IsHardLink: false } y }
        )
            return null;
        if (
            (x.Id, x.Content.Size, x.Content.Generation, x.Link) != (y.Id, y.Content.Size, y.Content.Generation, y.Link)
            || x.Times.Born != y.Times.Born // An object was copied onto itself.
        )
            return ChangeKind.Written;
        return
            (x.Owner, x.Mode, x.SetIds, x.Times.Modified) != (y.Owner, y.Mode, y.SetIds, y.Times.Modified)
            || Math.Max(1, SharedNames.CountIn(x)) != Math.Max(1, SharedNames.CountIn(y))
            || !MirroredAttributes.AreEqual(x.Attributes, y.Attributes)
            ? ChangeKind.Changed
            : null;
    }

    private static FeedRow RowOf(ChangeKind kind, TreeName at, DirectoryEntry entry, Instant now) =>
        entry is FileEntry { File: var file }
            ? new(kind, at, IsDirectory: false, file.Id.Value, now)
            {
                Size = file.Content.Size,
                Generation = file.Content.Generation,
                ETag = file.Attributes.GetValueOrDefault(ObjectAttributes.ETag, ""),
                DerivedETag = file.Attributes.ContainsKey(ObjectAttributes.ETag)
                    ? ""
                    : ObjectAttributes.DeriveETag(file),
                Origin = file.Attributes.GetValueOrDefault(ObjectAttributes.Origin, ""),
                Effect = StoredKey.IsObject(entry) && file.Special == default ? default : KeyEffect.NoObject,
                Version = VersionOf(file),
            }
            : new(kind, at, IsDirectory: true, ((ChildEntry)entry).Id.Value, now);
}
