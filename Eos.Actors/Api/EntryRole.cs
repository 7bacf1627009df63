namespace Eos.Api;

/// <summary>The role of a directory entry. It is derived by <see cref="EntryRoles"/> and never stored.</summary>
internal enum EntryRole
{
    /// <summary>A file, directory or symbolic link under its user-visible name.</summary>
    Current,

    /// <summary>One of several names of a file.</summary>
    HardLink,

    /// <summary>The hidden entry that holds the contents of a hard-linked file.</summary>
    HardLinkTarget,

    /// <summary>A current S3 object or folder whose key is not usable as a file name.</summary>
    EscapedKey,

    /// <summary>An S3 object whose key ends with a slash.</summary>
    FolderMarker,

    /// <summary>The directory that holds the EOS versions of one file.</summary>
    VersionDirectory,

    /// <summary>An earlier version of a file, which Eos has moved into a version directory.</summary>
    FileVersion,

    /// <summary>An earlier version of an S3 object.</summary>
    ObjectVersion,

    /// <summary>An S3 object version that records a deletion.</summary>
    DeleteMarker,

    /// <summary>An upload that has no final name yet, or the directory that holds its parts.</summary>
    StagedUpload,

    /// <summary>A file in the directory of a staged upload, or the record or a part of an S3 upload.</summary>
    UploadPart,
}

/// <summary>Derives the role of an entry from its stored name and attributes, and classifies roles.</summary>
internal static class EntryRoles
{
    /// <summary>Returns the role that a name implies. A name without a reserved prefix is current.</summary>
    public static EntryRole OfName(string name) =>
        name switch
        {
            _ when !HasPrefix(name, ObjectNames.Reserved) => EntryRole.Current,
            ObjectNames.EscapedFile => EntryRole.FolderMarker,
            _ when HiddenNames.IsVersions(name) => EntryRole.VersionDirectory,
            _ when UploadNames.IsRecordOrPart(name) => EntryRole.UploadPart,
            _ when HiddenNames.IsAtomic(name) => EntryRole.StagedUpload,
            _ when HiddenNames.IsShared(name) => EntryRole.HardLinkTarget,
            _ when HasPrefix(name, ObjectNames.Version) => EntryRole.ObjectVersion,
            _ when HasPrefix(name, ObjectNames.EscapedFile) => EntryRole.EscapedKey,
            _ when HasPrefix(name, ObjectNames.EscapedFolder) => EntryRole.EscapedKey,
            _ => EntryRole.Current,
        };

    /// <summary>
    /// Returns the role of a file. A file in a version directory is a version only if its name contains its own id.
    /// Other files there were put there by users and keep their own permissions.
    /// </summary>
    /// <param name="directory">The role of the directory that contains the file.</param>
    public static EntryRole OfFile(EntryRole directory, string name, FileRecord file) =>
        (directory, OfName(name)) switch
        {
            (EntryRole.StagedUpload, _) => EntryRole.UploadPart,
            (EntryRole.VersionDirectory, _) when IsVersionName(name, file) => EntryRole.FileVersion,
            (_, EntryRole.ObjectVersion) when file.IsDeleteMarker() => EntryRole.DeleteMarker,
            (_, EntryRole.Current) when file.IsHardLink => EntryRole.HardLink,
            (_, var role) => role,
        };

    /// <summary>Returns the role of a path's last component, unless an ancestor directory overrides it.</summary>
    public static EntryRole OfPath(ReadOnlySpan<string> names)
    {
        foreach (var name in names[..Math.Max(0, names.Length - 1)])
        {
            if (OfName(name) == EntryRole.VersionDirectory)
                return EntryRole.FileVersion;
        }

        return names switch
        {
            [.., var directory, _] when OfName(directory) == EntryRole.StagedUpload => EntryRole.UploadPart,
            [.., var name] => OfName(name),
            _ => EntryRole.Current,
        };
    }

    /// <summary>Returns the user-visible name of an entry: its S3 key, or the name of the versioned file.</summary>
    public static string VisibleName(string name) =>
        OfName(name) switch
        {
            EntryRole.EscapedKey or EntryRole.FolderMarker => name[ObjectNames.EscapedFile.Length..],
            EntryRole.ObjectVersion => ObjectNames.ParseVersion(name[ObjectNames.Version.Length..])?.Name ?? name,
            EntryRole.VersionDirectory => HiddenNames.FileOf(name)!,
            _ => name,
        };

    /// <summary>Checks whether file protocols list the entry. Sync tools delete listed unknown entries.</summary>
    public static bool IsListed(this EntryRole role) => role is EntryRole.Current or EntryRole.HardLink;

    /// <summary>Checks whether the entry holds the current data of a name or key, so LRU rules apply.</summary>
    public static bool IsCurrent(this EntryRole role) => role.IsListed() || role == EntryRole.EscapedKey;

    /// <summary>Checks whether the entry, if it is in a bucket, is the current version of an S3 key.</summary>
    public static bool HasKey(this EntryRole role) => role.IsCurrent() || role == EntryRole.FolderMarker;

    /// <summary>Checks whether the entry is part of an unfinished upload, hidden from workflows and audit.</summary>
    public static bool IsUnfinished(this EntryRole role) => role is EntryRole.StagedUpload or EntryRole.UploadPart;

    /// <summary>Checks whether the entry is a version directory or a file version.</summary>
    public static bool IsFileHistory(this EntryRole role) =>
        role is EntryRole.VersionDirectory or EntryRole.FileVersion;

    /// <summary>Checks whether the entry is in an S3 key's history, which only S3 requests may remove.</summary>
    public static bool IsObjectHistory(this EntryRole role) =>
        role is EntryRole.ObjectVersion or EntryRole.DeleteMarker;

    private static bool HasPrefix(string name, string prefix) => name.StartsWith(prefix, StringComparison.Ordinal);

    private static bool IsVersionName(string name, FileRecord file) =>
        HiddenNames.SecondsOf(name) is not null && name.EndsWith($".{file.Id}", StringComparison.Ordinal);
}
