using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Identifies an entry by directory id and name. An empty name refers to the directory itself.</summary>
internal readonly record struct TreeName(DirectoryId Directory, string Name)
{
    public static readonly Shape<TreeName> Codec = new(
        "tree-name",
        (v, w) =>
        {
            w.UInt(1, v.Directory.Value);
            w.Text(2, v.Name);
        },
        r => new TreeName(new DirectoryId(r.UInt(1)), r.Text(2))
    );
}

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
internal sealed record FeedRow(ChangeKind Kind, TreeName At, bool IsDirectory, ulong Id, Instant Time)
{
    public static readonly Shape<FeedRow> Codec = new(
        "feed-row",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Kind);
            w.Value(2, TreeName.Codec, v.At);
            w.Flag(3, v.IsDirectory);
            w.UInt(4, v.Id);
            w.At(5, v.Time);
            w.UInt(6, v.Size);
            w.UInt(7, v.Generation);
            if (v.From is { } from)
                w.Value(8, TreeName.Codec, from);
            w.Text(9, v.ETag);
            w.Flag(10, v.IsSecondHalf);
            w.UInts(11, v.Links);
            w.UInt(12, (ulong)v.Effect);
            w.Text(13, v.Version);
            w.Text(20, v.DerivedETag);
        },
        r => new FeedRow((ChangeKind)r.UInt(1), r.Part(2, TreeName.Codec), r.Flag(3), r.UInt(4), r.At(5))
        {
            Size = r.UInt(6),
            Generation = r.UInt32(7),
            From = r.OptionalValue(8, TreeName.Codec),
            ETag = r.Text(9),
            IsSecondHalf = r.Flag(10),
            Links = r.UInts(11),
            Effect = (KeyEffect)r.UInt(12),
            Version = r.Text(13),
            DerivedETag = r.Text(20),
        }
    );

    public ulong Size { get; init; }

    public uint Generation { get; init; }

    /// <summary>The old name, if the change is a rename.</summary>
    public TreeName? From { get; init; }

    public string ETag { get; init; } = "";

    /// <summary>The ETag that S3 shows for a file without a stored <see cref="ETag"/>.</summary>
    public string DerivedETag { get; init; } = "";

    public KeyEffect Effect { get; init; }

    /// <summary>The id of the S3 version that was added or deleted, or empty if it has none.</summary>
    public string Version { get; init; } = "";

    /// <summary>Whether the entry came from another directory, which also logs the move if it is in the tree.</summary>
    public bool IsSecondHalf { get; init; }

    /// <summary>The ids of a hidden file's hard links in other directories, which changed along with it.</summary>
    public ImmutableArray<ulong> Links { get; init; } = [];
}
