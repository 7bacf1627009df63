using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <param name="Mode">The mode that the program requested, before the umask is applied.</param>
internal sealed record UnnamedFile(uint Mode, uint Umask)
{
    public Dictionary<string, string> Attributes { get; } = [];
}

/// <summary>Represents a file or directory that is known to the kernel.</summary>
/// <param name="id">The id by which the kernel refers to it, which is normally <see cref="InodeOf"/>.</param>
internal sealed class Node(ulong id, Entry stored)
{
    /// <summary>The exposed mode bits. The attribute inheritance bit would be mistaken for set-group-ID.</summary>
    public const uint PermissionBits = Modes.PermissionsAndSticky;

    /// <summary>The first id for unnamed files, far above any id that the server assigns.</summary>
    public const ulong FirstUnnamedId = 1ul << 62;

    /// <summary>The high bits of the ids of synthetic nodes, above those of snapshots.</summary>
    public const int SyntheticSlot = TreeSnapshotIds.ListSlot + 1;

    private const int MaxOtherLookups = 256;

    private PageCache? _pages;

    /// <summary>The last lookups of other callers, so that users who share a path do not evict each other's.</summary>
    private Dictionary<EosClient, NameObservation>? _otherLookups;

    public ulong Id => id;

    /// <summary>Distinguishes the node in file handles from the same id in another instance or snapshot.</summary>
    public uint Generation { get; init; } =
        id == NodeTable.RootId ? 0 : (uint)stored.Attributes.Times.Born.Nanoseconds ^ (uint)stored.SnapshotEpoch;

    /// <summary>The last entry received from the server.</summary>
    public Entry Stored
    {
        get;
        set
        {
            var isOwnUpdate = !IsSameVersion(field, value) && _pages?.OnChanged(value) == true;
            if (isOwnUpdate && IsSameVersion(Cached, field))
                Cached = value;
            field = value;
        }
    } = stored;

    public PageCache Pages => _pages ??= new PageCache();

    /// <summary>The <see cref="NodeTable.Tick"/> at which <see cref="Stored"/> was requested.</summary>
    public long FetchedAtTick { get; set; }

    /// <summary>The logical time at which the kernel was last asked to evict the node.</summary>
    public long EvictedAtTick { get; set; }

    /// <summary>Whether the node is queued in <see cref="NodeTable.Changed"/>.</summary>
    public bool IsChanged { get; set; }

    /// <summary>The last lookup of the node that a lease may cover.</summary>
    public NameObservation? LastLookup
    {
        get;
        set
        {
            if (value is null || _otherLookups?.Count >= MaxOtherLookups)
                _otherLookups = null;
            else if (field is not null && field.Stamp.Caller != value.Stamp.Caller)
                (_otherLookups ??= [])[field.Stamp.Caller] = field;
            field = value;
        }
    }

    /// <summary>On a shared mount, the last lookup or creation. It outlasts the mount's own changes.</summary>
    public NameObservation? LastResolved { get; set; }

    /// <summary>For a directory, the last request that resolved it by path.</summary>
    public RequestStamp? LastPathRequest { get; set; }

    /// <summary>For a directory, the time of the last change that this mount made or was notified of.</summary>
    public Instant? ChangedAt { get; set; }

    /// <summary>For a directory, whether other clients change it while this mount does.</summary>
    public OtherWriters OtherWriters => field ??= new();

    /// <summary>For a file, the last open for reading that the server allowed.</summary>
    public CheckedOpen? LastOpen { get; set; }

    /// <summary>The rights that <c>access</c> checks have confirmed, and the oldest of those requests.</summary>
    public (RequestStamp Asked, MountProtocol.Rights Rights)? AllowedAccess { get; set; }

    /// <summary>The kernel's lookup count for the node.</summary>
    public ulong LookupCount { get; set; }

    /// <summary>The time at which the node was last returned to the kernel.</summary>
    public Instant LookedUpAt { get; set; } = BootClock.Instance.Now;

    /// <summary>An earlier name that the kernel may still cache, or null if there is none.</summary>
    public StaleName? StaleName { get; set; }

    /// <summary>The thread that has last opened the node, or null if no program has it open.</summary>
    public uint? OpenedBy { get; set; }

    /// <summary>The node's names, newest last. Only a file with hard links has several.</summary>
    public List<(Node Parent, string Name)> Names { get; } = [];

    /// <summary>The full path of the mount's root, a top folder's item or a node located by id, or null.</summary>
    public string? FullPath { get; set; }

    /// <summary>The id of the file with which an upload by this mount may have replaced the node.</summary>
    public FileId? Successor { get; set; }

    /// <summary>Whether the node's last name has been removed.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>Whether it was another client that removed or replaced the file.</summary>
    public bool IsRemovedElsewhere { get; set; }

    /// <summary>The version whose data the kernel may have cached, or null if the cached data is invalid.</summary>
    public Entry? Cached { get; set; }

    /// <summary>Whether the kernel has not yet read <see cref="Cached"/> to the end.</summary>
    public bool IsUnread { get; set; }

    /// <summary>The open file, or null if no program or request uses the node's data.</summary>
    public OpenFile? Open { get; set; }

    /// <summary>The name under which this mount created the file, or null if it did not.</summary>
    public string? CreatedAs { get; set; }

