using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <param name="Mode">As the program has asked for it.</param>
internal sealed record UnnamedFile(uint Mode, uint Umask)
{
    public Dictionary<string, string> Attributes { get; } = [];
}

/// <summary>Represents a file or directory that is known to the kernel.</summary>
/// <param name="id">The id by which the kernel refers to it.</param>
internal sealed class Node(ulong id, Entry stored)
{
    public const uint TypeBits = 0xf000,
        DirectoryType = 0x4000,
        FileType = 0x8000,
        LinkType = 0xa000;

    /// <summary>Without the bit by which directories pass on attributes: programs take it for set-group-ID.</summary>
    public const uint PermissionBits = 0x3ff;

    /// <summary>No instance counts that far.</summary>
    public const ulong UnnamedIds = 1ul << 62;

    public ulong Id => id;

    /// <summary>What the instance has last said of it.</summary>
    public Entry Stored { get; set; } = stored;

    /// <summary>The <see cref="NodeTable.Tick"/> at which that was asked for.</summary>
    public long AskedAt { get; set; }

    /// <summary>The tick at which the kernel was last asked to forget it.</summary>
    public long ShedAt { get; set; }

    /// <summary>It is among <see cref="NodeTable.Changed"/>.</summary>
    public bool IsChanged { get; set; }

    /// <summary>The last answer about it that leases may cover.</summary>
    public Sighting? Sighting { get; set; }

    /// <summary>Of a directory: the last request that has found it by its path.</summary>
    public Question? Reached { get; set; }

    /// <summary>Of a directory: when this mount has last changed it, or heard of a change.</summary>
    public Instant? ChangedAt { get; set; }

    /// <summary>Of a file: the last open for reading that the instance has allowed.</summary>
    public CheckedOpen? Checked { get; set; }

    /// <summary>What <c>access</c> was allowed, and the oldest question that has shown a part of it.</summary>
    public (Question Asked, MountProtocol.Rights Rights)? Allowed { get; set; }

    /// <summary>How often the kernel was told of it, less what it has forgotten.</summary>
    public ulong Lookups { get; set; }

    /// <summary>When the kernel was last told of it.</summary>
    public Instant LookedUpAt { get; set; }

    /// <summary>Null: the kernel knows it by its newest name only.</summary>
    public FormerName? FormerName { get; set; }

    /// <summary>Its names, the newest last. Only a file with hard links has several.</summary>
    public List<(Node Parent, string Name)> Names { get; } = [];

    /// <summary>Its whole path, if it is the top or was found by its number; else null.</summary>
    public string? Place { get; set; }

    /// <summary>Null: nobody else has renamed it, as far as is known.</summary>
    public LostName? LostName { get; set; }

    /// <summary>The file that an upload of this mount may have put in its place.</summary>
    public FileId? Successor { get; set; }

    /// <summary>This mount has removed its last name.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The version of which the kernel may have bytes; null: they are not to be trusted.</summary>
    public Entry? Cached { get; set; }

    /// <summary>The kernel has not read <see cref="Cached"/> to its end.</summary>
    public bool IsUnread { get; set; }

    /// <summary>Null: no request uses its bytes, and no program has it open.</summary>
    public OpenFile? Open { get; set; }

    /// <summary>The name under which this mount has created the file; null: it has not.</summary>
    public string? CreatedAs { get; set; }

    /// <summary>It was opened with O_TMPFILE, and only this mount has it.</summary>
    public bool IsUnnamed => Stored.Id == UnnamedIds + id;

    /// <summary>What such a file gets when it is linked. Null: it is none, or another worker has created it.</summary>
    public UnnamedFile? Unnamed { get; set; }

    public bool IsDirectory => Stored.Kind == EntryKind.Directory;

    public FuseAttributes Attributes =>
        Open?.Changes is { } changes ? changes.Over(AttributesOf(Stored, IsRemoved)) : AttributesOf(Stored, IsRemoved);

    /// <summary>Files and directories are numbered apart, so they get odd and even inodes.</summary>
    public static ulong InodeOf(Entry entry) =>
        entry.Kind == EntryKind.Directory ? entry.Id * 2 : (FileInodeOf(entry) * 2) + 1;

    /// <inheritdoc cref="Api.FileRecord.Inode"/>
    public static ulong FileInodeOf(Entry entry) => entry.Origin == default ? entry.Id : entry.Origin.Value;

    public static uint TypeOf(Entry entry) =>
        entry.Kind switch
        {
            EntryKind.Directory => DirectoryType,
            EntryKind.Link => LinkType,
            _ => entry.Special.Type is 0x1000 or 0x2000 or 0x6000 or 0xc000 ? entry.Special.Type : FileType,
        };

    /// <summary>Whether both have the same bytes for certain.</summary>
    public static bool IsSameVersion(Entry? one, Entry other) =>
        one is not null
        && one.Id == other.Id
        && one.Size == other.Size
        && one.Checksum == other.Checksum
        && one.Attributes.Times == other.Attributes.Times;

    private static FuseAttributes AttributesOf(Entry entry, bool isRemoved)
    {
        var (mode, owner, times, _) = entry.Attributes;
        var (size, links) = entry.Kind switch
        {
            EntryKind.Directory => (4096ul, 2 + entry.OtherLinks),
            EntryKind.Link => ((ulong)NameBytes.ToBytes(entry.Target).Length, 1ul),
            _ => (entry.Size, 1 + entry.OtherLinks),
        };
        var accessed = entry.Accessed == Instant.Epoch ? times.Born : entry.Accessed;
        return new FuseAttributes(
            InodeOf(entry),
            TypeOf(entry) | (mode & PermissionBits) | entry.SetIds,
            size,
            isRemoved ? 0 : links,
            owner,
            times,
            accessed,
            entry.Special.Device
        )
        {
            Holes = entry.Holes,
        };
    }
}
