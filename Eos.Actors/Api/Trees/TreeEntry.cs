using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Describes an entry for comparison by a mirror. A hard link is described as its file.</summary>
/// <param name="Properties">The metadata, including the <see cref="MirrorKeys">mirror key</see>.</param>
[Wire("tree-entry")]
internal sealed partial record TreeEntry(
    [Field(1)] string Name,
    [Field(2)] bool IsDirectory,
    [Field(3)] ulong Id,
    [Field(4)] FileImport Properties
)
{
    /// <summary>The shift of a directory's set-ID bits, whose normal mode positions have another meaning.</summary>
    public const int DirectorySetIdShift = 4;

    [Field(5)]
    public ulong Size { get; init; }

    /// <summary>The target of a symbolic link, or empty for other entries.</summary>
    [Field(6)]
    public string Link { get; init; } = "";

    [Field(7, 8)]
    public SpecialFile Special { get; init; }

    /// <summary>Whether the file has several hard links.</summary>
    [Field(9)]
    public bool IsShared { get; init; }

    /// <summary>Whether the name is a hard link to a file in another directory, which controls read access.</summary>
    [Field(10)]
    public bool IsAway { get; init; }

    /// <summary>The parent of a directory, or 0 for a file or if the source has format 5.</summary>
    [Field(11)]
    public DirectoryId Parent { get; init; }

    /// <summary>The quota and bin settings of a directory that describes itself, as JSON; otherwise empty.</summary>
    [Field(12)]
    public string Settings { get; init; } = "";

    /// <summary>Who has created this hard link, as <c>UID:GID</c>, or empty if that is unknown.</summary>
    [Field(13)]
    public string LinkedBy { get; init; } = "";

    /// <summary>Whether a local file has no readable replica. Not sent to other sites.</summary>
    [NotEncoded]
    public bool IsLost { get; init; }

    /// <summary>Whether a local file was written at this site. Not sent to other sites.</summary>
    [NotEncoded]
    public bool IsOriginal { get; init; }

    public string Key => Properties.MirrorKey;

    /// <summary>The approximate serialized size of the entry, in bytes.</summary>
    public int Bytes =>
        400
        + Settings.Length
        + (3 * (Link.Length + Properties.Attributes.Sum(one => one.Key.Length + one.Value.Length)));

    public static TreeEntry Of(string name, FileRecord file, bool isShared) =>
        new(
            name,
            IsDirectory: false,
            file.Id.Value,
            PropertiesOf(file.Owner, file.Mode | file.SetIds, file.Times, file.Attributes, MirrorKeys.Of(file))
        )
        {
            Size = file.Content.Size,
            Link = file.Link,
            Special = file.Special,
            IsShared = isShared,
            IsOriginal = MirrorKeys.IsOriginal(file),
        };

    public static TreeEntry Of(string name, DirectoryRecord directory, string store) =>
        new(
            name,
            IsDirectory: true,
            directory.Id.Value,
            PropertiesOf(
                directory.Owner,
                directory.Mode | (directory.SetIds << DirectorySetIdShift),
                directory.Times,
                directory.Attributes,
                MirrorKeys.Of(directory, store)
            )
        )
        {
            Parent = directory.Parent,
        };

    /// <summary>Spells out an S3 version id that is derived from the file id, because a copy has another.</summary>
    public TreeEntry WithExplicitVersion() =>
        Properties.Attributes.GetValueOrDefault(ObjectAttributes.Versioned) == ObjectAttributes.OwnId
            ? this with
            {
                Properties = Properties with
                {
                    Attributes = Properties.Attributes.SetItem(
                        ObjectAttributes.Versioned,
                        ObjectAttributes.IdOf(new(Id))
                    ),
                },
            }
            : this;

    public bool HasPropertiesOf(TreeEntry other) =>
        Properties with { Attributes = other.Properties.Attributes } == other.Properties
        && Properties.Attributes.SequenceEqual(other.Properties.Attributes);

    private static FileImport PropertiesOf(
        Owner owner,
        uint mode,
        Times times,
        ImmutableSortedDictionary<string, string> attributes,
        string key
    ) => new(owner, mode, times.Modified, MirroredAttributes.Filter(attributes)) { MirrorKey = key };
}
