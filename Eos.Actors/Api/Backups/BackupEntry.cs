using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The record of one entry in a backup of the contents. It is stored as JSON, so names must stay.</summary>
/// <param name="Name">The name under which Eos stores the entry, which may be a reserved one.</param>
/// <param name="Type">The <c>S_IFMT</c> bits.</param>
internal sealed record BackupEntry(string Name, uint Type)
{
    public Owner Owner { get; init; }

    /// <summary>The mode, as in <see cref="TreeEntry"/>.</summary>
    public uint Mode { get; init; }

    /// <summary>The modification time, in nanoseconds since 1970.</summary>
    public long Modified { get; init; }

    public ImmutableSortedDictionary<string, string>? Attributes { get; init; }

    public ulong Size { get; init; }

    /// <summary>The checksum as <c>TYPE:HEX</c>, or null if the file has none.</summary>
    public string? Checksum { get; init; }

    /// <summary>The layout's type and number of stripes, or null if the entry has no data.</summary>
    public string? Layout { get; init; }

    /// <summary>The target of a symbolic link.</summary>
    public string? Target { get; init; }

    public uint Device { get; init; }

    /// <summary>Null unless the file has several names.</summary>
    public BackupLink? Link { get; init; }

    /// <summary>The ids of the entry's shares, or null if it has none.</summary>
    public string[]? Shares { get; init; }

    /// <summary>Whether the entry is in a version directory, and is not a file that a user has put there.</summary>
    public bool IsVersion { get; init; }

    /// <summary>The reason why the backup lacks the entry's contents, or null if it has them.</summary>
    public string? Lacking { get; init; }

    internal bool IsDirectory => Type == Modes.DirectoryType;

    /// <summary>
    /// Whether the backup has a file of its own for the entry. Symbolic links and special files exist only as records,
    /// because not every program restores them, or does so twice.
    /// </summary>
    internal bool IsStored => IsDirectory || (Lacking is null && Type == Modes.FileType);

    /// <summary>The name that users see. A file, its versions and its S3 history have the same one.</summary>
    internal string VisibleName => EntryRoles.VisibleName(Name);

    /// <inheritdoc cref="BackupNames.StoredNameOf"/>
    internal string StoredName => BackupNames.StoredNameOf(Name);
}

/// <summary>One of several names of a file.</summary>
/// <param name="File">A number that all names of the file have in common.</param>
/// <param name="Count">The number of names.</param>
/// <param name="IsHome">Whether this name is in the directory whose permissions apply to the file.</param>
/// <param name="Creator">The user who made the link as <c>UID:GID</c>, or null if that is not recorded.</param>
internal sealed record BackupLink(ulong File, int Count, bool IsHome, string? Creator);
