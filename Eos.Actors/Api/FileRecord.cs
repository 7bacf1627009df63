using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Holds the numeric user id and group id of an owner.</summary>
[Wire("owner")]
public readonly partial record struct Owner([Field(1)] uint Uid, [Field(2)] uint Gid);

/// <summary>Holds the times of an entry's last change, last content modification and creation.</summary>
[Wire("times")]
public readonly partial record struct Times(
    [Field(1)] Instant Changed,
    [Field(2)] Instant Modified,
    [Field(3)] Instant Born
)
{
    public static Times At(Instant now) => new(now, now, now);

    public Times ChangedAt(Instant now) => this with { Changed = now };

    public Times ModifiedAt(Instant now) => this with { Changed = now, Modified = now };
}

/// <summary>Describes a file's data: its size, checksum, layout and locations.</summary>
[Wire("content")]
public sealed partial record Content(
    [Field(1)] ulong Size,
    [Field(2)] Checksum Checksum,
    [Field(3)] LayoutId Layout,
    [Field(4)] ImmutableArray<FsId> Locations
)
{
    /// <summary>Whether the file is erasure-coded and has fewer stripes than its layout requires.</summary>
    public bool LacksStripes => Layout.IsCoded && !Locations.IsEmpty && Locations.Length < Layout.Stripes;

    /// <summary>Whether the file was written with too few replicas and has never had all of them since.</summary>
    [Field(6)]
    internal bool AwaitsReplicas { get; init; } =
        !Layout.IsCoded && Locations.Length > 1 && Locations.Length < Layout.Stripes;

    /// <summary>Whether the file lacks stripes or replicas that Eos creates automatically.</summary>
    internal bool IsIncomplete =>
        LacksStripes || !Fills.IsEmpty || (AwaitsReplicas && !Locations.IsEmpty && Locations.Length < Layout.Stripes);

    /// <summary>Whether the file needs locations but has more or fewer than its layout requires.</summary>
    internal bool IsIrregular => Locations.Length != Layout.Stripes && !NeedsNoPlace;

    /// <summary>Whether the file's last location was removed while the file had a copy on tape.</summary>
    [Field(9)]
    internal bool IsEvicted { get; init; }

    /// <summary>The number of replica deletions ordered. Prevents attaching a replica that may be deleted.</summary>
    [Field(10)]
    internal uint Drops { get; init; }

    internal bool NeedsNoPlace => Locations.IsEmpty && (Size == 0 || IsEvicted);

    /// <summary>The number of in-place updates since the file was uploaded.</summary>
    [Field(5)]
    public uint Generation { get; init; }

    /// <summary>
    /// The contents that this data extends by appends, or that it is a copy of. Null if the data begins with its own
    /// file and generation. Replica records repeat it, so it survives a metadata restore.
    /// </summary>
    [Field(70)]
    internal PreservedName? Lineage { get; init; }

    /// <summary>
    /// The copy that is being created while the file changes, preceded by those that it has superseded. Each of those
    /// has the log up to the basis of the next.
    /// </summary>
    [Field(90)]
    internal ImmutableArray<Fill> Fills { get; init; } = [];

    /// <summary>The lowest epoch of a snapshot that can show the file's data, or 0 if any can.</summary>
    [Field(120)]
    internal ulong FirstEpoch { get; init; }

    internal Fill? ActiveFill => Fills.LastOrDefault();

    internal IEnumerable<StaleCopy> StaleCopies => Fills.SelectMany(fill => fill.Stale);

    /// <summary>The filesystems that have data of the file: its locations, and those that its fills use.</summary>
    internal ImmutableArray<FsId> Holders =>
        Fills.IsEmpty
            ? Locations
            : [.. Locations.Union(Fills.Select(fill => fill.Target)).Union(StaleCopies.Select(copy => copy.Fs))];
}

