using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Identifies an entry by directory id and name. An empty name refers to the directory itself.</summary>
[Wire("tree-name")]
internal readonly partial record struct TreeName([Field(1)] DirectoryId Directory, [Field(2)] string Name) { }

/// <summary>The effect of a change on an S3 key, where <see cref="ChangeKind"/> does not imply it.</summary>
internal enum KeyEffect
{
    AsKindSays = 0,

    /// <summary>The entry is a symbolic link or a special file, not an S3 object.</summary>
    NoObject = 1,

    /// <summary>A delete marker hides the key.</summary>
    Marked = 2,

    /// <summary>The latest version was deleted, so an earlier one is current again.</summary>
    Reverted = 3,
}

/// <summary>A change as it is stored in the change feed.</summary>
/// <param name="At">The changed name. For a rename, this is the new name.</param>
[Wire("feed-row")]
internal sealed partial record FeedRow(
    [Field(1)] ChangeKind Kind,
    [Field(2)] TreeName At,
    [Field(3)] bool IsDirectory,
    [Field(4)] ulong Id,
    [Field(5)] Instant Time
)
{
    public const int MaxUserAgentLength = 512;

    [Field(6)]
    public ulong Size { get; init; }

    [Field(7)]
    public uint Generation { get; init; }

    /// <summary>The old name, if the change is a rename.</summary>
    [Field(8)]
    public TreeName? From { get; init; }

    [Field(9)]
    public string ETag { get; init; } = "";

    /// <summary>The ETag that S3 shows for a file without a stored <see cref="ETag"/>.</summary>
    [Field(20)]
    public string DerivedETag { get; init; } = "";

    /// <summary>The text of the file's <see cref="ObjectOrigin"/>, or empty if it has none.</summary>
    [Field(21)]
    public string Origin { get; init; } = "";

    /// <summary>The user agent of the S3 request that has deleted the entry, or empty.</summary>
    [Field(310)]
    public string UserAgent { get; init; } = "";

    [Field(12)]
    public KeyEffect Effect { get; init; }

    /// <summary>The id of the S3 version that was added or deleted, or empty if it has none.</summary>
    [Field(13)]
    public string Version { get; init; } = "";

    /// <summary>Whether the entry came from another directory, which also logs the move if it is in the tree.</summary>
    [Field(10)]
    public bool IsSecondHalf { get; init; }

    /// <summary>The ids of a hidden file's hard links in other directories, which changed along with it.</summary>
    [Field(11)]
    public ImmutableArray<ulong> Links { get; init; } = [];
}
