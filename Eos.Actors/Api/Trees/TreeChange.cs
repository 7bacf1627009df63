using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Specifies what has happened to a name. Later releases may add values.</summary>
public enum ChangeKind
{
    /// <summary>The name is new.</summary>
    Created = 1,

    /// <summary>The name has other contents, or another entry has replaced its own.</summary>
    Written = 2,

    /// <summary>The owner, mode, time, attributes or number of links have changed.</summary>
    Changed = 3,

    /// <summary>The entry has left the name, for no other one in the tree.</summary>
    Removed = 4,

    /// <summary>The entry has got this name in place of <see cref="TreeChange.From"/>.</summary>
    Renamed = 5,

    /// <summary>The directory has come into the tree. Its entries have no changes of their own, so list it.</summary>
    Arrived = 6,
}

/// <summary>Describes one committed change in a tree.</summary>
/// <param name="Cursor">The position after this change.</param>
/// <param name="Path">The path of the name, by the names that its directories had when it was read.</param>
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

    /// <summary>Gets how often the file has been changed in place.</summary>
    public uint Generation { get; init; }

    /// <summary>Empty: S3 has not stored the file.</summary>
    internal string ETag { get; init; } = "";

    internal KeyEffect Effect { get; init; }

    internal string Version { get; init; } = "";
}

/// <summary>Holds the changes that follow a cursor, in the order of their commits.</summary>
/// <param name="Cursor">The position after all of them.</param>
/// <param name="HasMore">Whether further changes can be read at once.</param>
public sealed record ChangePage(ImmutableArray<TreeChange> Changes, string Cursor, bool HasMore);
