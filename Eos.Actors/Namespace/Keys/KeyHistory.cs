using Eos.Api;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>An S3 version that another protocol replaces becomes an earlier version of its key.</summary>
internal static class KeyHistory
{
    /// <summary>Whether the entry is the current version of a key, and was stored while versions were kept.</summary>
    public static bool HasVersionId(FileEntry entry) => HasKey(entry) && !entry.File.IsNullVersion();

    /// <summary>The same, or S3 has stored it before its bucket kept versions.</summary>
    public static bool IsObject(FileEntry entry) =>
        HasVersionId(entry) || (HasKey(entry) && entry.File.Attributes.ContainsKey(ObjectAttributes.ETag));

    /// <summary>The name under which a replaced file stays. Null: it does not stay.</summary>
    /// <param name="inVersionedBucket">The gateway has found such a bucket on the path to this directory.</param>
    public static string? NameToKeep(DirectoryState s, FileEntry replaced, bool inVersionedBucket)
    {
        var isKept = inVersionedBucket ? IsObject(replaced) : HasVersionId(replaced) && IsInBucket(s);
        if (!isKept || replaced.Name.Contains(ObjectNames.BeforeRank))
            return null;
        var name = new StoredKey(s, EntryRoles.VisibleName(replaced.Name)).NextVersions().First;
        return EosPath.CheckName(name) is null && s.Entries.Find(name) is null ? name : null;
    }

    /// <summary>Adds the steps that keep the file of that name, if a decision replaces a version.</summary>
    public static Decision Keep(DirectoryState s, string name, Decision replacing, bool inVersionedBucket)
    {
        if (s.Entries.Find(name) is not FileEntry old || NameToKeep(s, old, inVersionedBucket) is not { } version)
            return replacing;

        // The successor inherits from the file that it replaces, so its record is made before that is moved aside.
        var after = replacing.Events.Aggregate(s, (state, e) => state.Apply(e));
        var successor = ((FileEntry)after.Entries.Find(name)!).File;
        var attributes = successor.Attributes.SetItem(ObjectAttributes.Versioned, "1");
        var stamp = replacing.Events[0].Stamp;
        return replacing with
        {
            Events =
            [
                new EntryRenamed(stamp, name, version),
                .. replacing.Events,
                new FileMade(stamp, name, successor.IsLink ? successor : successor with { Attributes = attributes }),
            ],
        };
    }

    private static bool HasKey(FileEntry entry) =>
        EntryRoles.OfName(entry.Name) is EntryRole.Current or EntryRole.EscapedKey or EntryRole.FolderMarker;

    /// <summary>
    /// A directory does not know its path, so traces of S3 decide. A file that has left its bucket leaves no versions.
    /// </summary>
    private static bool IsInBucket(DirectoryState s) =>
        s.Self!.Attributes.ContainsKey(ObjectAttributes.Versioning)
        || s.Self.Attributes.ContainsKey(ObjectAttributes.Folder)
        || KeyOrder.Scan(s, ObjectNames.Version, "").Any();
}
