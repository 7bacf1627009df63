using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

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
[Wire("tree-change")]
public sealed partial record TreeChange(
    [Field(1)] string Cursor,
    [Field(2)] ChangeKind Kind,
    [Field(3)] string Path,
    [Field(4)] bool IsDirectory,
    [Field(5)] ulong Id,
    [Field(6)] ulong Size,
    [Field(7, As = nameof(TreeChange.TimeField))] DateTimeOffset Time
)
{
    /// <summary>Gets the former path of a renamed entry, or an empty string.</summary>
    [Field(8)]
    public string From { get; init; } = "";

    /// <summary>Gets the number of in-place updates of the file.</summary>
    [Field(9)]
    public uint Generation { get; init; }

    /// <summary>The S3 ETag, or empty if the file was not stored through S3.</summary>
    [Field(10)]
    internal string ETag { get; init; } = "";

    /// <inheritdoc cref="FeedRow.DerivedETag"/>
    [Field(20)]
    internal string DerivedETag { get; init; } = "";

    /// <inheritdoc cref="FeedRow.Origin"/>
    [Field(21)]
    internal string Origin { get; init; } = "";

    /// <inheritdoc cref="FeedRow.UserAgent"/>
    [Field(310)]
    internal string UserAgent { get; init; } = "";

    [Field(11)]
    internal KeyEffect Effect { get; init; }

    [Field(12)]
    internal string Version { get; init; } = "";

    private static void TimeField(FieldWriter w, int field, DateTimeOffset value) => w.Int(field, value.UtcTicks);

    private static DateTimeOffset TimeField(FieldReader r, int field) =>
        new(Math.Clamp(r.Int(field), 0, DateTime.MaxValue.Ticks), TimeSpan.Zero);
}

/// <summary>Holds the changes that follow a cursor, in commit order.</summary>
/// <param name="Cursor">The position after the last change.</param>
/// <param name="HasMore">Whether more changes can be read immediately.</param>
public sealed record ChangePage(ImmutableArray<TreeChange> Changes, string Cursor, bool HasMore);
