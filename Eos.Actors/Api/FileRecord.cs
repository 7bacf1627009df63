using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Holds the numeric user id and group id of an owner.</summary>
public readonly record struct Owner(uint Uid, uint Gid);

/// <summary>Holds the times of an entry's last change, last content modification and creation.</summary>
public readonly record struct Times(Instant Changed, Instant Modified, Instant Born)
{
    public static Times At(Instant now) => new(now, now, now);

    public Times ChangedAt(Instant now) => this with { Changed = now };

    public Times ModifiedAt(Instant now) => this with { Changed = now, Modified = now };
}

/// <summary>Describes a file's data: its size, checksum, layout and locations.</summary>
public sealed record Content(ulong Size, Checksum Checksum, LayoutId Layout, ImmutableArray<FsId> Locations)
{
    /// <summary>The file is erasure-coded, and has fewer stripes than it should.</summary>
    public bool LacksStripes => Layout.IsCoded && !Locations.IsEmpty && Locations.Length < Layout.Stripes;

    /// <summary>It was written with fewer replicas than its layout has, and has not had them all since.</summary>
    internal bool AwaitsReplicas { get; init; } =
        !Layout.IsCoded && Locations.Length > 1 && Locations.Length < Layout.Stripes;

    /// <summary>Stripes or replicas are missing that are made without anybody asking.</summary>
    internal bool IsIncomplete =>
        LacksStripes || (AwaitsReplicas && !Locations.IsEmpty && Locations.Length < Layout.Stripes);

    /// <summary>The file has bytes, and more or fewer places than its layout.</summary>
    internal bool IsIrregular => Locations.Length != Layout.Stripes && !NeedsNoPlace;

    /// <summary>It has lost its last place while a tape had its bytes.</summary>
    internal bool IsEvicted { get; init; }

    /// <summary>Copies that were ordered to be deleted. It fences attachments whose bytes may be gone.</summary>
    internal uint Drops { get; init; }

    internal bool NeedsNoPlace => Locations.IsEmpty && (Size == 0 || IsEvicted);

    /// <summary>How often they were changed since the file was uploaded.</summary>
    public uint Generation { get; init; }
}

/// <summary>
/// Holds all metadata of a file except its name. <paramref name="Mode"/> contains only the permission bits (07777).
/// </summary>
/// <param name="Open">The open that wrote the contents.</param>
public sealed record FileRecord(
    FileId Id,
    OpenId Open,
    Owner Owner,
    uint Mode,
    Times Times,
    Content Content,
    ImmutableSortedDictionary<string, string> Attributes
)
{
    /// <summary>
    /// Where a symbolic link points, as it was written; empty: this is no link. A link has no bytes and no replicas.
    /// </summary>
    public string Link { get; init; } = "";

    /// <summary>
    /// When the bytes were last read, as exactly as the space wants to know; the epoch: that was never written down.
    /// </summary>
    public Instant Accessed { get; init; }

    public bool IsLink => Link.Length > 0;

    /// <summary>The link is one of several names of the hidden file that it points to.</summary>
    internal bool IsHardLink { get; init; }

    /// <summary>The first of the files that a mount has stored in each other's place; 0: this one is.</summary>
    internal FileId Origin { get; init; }

    /// <summary>The number that stays when a mount writes the file again.</summary>
    internal ulong Inode => Origin == default ? Id.Value : Origin.Value;

    internal SpecialFile Special { get; init; }

    /// <inheritdoc cref="Api.SetIds"/>
    internal uint SetIds { get; init; }

    /// <inheritdoc cref="AppendMarks"/>
    internal string Appends { get; init; } = "";

    /// <inheritdoc cref="Api.Holes"/>
    internal string Holes { get; init; } = "";

    /// <inheritdoc cref="MirrorKeys"/>
    internal string Mirrored { get; init; } = "";

    /// <summary>Null: no mount has it open.</summary>
    internal OpenState? Opened { get; init; }

    public FileRecord ChangedAt(Instant now) => this with { Times = Times.ChangedAt(now) };

    public FileRecord ModifiedAt(Instant now) => this with { Times = Times.ModifiedAt(now) };

    public FileRecord WithLocations(ImmutableArray<FsId> locations) =>
        this with
        {
            Content = Content with
            {
                Locations = locations,
                IsEvicted = locations.IsEmpty && this.IsOnTape(),
                AwaitsReplicas = Content.AwaitsReplicas && locations.Length < Content.Layout.Stripes,
            },
        };

    internal FileRecord WithDropsOf(ImmutableArray<FsId> places)
    {
        var content = Content with { Drops = Content.Drops + (uint)places.Length };
        return this with { Content = content };
    }
}

/// <summary>What an empty file is on a mount: a pipe, a socket or a device.</summary>
/// <param name="Type">The bits of `S_IFMT`; 0: an ordinary file.</param>
internal readonly record struct SpecialFile(uint Type, uint Device);

/// <summary>
/// Holds the metadata of a directory, except its name, which its parent stores. <paramref name="Mode"/> contains only
/// the permission bits (07777).
/// </summary>
public sealed record DirectoryRecord(
    DirectoryId Id,
    DirectoryId Parent,
    Owner Owner,
    uint Mode,
    Times Times,
    ImmutableSortedDictionary<string, string> Attributes
)
{
    private Derived _derived;

    /// <summary>What lies below is accounted here and no further up.</summary>
    public bool IsQuotaNode { get; init; }

    /// <inheritdoc cref="Api.SetIds"/>
    internal uint SetIds { get; init; }

    /// <summary>The time of access that a mount has given it; the epoch: none.</summary>
    internal Instant Accessed { get; init; }

    /// <summary>The top of the tree whose feed gets its changes; 0: it lies in none.</summary>
    internal DirectoryId Tree { get; init; }

    /// <inheritdoc cref="MirrorKeys"/>
    internal string Mirrored { get; init; } = "";

    /// <summary>About what its attributes take in memory.</summary>
    public long Bytes => Attributes.Sum(a => 100L + (2 * (a.Key.Length + a.Value.Length)));

    /// <summary>What is read from its attributes again and again, made once.</summary>
    public T Derive<T>(Func<ImmutableSortedDictionary<string, string>, T> make)
        where T : class => _derived.GetOrCreate(Attributes, make);

    public DirectoryRecord ChangedAt(Instant now) => this with { Times = Times.ChangedAt(now) };

    public DirectoryRecord ModifiedAt(Instant now) => this with { Times = Times.ModifiedAt(now) };
}

/// <summary>Sums over the entries of one directory.</summary>
public readonly record struct DirectoryCounts(ulong Files, ulong Directories, ulong Bytes);

/// <summary>What lies in a whole tree, its top not counted.</summary>
/// <param name="Bytes">Sum of the sizes of all files.</param>
/// <param name="Modified">The newest change that was passed up.</param>
public readonly record struct TreeCounts(ulong Files, ulong Directories, ulong Bytes, Instant Modified);

/// <summary>What is said of a place. Append only.</summary>
public enum PlaceTag
{
    /// <summary>It has a replica from now on.</summary>
    Add = 1,

    /// <summary>It is forgotten, also among those that wait to be deleted.</summary>
    Remove = 2,

    /// <summary>Its replica is to be deleted.</summary>
    Unlink = 3,
}
