using Eos.Api;

namespace Eos.Namespace;

/// <summary>The entries that a directory has of one key.</summary>
internal sealed class StoredKey(DirectoryState s, string name)
{
    /// <summary>The file that the key means; null: there is none, or a delete marker hides it.</summary>
    public FileEntry? Current { get; } =
        PlainFile(s, name) is { File.IsHardLink: false } file
            ? file
            : FileAt(s, ObjectNames.EscapedFile + name) ?? PlainFile(s, name);

    /// <summary>The other versions and the delete markers, the newest first.</summary>
    public IEnumerable<FileEntry> Earlier =>
        from one in KeyOrder.Scan(s, ObjectNames.VersionsOf(name), "")
        where
            one.Entry is FileEntry
            && ObjectNames.ParseVersion(one.Entry.Name[ObjectNames.Version.Length..])?.Name == name
        select (FileEntry)one.Entry;

    /// <summary>The name that the key's file has, or gets.</summary>
    public string Place =>
        Current?.Name
        ?? (ObjectNames.IsPlain(name) && s.Entries.Find(name) is null ? name : ObjectNames.EscapedFile + name);

    /// <summary>S3 sees files and hard links, and no symbolic links.</summary>
    public static bool IsObject(DirectoryEntry entry) =>
        entry is FileEntry { File: { IsLink: false } or { IsHardLink: true } };

    /// <summary>The file that has the very name of a key.</summary>
    public static FileEntry? PlainFile(DirectoryState s, string name) =>
        ObjectNames.IsPlain(name) ? FileAt(s, name) : null;

    /// <param name="version">Empty: the current file, or the delete marker that hides it.</param>
    public FileEntry? Find(string version)
    {
        if (version.Length == 0)
            return Current ?? (Earlier.FirstOrDefault() is { } newest && newest.File.IsDeleteMarker() ? newest : null);
        return Current?.File.IsVersion(version) == true
            ? Current
            : Earlier.FirstOrDefault(entry => entry.File.IsVersion(version));
    }

    /// <summary>Names for further versions, each newer than the one before.</summary>
    public (string First, string Second) NextVersions()
    {
        var newest = Earlier.FirstOrDefault()?.Name[ObjectNames.Version.Length..];
        var rank = newest is null ? uint.MaxValue : ObjectNames.ParseVersion(newest)!.Value.Rank;
        return (ObjectNames.VersionOf(name, rank - 1), ObjectNames.VersionOf(name, rank - 2));
    }

    private static FileEntry? FileAt(DirectoryState s, string name) =>
        s.Entries.Find(name) is FileEntry file && IsObject(file) ? file : null;
}
