using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Holds a filesystem's metadata for one replica, which is stored next to the data.</summary>
/// <param name="Directory">The directory that decides whether the replica is kept.</param>
/// <param name="Size">The number of bytes stored, for the whole file or for one stripe.</param>
/// <param name="Checksum">The checksum of the stored bytes.</param>
/// <param name="Modified">The modification time that is reported to the namespace.</param>
/// <param name="Uid">The user for whom the replica was written. It is informational only.</param>
public sealed record ReplicaRecord(
    FileId File,
    DirectoryId Directory,
    OpenId Open,
    ulong Size,
    Checksum Checksum,
    LayoutId Layout,
    Instant Modified,
    uint Uid
)
{
    /// <summary>The checksums of the stored blocks, or null if an older release stored none.</summary>
    public BlockTable? Blocks { get; init; }

    /// <summary>The number of updates since the file was uploaded. A higher value is newer.</summary>
    public uint Generation { get; init; }

    /// <inheritdoc cref="Content.Lineage"/>
    internal PreservedName? Lineage { get; init; }

    /// <summary>
    /// The number of latest updates that are known to have only appended, so that the versions before them are
    /// prefixes of this one. A number that is too low is safe.
    /// </summary>
    internal uint Appends { get; init; }

    /// <summary>The update whose blocks are still stored apart from the older data, or null if none.</summary>
    public ReplicaUpdate? Update { get; init; }

    /// <summary>The stripe of an erasure-coded file that is stored, or null for a full replica.</summary>
    public StripeMark? Stripe { get; init; }

    /// <summary>
    /// Whether this is an existing file in a new layout. Until it is finalized, the old data may still be on the disk.
    /// </summary>
    public bool IsConversion { get; init; }

    /// <summary>For a stripe, the whole file's size and checksum, if known, in case its entry is lost.</summary>
    internal (ulong Size, Checksum Checksum)? OfFile { get; init; }

    /// <summary>Checks whether an older generation of the file is known to be a prefix of this one.</summary>
    internal bool Extends(uint generation) => generation < Generation && Generation - generation <= Appends;

    /// <summary>Also accepts a common lineage, which shows appends even in a copy or in an older format.</summary>
    internal bool Extends(ReplicaRecord older) =>
        Layout == older.Layout
        && (Extends(older.Generation) || (older.Generation < Generation && Lineage == older.LineageOrOwn));

    private PreservedName LineageOrOwn => Lineage ?? new(File, Generation);
}

/// <summary>Identifies a stripe. The order of a file's locations says nothing about which stripe each holds.</summary>
/// <param name="Index">The zero-based stripe index. The parity stripes come last.</param>
/// <param name="Format">The version of the striping format.</param>
public readonly record struct StripeMark(int Index, int Format)
{
    /// <summary>The checksum type of all stripes, regardless of the file's checksum type.</summary>
    public const ChecksumType Checksum = ChecksumType.Crc32C;
}
