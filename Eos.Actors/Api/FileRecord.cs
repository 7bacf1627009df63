using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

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
    /// <summary>Whether the file is erasure-coded and has fewer stripes than its layout requires.</summary>
    public bool LacksStripes => Layout.IsCoded && !Locations.IsEmpty && Locations.Length < Layout.Stripes;

    /// <summary>Whether the file was written with too few replicas and has never had all of them since.</summary>
    internal bool AwaitsReplicas { get; init; } =
        !Layout.IsCoded && Locations.Length > 1 && Locations.Length < Layout.Stripes;

    /// <summary>Whether the file lacks stripes or replicas that Eos creates automatically.</summary>
    internal bool IsIncomplete =>
        LacksStripes || (AwaitsReplicas && !Locations.IsEmpty && Locations.Length < Layout.Stripes);

    /// <summary>Whether the file needs locations but has more or fewer than its layout requires.</summary>
    internal bool IsIrregular => Locations.Length != Layout.Stripes && !NeedsNoPlace;

    /// <summary>Whether the file's last location was removed while the file had a copy on tape.</summary>
    internal bool IsEvicted { get; init; }

    /// <summary>The number of replica deletions ordered. Prevents attaching a replica that may be deleted.</summary>
    internal uint Drops { get; init; }

    internal bool NeedsNoPlace => Locations.IsEmpty && (Size == 0 || IsEvicted);

    /// <summary>The number of in-place updates since the file was uploaded.</summary>
    public uint Generation { get; init; }

    /// <summary>
    /// The contents that this data extends by appends, or that it is a copy of. Null if the data begins with its own
    /// file and generation. Replica records repeat it, so it survives a metadata restore.
    /// </summary>
    internal PreservedName? Lineage { get; init; }
}

/// <summary>
/// Holds all metadata of a file except its name. <paramref name="Mode"/> contains only the permission bits (07777).
/// </summary>
/// <param name="Open">The id of the open operation that wrote the contents.</param>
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
    /// The target of a symbolic link, as written, or empty if the file is not a link. A link has no data and no
    /// replicas.
    /// </summary>
    public string Link { get; init; } = "";

    /// <summary>The last read time, at the space's configured resolution, or the epoch if never recorded.</summary>
    public Instant Accessed { get; init; }

    public bool IsLink => Link.Length > 0;

    /// <summary>Whether this link is a hard link: one of several names of the hidden file it points to.</summary>
    internal bool IsHardLink { get; init; }

    /// <summary>The id of the original file if a mount has replaced it by rewriting; otherwise 0.</summary>
    internal FileId Origin { get; init; }

    /// <summary>The inode number, which stays the same when a mount rewrites the file.</summary>
    internal ulong Inode => Origin == default ? Id.Value : Origin.Value;

    /// <inheritdoc cref="AttributeKeys.ShareId"/>
    internal ulong? ShareId =>
        ulong.TryParse(Attributes.GetValueOrDefault(AttributeKeys.ShareId), out var id) ? id : null;

    internal SpecialFile Special { get; init; }

    /// <summary>Returns the record of a file that was overwritten. Its shares pass to the new contents.</summary>
    internal FileRecord Unshared() => this with { Attributes = Attributes.Remove(AttributeKeys.ShareId) };

    /// <inheritdoc cref="Api.SetIds"/>
    internal uint SetIds { get; init; }

    /// <inheritdoc cref="AppendMarks"/>
    internal string Appends { get; init; } = "";

    /// <inheritdoc cref="Api.Holes"/>
    internal string Holes { get; init; } = "";

    /// <inheritdoc cref="MirrorKeys"/>
    internal string Mirrored { get; init; } = "";

    /// <summary>The state of the mounts that have the file open, or null if there are none.</summary>
    internal OpenState? Opened { get; init; }

    /// <summary>The mark of the last directory with snapshots that the file has left, or 0.</summary>
    internal DirectoryId Snapshots { get; init; }

    /// <inheritdoc cref="TreeSnapshotItem"/>
    [NotEncoded]
    internal TreeSnapshotItem? InSnapshot { get; init; }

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

/// <summary>Marks an empty file as a pipe, socket or device for mounts.</summary>
/// <param name="Type">The <c>S_IFMT</c> bits, or 0 for a regular file.</param>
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
    [NotEncoded]
    private Derived _derived;

    /// <summary>Whether usage below this directory is accounted here and not to a higher quota node.</summary>
    public bool IsQuotaNode { get; init; }

    /// <inheritdoc cref="Api.SetIds"/>
    internal uint SetIds { get; init; }

    /// <summary>The access time that a mount has set, or the epoch if none was set.</summary>
    internal Instant Accessed { get; init; }

    /// <summary>The root of the tree whose change feed covers this directory, or 0 if there is none.</summary>
    internal DirectoryId Tree { get; init; }

    /// <summary>Whether this is the root of a tree that covers the instance, whose <c>proc</c> is left out.</summary>
    internal bool HoldsProc { get; init; }

    /// <inheritdoc cref="TreeSnapshotExclusion"/>
    internal TreeSnapshotExclusion Exclusion { get; init; }

    /// <summary>
    /// The mark of the tree whose snapshots may show this directory, or 0. Unlike <see cref="Tree"/>, it stays when
    /// the directory goes to the recycle bin.
    /// </summary>
    internal DirectoryId Snapshots { get; init; }

    /// <inheritdoc cref="TreeSnapshotItem"/>
    [NotEncoded]
    internal TreeSnapshotItem? InSnapshot { get; init; }

    /// <inheritdoc cref="MirrorKeys"/>
    internal string Mirrored { get; init; } = "";

    /// <summary>The approximate memory size of the attributes, in bytes.</summary>
    public long Bytes => Attributes.Sum(a => 100L + (2 * (a.Key.Length + a.Value.Length)));

    /// <summary>Returns a value computed from the attributes, and caches it for later calls.</summary>
    public T Derive<T>(Func<ImmutableSortedDictionary<string, string>, T> make)
        where T : class => _derived.GetOrCreate(Attributes, make);

    public DirectoryRecord ChangedAt(Instant now) => this with { Times = Times.ChangedAt(now) };

    public DirectoryRecord ModifiedAt(Instant now) => this with { Times = Times.ModifiedAt(now) };
}

/// <summary>The totals over the direct entries of one directory.</summary>
public readonly record struct DirectoryCounts(ulong Files, ulong Directories, ulong Bytes);

/// <summary>The totals of a directory tree, excluding its root.</summary>
/// <param name="Bytes">The total size of all files.</param>
/// <param name="Modified">The time of the latest change that has propagated up the tree.</param>
public readonly record struct TreeCounts(ulong Files, ulong Directories, ulong Bytes, Instant Modified);

/// <summary>A change to the recorded locations of a file. New values may only be appended.</summary>
public enum PlaceTag
{
    /// <summary>Records that the filesystem holds a replica.</summary>
    Add = 1,

    /// <summary>Removes the filesystem from the locations, including those that await deletion.</summary>
    Remove = 2,

    /// <summary>Schedules the replica on the filesystem for deletion.</summary>
    Unlink = 3,
}
