using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Maintains S3 versions when a file protocol writes in a versioned bucket: the new file becomes a version, and the
/// replaced one is kept. The bucket rules are null outside such a bucket.
/// </summary>
internal static class KeyHistory
{
    /// <summary>Checks whether the entry is kept as an S3 version when it is replaced or removed.</summary>
    public static bool IsKept(FileEntry entry, BucketRules? bucket) =>
        HasKey(entry) && (bucket is { IsEnabled: true } || !entry.File.IsNullVersion());

    /// <summary>Returns the version name under which a replaced file is kept, or null if it is not kept.</summary>
    public static string? NameToKeep(DirectoryState s, FileEntry replaced, BucketRules? bucket)
    {
        if (!IsKept(replaced, bucket) || (bucket is null && !IsInBucket(s)))
            return null;

        var name = KeyOf(s, replaced.Name).NextVersions().First;
        return EosPath.CheckName(name) is null && s.Entries.Find(name) is null ? name : null;
    }

    /// <summary>
    /// Extends a decision that stores a file, so that the old file is kept and the new one becomes a version.
    /// </summary>
    /// <param name="keepsOld">False if the old file is only a placeholder.</param>
    public static Decision Keep(
        DirectoryState s,
        string name,
        Decision storing,
        BucketRules? bucket,
        bool keepsOld = true
    )
    {
        var version = keepsOld && s.Entries.Find(name) is FileEntry old ? NameToKeep(s, old, bucket) : null;
        if (version is null && bucket is null)
            return storing;

        // The new file inherits from the file that it replaces, so build its record before renaming the old one.
        var after = storing.Events.Aggregate(s, (state, e) => state.Apply(e));
        if (after.Entries.Find(name) is not FileEntry successor)
            return storing;

        var (first, events) = (storing.Events[0], storing.Events);
        var file = successor.File;
        if (HasKey(successor) && !file.IsLink)
        {
            var hasMoved = first is EntryRenamed or MoveFinished && !file.IsNullVersion();
            var id = hasMoved ? file.Attributes[ObjectAttributes.Versioned] : ObjectAttributes.OwnId;
            file = AsVersion(s, successor, id, bucket);
        }

        if (version is not null)
            events = events.Insert(0, new EntryRenamed(first.Stamp, name, version));
        return storing with { Events = events.Add(new FileMade(first.Stamp, name, file)) };
    }

    /// <summary>Extends a decision that updates a file in place, so that the file gets a new version id.</summary>
    public static Decision KeepUpdated(DirectoryState s, FileEntry old, Decision updating, BucketRules bucket)
    {
        var stamp = updating.Events[0].Stamp;
        var after = updating.Events.Aggregate(s, (state, e) => state.Apply(e));
        var updated = (FileEntry)after.Entries.Find(old.Name)!;
        var id = ObjectAttributes.DeriveVersionId($"{updated.File.Id} {updated.File.Open}");
        return updating.And(new FileMade(stamp, old.Name, AsVersion(s, updated, id, bucket)));
    }

    /// <summary>
    /// Returns the events that put a staged copy of the current version into the history under that version's id, or
    /// null if the copy is missing or has different contents.
    /// </summary>
    public static ImmutableArray<IEvent>? Preserve(DirectoryState s, FileEntry current, FileId copy, Stamp stamp) =>
        TakeCopy(s, current.File, copy, KeyOf(s, current.Name).NextVersions().First, stamp);

    /// <summary>Like <see cref="Preserve"/>, but for a copy of any file, which gets the given name.</summary>
    public static ImmutableArray<IEvent>? TakeCopy(
        DirectoryState s,
        FileRecord file,
        FileId copy,
        string name,
        Stamp stamp
    )
    {
        if (
            s.Entries.FileOf(copy) is not { File.Content: { Generation: 0 } content } staged
            || EntryRoles.OfName(staged.Name) != EntryRole.StagedUpload
            || content.Size != file.Content.Size
        )
            return null;

        var attributes = TapeCopy.AfterOverwrite(file.Attributes);
        var kept = staged.File with
        {
            Owner = file.Owner,
            Mode = file.Mode,
            Times = file.Times,
            Attributes = file.IsNullVersion()
                ? attributes
                : attributes.SetItem(ObjectAttributes.Versioned, file.VersionId()),
        };
        return [new FileMade(stamp, staged.Name, kept), new EntryRenamed(stamp, staged.Name, name)];
    }

    /// <summary>
    /// Sets a file's version id and retention. With versioning suspended the file becomes the null version, unless the
    /// history has one (only S3 may destroy versions) or the file's own id names its earlier contents. Empty files get
    /// no retention, because applications create them before writing.
    /// </summary>
    private static FileRecord AsVersion(DirectoryState s, FileEntry entry, string id, BucketRules? bucket)
    {
        var isNull =
            bucket is { IsEnabled: false }
            && id == ObjectAttributes.OwnId
            && !KeyOf(s, entry.Name).Earlier.Any(earlier => earlier.File.IsNullVersion());
        var attributes = isNull
            ? entry.File.Attributes.Remove(ObjectAttributes.Versioned)
            : entry.File.Attributes.SetItem(ObjectAttributes.Versioned, id);
        if (bucket is { Retention.Length: > 0 } && entry.File.Content.Size > 0)
            attributes = attributes.SetItem(ObjectAttributes.Retention, bucket.Retention);
        return entry.File with { Attributes = attributes };
    }

    private static StoredKey KeyOf(DirectoryState s, string name) => new(s, EntryRoles.VisibleName(name));

    private static bool HasKey(FileEntry entry) =>
        StoredKey.IsObject(entry)
        && EntryRoles.OfName(entry.Name).HasKey()
        && !entry.Name.Contains(ObjectNames.RankSeparator);

    /// <summary>Detects a bucket by S3 metadata if no rules were sent. Outside one, no version is kept.</summary>
    private static bool IsInBucket(DirectoryState s) =>
        BucketRules.HasVersioning(s.Self!)
        || s.Self!.Attributes.ContainsKey(ObjectAttributes.Folder)
        || KeyOrder.Scan(s, ObjectNames.Version, "").Any();
}
