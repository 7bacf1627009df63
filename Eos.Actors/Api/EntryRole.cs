namespace Eos.Api;

/// <summary>What a directory entry is. It is derived by <see cref="EntryRoles"/>, and never stored.</summary>
internal enum EntryRole
{
    /// <summary>A file, directory or symbolic link under the name that users gave it.</summary>
    Current,

    /// <summary>One name of a file that has several.</summary>
    HardLink,

    /// <summary>The entry that holds the contents of hard links.</summary>
    HardLinkTarget,

    /// <summary>A current S3 object or folder whose key can't be a file name.</summary>
    EscapedKey,

    /// <summary>The S3 object whose key ends with a slash.</summary>
    FolderMarker,

    /// <summary>The directory with the EOS versions of one file.</summary>
    VersionDirectory,

    /// <summary>A file that Eos has moved into a version directory.</summary>
    FileVersion,

    /// <summary>An earlier version of an S3 object.</summary>
    ObjectVersion,

    /// <summary>The S3 version that records a deletion.</summary>
    DeleteMarker,

    /// <summary>An upload that has no final name yet, or the directory of its parts.</summary>
    StagedUpload,

    /// <summary>A file in the directory of a staged upload.</summary>
    UploadPart,
}

/// <summary>Derives the role of an entry from its stored name and attributes, and says what follows from it.</summary>
internal static class EntryRoles
{
    /// <summary>The role as far as the name shows it. Without a reserved prefix it is current.</summary>
    public static EntryRole OfName(string name) =>
        name switch
        {
            _ when !HasPrefix(name, ObjectNames.Reserved) => EntryRole.Current,
            ObjectNames.EscapedFile => EntryRole.FolderMarker,
            _ when HiddenNames.IsVersions(name) => EntryRole.VersionDirectory,
            _ when HiddenNames.IsAtomic(name) => EntryRole.StagedUpload,
            _ when HiddenNames.IsShared(name) => EntryRole.HardLinkTarget,
            _ when HasPrefix(name, ObjectNames.Version) => EntryRole.ObjectVersion,
            _ when HasPrefix(name, ObjectNames.EscapedFile) => EntryRole.EscapedKey,
            _ when HasPrefix(name, ObjectNames.EscapedFolder) => EntryRole.EscapedKey,
            _ => EntryRole.Current,
        };

    /// <summary>
    /// A file version has its own id in its name. Other files in a version directory were put there by users, and
    /// keep their own permissions.
    /// </summary>
    /// <param name="directory">The role of the file's directory.</param>
    public static EntryRole OfFile(EntryRole directory, string name, FileRecord file) =>
        (directory, OfName(name)) switch
        {
            (EntryRole.StagedUpload, _) => EntryRole.UploadPart,
            (EntryRole.VersionDirectory, _) when IsVersionName(name, file) => EntryRole.FileVersion,
            (_, EntryRole.ObjectVersion) when file.IsDeleteMarker() => EntryRole.DeleteMarker,
            (_, EntryRole.Current) when file.IsHardLink => EntryRole.HardLink,
            (_, var role) => role,
        };

    /// <summary>The role of a path: that of its last name, unless a directory above it decides.</summary>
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

    /// <summary>The name that users know an entry by: that of its key, or of the file whose versions it has.</summary>
    public static string VisibleName(string name) =>
        OfName(name) switch
        {
            EntryRole.EscapedKey or EntryRole.FolderMarker => name[ObjectNames.EscapedFile.Length..],
            EntryRole.ObjectVersion => ObjectNames.ParseVersion(name[ObjectNames.Version.Length..])?.Name ?? name,
            EntryRole.VersionDirectory => HiddenNames.FileOf(name)!,
            _ => name,
        };

    /// <summary>Whether file protocols show the entry. A sync tool deletes what it sees and does not know.</summary>
    public static bool IsListed(this EntryRole role) => role is EntryRole.Current or EntryRole.HardLink;

    /// <summary>Whether the entry has the current contents of a name or key, so that LRU rules apply to it.</summary>
    public static bool IsCurrent(this EntryRole role) => role.IsListed() || role == EntryRole.EscapedKey;

    /// <summary>Whether the entry is the current version of an S3 key, if it lies in a bucket.</summary>
    public static bool HasKey(this EntryRole role) => role.IsCurrent() || role == EntryRole.FolderMarker;

    /// <summary>
    /// Whether the entry belongs to an unfinished upload, which workflows and the audit log do not see.
    /// </summary>
    public static bool IsUnfinished(this EntryRole role) => role is EntryRole.StagedUpload or EntryRole.UploadPart;

    /// <summary>Whether the entry is the version directory of a file, or lies in it.</summary>
    public static bool IsFileHistory(this EntryRole role) =>
        role is EntryRole.VersionDirectory or EntryRole.FileVersion;

    /// <summary>Whether the entry belongs to the history of an S3 key, which only S3 requests remove.</summary>
    public static bool IsObjectHistory(this EntryRole role) =>
        role is EntryRole.ObjectVersion or EntryRole.DeleteMarker;

    private static bool HasPrefix(string name, string prefix) => name.StartsWith(prefix, StringComparison.Ordinal);

    private static bool IsVersionName(string name, FileRecord file) =>
        HiddenNames.SecondsOf(name) is not null && name.EndsWith($".{file.Id}", StringComparison.Ordinal);
}