    /// <summary>
    /// The thread of a user other than root that created the entry in a team's directory, or null. Permissions that
    /// this thread sets are those of a copy's source, as with <c>cp -a</c>, and must not lock the team out.
    /// </summary>
    public uint? CopiedToTeamBy { get; set; }

    /// <summary>Whether the file was created with O_TMPFILE and exists only in this mount.</summary>
    public bool IsUnnamed => Stored.Id == FirstUnnamedId + id;

    /// <summary>The attributes to apply when an O_TMPFILE file is linked; null for other or inherited files.</summary>
    public UnnamedFile? Unnamed { get; set; }

    /// <summary>Whether the node is a folder or link of a top folder, and exists only in this mount.</summary>
    public bool IsSynthetic => TreeSnapshotIds.SlotOf(Stored.Id) == SyntheticSlot && FullPath == "/";

    /// <summary>
    /// For a top folder's item, the directories that leases must cover in place of its ancestors, otherwise empty.
    /// Those above a share decide whether it is active.
    /// </summary>
    public ImmutableArray<ulong> ItemPath { get; set; } = [];

    /// <summary>Whether leases can cover the path to the node although it has no known parent.</summary>
    public bool IsLeaseRoot => Id == NodeTable.RootId || (!ItemPath.IsEmpty && FullPath is not null);

    public bool IsDirectory => Stored.Kind == EntryKind.Directory;

    public FuseAttributes Attributes
    {
        get
        {
            var real = Open?.Changes is { } changes ? changes.ApplyTo(StoredAttributes()) : StoredAttributes();
            return _pages?.MaskFor(real.Times.Modified) is { } time
                ? real with
                {
                    KernelModified = time,
                    IsVolatile = true,
                }
                : real;
        }
    }

    /// <summary>Returns an odd inode for a file and an even one for a directory, since their ids overlap.</summary>
    public static ulong InodeOf(Entry entry) =>
        entry.Kind == EntryKind.Directory ? entry.Id * 2 : InodeOfFile(FileInodeOf(entry));

    /// <summary>Checks whether an entry is this node's, and not that of a later snapshot with the same inode.</summary>
    public bool Matches(Entry entry) =>
        InodeOf(entry) == InodeOf(Stored)
        && (entry.SnapshotEpoch == Stored.SnapshotEpoch || entry.SnapshotEpoch == 0 || Stored.SnapshotEpoch == 0);

    /// <param name="inode">The file's <see cref="FileInodeOf"/>.</param>
    public static ulong InodeOfFile(ulong inode) => (inode * 2) + 1;

    /// <inheritdoc cref="Api.FileRecord.Inode"/>
    public static ulong FileInodeOf(Entry entry) => entry.Origin == default ? entry.Id : entry.Origin.Value;

    /// <summary>Checks for a directory below <c>.snap</c>, whose entries change only with the configuration.</summary>
    public static bool IsInSnapshot(Node directory) =>
        Api.TreeSnapshotIds.SlotOf(directory.Stored.Id) is > 0 and < Api.TreeSnapshotIds.ListSlot
        && NodeTable
            .PathOf(directory)
            ?.Contains($"/{Api.TreeSnapshotSettings.DirectoryName}/", StringComparison.Ordinal) == true;

    public static uint TypeOf(Entry entry) =>
        entry.Kind switch
        {
            EntryKind.Directory => Modes.DirectoryType,
            EntryKind.Link => Modes.LinkType,
            _ => entry.Special.Type
                is Modes.PipeType
                    or Modes.CharacterDeviceType
                    or Modes.BlockDeviceType
                    or Modes.SocketType
                ? entry.Special.Type
                : Modes.FileType,
        };

    /// <summary>Checks whether two entries are certain to have the same content.</summary>
    public static bool IsSameVersion(Entry? one, Entry other) =>
        one is not null
        && one.Id == other.Id
        && one.Size == other.Size
        && one.Checksum == other.Checksum
        && one.Attributes.Times == other.Attributes.Times;

    private FuseAttributes StoredAttributes()
    {
        var entry = Stored;
        var (_, owner, times, _) = entry.Attributes;
        var (size, links) = entry.Kind switch
        {
            EntryKind.Directory => (4096ul, IsSynthetic ? 1ul : 2 + entry.OtherLinks),
            EntryKind.Link => ((ulong)NameBytes.ToBytes(entry.Target).Length, 1ul),
            _ => (entry.Size, 1 + entry.OtherLinks),
        };

        var accessed = entry.Accessed == Instant.Epoch ? times.Born : entry.Accessed;
        return new FuseAttributes(
            InodeOf(entry),
            TypeOf(entry) | (entry.ShownMode & PermissionBits) | entry.SetIds,
            size,
            IsRemoved ? 0 : links,
            owner,
            times,
            accessed,
            entry.Special.Device
        )
        {
            Holes = entry.Holes,
            Generation = Generation,
            IsVolatile = StaleName is { Invalidated.Task.IsCompleted: false },
        };
    }

    /// <summary>Returns a caller's own last lookup, which shows that it may see the node, or null.</summary>
    public NameObservation? LastLookupBy(EosClient caller) =>
        LastLookup?.Stamp.Caller == caller ? LastLookup : _otherLookups?.GetValueOrDefault(caller);
}
