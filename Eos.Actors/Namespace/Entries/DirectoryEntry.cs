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
    /// The filesystems that have not yet confirmed deleting the file. Set only in replies, never stored.
    /// </summary>
    public ImmutableArray<FsId> Unlinked { get; init; } = [];
}

/// <summary>Represents a removed file whose replicas await deletion. It is kept apart from named entries.</summary>
/// <param name="Name">The file's id.</param>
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
