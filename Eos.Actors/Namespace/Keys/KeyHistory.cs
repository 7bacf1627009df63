using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// What a file protocol writes in a versioned bucket becomes a version of its key, and what it replaces stays as an
/// earlier one. The rules of the bucket are null outside of one, and before format 5.
/// </summary>
internal static class KeyHistory
{
    /// <summary>Whether the entry is the current version of a key, and stays when it is replaced or removed.</summary>
    public static bool IsKept(FileEntry entry, BucketRules? bucket) =>
        HasKey(entry) && (bucket is { IsEnabled: true } || !entry.File.IsNullVersion());

    /// <summary>The name under which a replaced file stays. Null: it does not stay.</summary>
    public static string? NameToKeep(DirectoryState s, FileEntry replaced, BucketRules? bucket)
    {
        if (!IsKept(replaced, bucket) || (bucket is null && !IsInBucket(s)))
            return null;

        var name = KeyOf(s, replaced.Name).NextVersions().First;
        return EosPath.CheckName(name) is null && s.Entries.Find(name) is null ? name : null;
    }

    /// <summary>
    /// Adds the steps that keep the old file and make the new one a version, to a decision that stores a name.
    /// </summary>
    /// <param name="keepsOld">False: the old file is only a placeholder.</param>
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

        // The successor inherits from the file that it replaces, so its record is made before that is moved aside.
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

    /// <summary>Adds the steps that make a new version of a file that a decision changes in place.</summary>
    public static Decision KeepUpdated(DirectoryState s, FileEntry old, Decision updating, BucketRules bucket)
    {
        var stamp = updating.Events[0].Stamp;
        var after = updating.Events.Aggregate(s, (state, e) => state.Apply(e));
        var updated = (FileEntry)after.Entries.Find(old.Name)!;
        var id = ObjectAttributes.DeriveVersionId($"{updated.File.Id} {updated.File.Open}");
        return updating.And(new FileMade(stamp, old.Name, AsVersion(s, updated, id, bucket)));
    }

    /// <summary>
    /// The steps by which a staged copy of the current version takes its place in the history, with its version id.
    /// </summary>
    /// <returns>Null: the copy is gone, or has other contents.</returns>
    public static ImmutableArray<IEvent>? Preserve(DirectoryState s, FileEntry current, FileId copy, Stamp stamp) =>
        TakeCopy(s, current.File, copy, KeyOf(s, current.Name).NextVersions().First, stamp);

    /// <summary>The same steps for a copy of any file, which gets that name.</summary>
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
    /// With versioning suspended, the file is the null version. If the history has that already, the file gets an id
    /// instead, because only S3 destroys versions. So does a file whose own id names its earlier contents. An empty
    /// file is not retained: programs make one before they write.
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
        && !entry.Name.Contains(ObjectNames.BeforeRank);

    /// <summary>
    /// Traces of S3 decide where the gateway says nothing. A file that has left its bucket leaves no versions.
    /// </summary>
    private static bool IsInBucket(DirectoryState s) =>
        BucketRules.HasVersioning(s.Self!)
        || s.Self!.Attributes.ContainsKey(ObjectAttributes.Folder)
        || KeyOrder.Scan(s, ObjectNames.Version, "").Any();
}
