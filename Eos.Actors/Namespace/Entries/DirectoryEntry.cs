using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Represents a named entry in a directory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record DirectoryEntry(string Name);

/// <summary>Represents a file entry, which stores the file's record in its directory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FileEntry(string Name, FileRecord File) : DirectoryEntry(Name)
{
    /// <summary>
    /// Filesystems that were told to delete the file and have not said that they have. Only in answers, never stored.
    /// </summary>
    public ImmutableArray<FsId> Unlinked { get; init; } = [];
}

/// <summary>A file that was removed and waits for its replicas to be deleted; among its like only.</summary>
/// <param name="Name">Its number.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DetachedEntry(string Name, FileRecord File, string LastName) : DirectoryEntry(Name);

/// <summary>
/// Represents a subdirectory entry. It holds the id and the initial record, so that a creation interrupted by a crash
/// can be completed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChildEntry(string Name, DirectoryRecord Seed) : DirectoryEntry(Name)
{
    public DirectoryId Id => Seed.Id;
}
