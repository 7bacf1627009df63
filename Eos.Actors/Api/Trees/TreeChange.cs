using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Specifies what has happened to a name. Later releases may add values.</summary>
public enum ChangeKind
{
    /// <summary>The name was created.</summary>
    Created = 1,

    /// <summary>The contents have changed, or another entry has replaced the one with this name.</summary>
    Written = 2,

    /// <summary>The owner, mode, time, attributes or number of links have changed.</summary>
    Changed = 3,

    /// <summary>The entry was removed or moved out of the tree.</summary>
    Removed = 4,

    /// <summary>The entry was renamed from <see cref="TreeChange.From"/> to this name.</summary>
    Renamed = 5,

    /// <summary>A directory was moved into the tree. Its entries are not reported, so list the directory.</summary>
    Arrived = 6,
}

/// <summary>Describes one committed change in a tree.</summary>
/// <param name="Cursor">The position after this change.</param>
/// <param name="Path">The path of the entry, using the directory names at the time the change was read.</param>
/// <param name="Id">The id of the file or directory.</param>
public sealed record TreeChange(
    string Cursor,
    ChangeKind Kind,
    string Path,
    bool IsDirectory,
    ulong Id,
    ulong Size,
    DateTimeOffset Time
)
{
    /// <summary>Gets the former path of a renamed entry, or an empty string.</summary>
    public string From { get; init; } = "";

    /// <summary>Gets the number of in-place updates of the file.</summary>
    public uint Generation { get; init; }

    /// <summary>The S3 ETag, or empty if the file was not stored through S3.</summary>
    internal string ETag { get; init; } = "";

    /// <inheritdoc cref="FeedRow.DerivedETag"/>
    internal string DerivedETag { get; init; } = "";

    internal KeyEffect Effect { get; init; }

    internal string Version { get; init; } = "";
}

/// <summary>Holds the changes that follow a cursor, in commit order.</summary>
/// <param name="Cursor">The position after the last change.</param>
/// <param name="HasMore">Whether more changes can be read immediately.</param>
public sealed record ChangePage(ImmutableArray<TreeChange> Changes, string Cursor, bool HasMore);