/// <summary>
/// Holds all metadata of a file except its name. <paramref name="Mode"/> contains only the permission bits (07777).
/// </summary>
/// <param name="Open">The id of the open operation that wrote the contents.</param>
[Wire("file")]
public sealed partial record FileRecord(
    [Field(1)] FileId Id,
    [Field(2)] OpenId Open,
    [Field(3)] Owner Owner,
    [Field(4)] uint Mode,
    [Field(5)] Times Times,
    [Field(6)] Content Content,
    [Field(7)] ImmutableSortedDictionary<string, string> Attributes
)
{
    /// <summary>
    /// The target of a symbolic link, as written, or empty if the file is not a link. A link has no data and no
    /// replicas.
    /// </summary>
    [Field(8)]
    public string Link { get; init; } = "";

    /// <summary>The last read time, at the space's configured resolution, or the epoch if never recorded.</summary>
    [Field(9)]
    public Instant Accessed { get; init; }

    public bool IsLink => Link.Length > 0;

    /// <summary>Whether this link is a hard link: one of several names of the hidden file it points to.</summary>
    [Field(30)]
    internal bool IsHardLink { get; init; }

    /// <summary>The id of the original file if a mount has replaced it by rewriting; otherwise 0.</summary>
    [Field(31)]
    internal FileId Origin { get; init; }

    /// <summary>The inode number, which stays the same when a mount rewrites the file.</summary>
    internal ulong Inode => Origin == default ? Id.Value : Origin.Value;

    /// <summary>The id by which sync clients know a file that they have saved, or 0 for the inode.</summary>
    [Field(410)]
    internal FileId SyncId { get; init; }

    /// <inheritdoc cref="AttributeKeys.ShareId"/>
    internal ulong? ShareId =>
        ulong.TryParse(Attributes.GetValueOrDefault(AttributeKeys.ShareId), out var id) ? id : null;

    [Field(32, 33)]
    internal SpecialFile Special { get; init; }

    /// <summary>Returns the record of a file that was overwritten. Its shares pass to the new contents.</summary>
    internal FileRecord Unshared() => this with { Attributes = Attributes.Remove(AttributeKeys.ShareId) };

    internal FileRecord WithShareId(ulong? id) =>
        id is null ? Unshared() : this with { Attributes = Attributes.SetItem(AttributeKeys.ShareId, $"{id}") };

    /// <inheritdoc cref="Api.SetIds"/>
    [Field(40)]
    internal uint SetIds { get; init; }

    /// <inheritdoc cref="AppendMarks"/>
    [Field(41)]
    internal string Appends { get; init; } = "";

    /// <inheritdoc cref="Api.RecentUpdates"/>
    [Field(100)]
    internal string RecentUpdates { get; init; } = "";

    /// <inheritdoc cref="Api.Holes"/>
    [Field(43)]
    internal string Holes { get; init; } = "";

    /// <inheritdoc cref="MirrorKeys"/>
    [Field(44)]
    internal string Mirrored { get; init; } = "";

    /// <summary>The state of the mounts that have the file open, or null if there are none.</summary>
    [Field(42, After = 45)]
    internal OpenState? Opened { get; init; }

    /// <summary>The mark of the last directory with snapshots that the file has left, or 0.</summary>
    [Field(45)]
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

    /// <summary>Returns a record that claims no data on any filesystem.</summary>
    internal FileRecord WithoutCopies() => (this with { Content = Content with { Fills = [] } }).WithLocations([]);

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
[Wire("directory")]
public sealed partial record DirectoryRecord(
    [Field(1)] DirectoryId Id,
    [Field(2)] DirectoryId Parent,
    [Field(3)] Owner Owner,
    [Field(4)] uint Mode,
    [Field(5)] Times Times,
    [Field(6)] ImmutableSortedDictionary<string, string> Attributes
)
{
    [NotEncoded]
    private Derived _derived;

    /// <summary>Whether usage below this directory is accounted here and not to a higher quota node.</summary>
    [Field(8)]
    public bool IsQuotaNode { get; init; }

    /// <inheritdoc cref="Api.SetIds"/>
    [Field(40)]
    internal uint SetIds { get; init; }

    /// <summary>The access time that a mount has set, or the epoch if none was set.</summary>
    [Field(41)]
    internal Instant Accessed { get; init; }

    /// <summary>The root of the tree whose change feed covers this directory, or 0 if there is none.</summary>
    [Field(42)]
    internal DirectoryId Tree { get; init; }

    /// <summary>Whether this is the root of a tree that covers the instance, whose <c>proc</c> is left out.</summary>
    [Field(45)]
    internal bool HoldsProc { get; init; }

    /// <inheritdoc cref="TreeSnapshotExclusion"/>
    [Field(50, 51)]
    internal TreeSnapshotExclusion Exclusion { get; init; }

    /// <summary>
    /// The mark of the tree whose snapshots may show this directory, or 0. Unlike <see cref="Tree"/>, it stays when
    /// the directory goes to the recycle bin.
    /// </summary>
    [Field(44)]
    internal DirectoryId Snapshots { get; init; }

    /// <inheritdoc cref="TreeSnapshotItem"/>
    [NotEncoded]
    internal TreeSnapshotItem? InSnapshot { get; init; }

    /// <inheritdoc cref="MirrorKeys"/>
    [Field(43)]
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
[Wire("counts")]
public readonly partial record struct DirectoryCounts(
    [Field(1)] ulong Files,
    [Field(2)] ulong Directories,
    [Field(3)] ulong Bytes
);

/// <summary>The totals of a directory tree, excluding its root.</summary>
/// <param name="Bytes">The total size of all files.</param>
/// <param name="Modified">The time of the latest change that has propagated up the tree.</param>
[Wire("tree-counts")]
public readonly partial record struct TreeCounts(
    [Field(1)] ulong Files,
    [Field(2)] ulong Directories,
    [Field(3)] ulong Bytes,
    [Field(4)] Instant Modified
);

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
