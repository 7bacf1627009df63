using Eos.Api;

namespace Eos.Namespace;

/// <summary>The entries of a directory that belong to one S3 key.</summary>
internal sealed class StoredKey(DirectoryState s, string name)
{
    /// <summary>The key's current file, or null if there is none or a delete marker hides it.</summary>
    public FileEntry? Current { get; } =
        PlainFile(s, name) is { File.IsHardLink: false } file
            ? file
            : FileAt(s, ObjectNames.EscapedFile + name) ?? PlainFile(s, name);

    /// <summary>The noncurrent versions and the delete markers, newest first.</summary>
    public IEnumerable<FileEntry> Earlier =>
        from one in KeyOrder.Scan(s, ObjectNames.VersionsOf(name), "")
        where
            one.Entry is FileEntry
            && ObjectNames.ParseVersion(one.Entry.Name[ObjectNames.Version.Length..])?.Name == name
        select (FileEntry)one.Entry;

    /// <summary>The entry name that the key's current file has or will get.</summary>
    public string EntryName =>
        Current?.Name
        ?? (ObjectNames.IsPlain(name) && s.Entries.Find(name) is null ? name : ObjectNames.EscapedFile + name);

    /// <summary>Checks whether S3 exposes the entry: files and hard links, but not symbolic links.</summary>
    public static bool IsObject(DirectoryEntry entry) =>
        entry is FileEntry { File: { IsLink: false } or { IsHardLink: true } };

    /// <summary>Returns the file stored under the key's unescaped name, or null.</summary>
    public static FileEntry? PlainFile(DirectoryState s, string name) =>
        ObjectNames.IsPlain(name) ? FileAt(s, name) : null;

    /// <param name="version">The version id, or empty for the current file or its delete marker.</param>
    public FileEntry? Find(string version)
    {
        if (version.Length == 0)
            return Current ?? (Earlier.FirstOrDefault() is { } newest && newest.File.IsDeleteMarker() ? newest : null);
        return Current?.File.IsVersion(version) == true
            ? Current
            : Earlier.FirstOrDefault(entry => entry.File.IsVersion(version));
    }

    /// <summary>Returns the entry names for the next two versions. The second is the newer one.</summary>
    public (string First, string Second) NextVersions()
    {
        var newest = Earlier.FirstOrDefault()?.Name[ObjectNames.Version.Length..];
        var rank = newest is null ? uint.MaxValue : ObjectNames.ParseVersion(newest)!.Value.Rank;
        return (ObjectNames.VersionOf(name, rank - 1), ObjectNames.VersionOf(name, rank - 2));
    }

    private static FileEntry? FileAt(DirectoryState s, string name) =>
        s.Entries.Find(name) is FileEntry file && IsObject(file) ? file : null;
}
