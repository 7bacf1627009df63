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
    /// <summary>Checksums of the blocks that are on the disk; null: stored by a version that made none.</summary>
    public BlockTable? Blocks { get; init; }

    /// <summary>How often the file was updated since it was uploaded: the higher one is the newer.</summary>
    public uint Generation { get; init; }

    /// <summary>Some blocks lie still beside the older bytes, and these; null: all are in one place.</summary>
    public ReplicaUpdate? Update { get; init; }

    /// <summary>Which stripe of an erasure-coded file the bytes are; null: they are all of the file.</summary>
    public StripeMark? Stripe { get; init; }

    /// <summary>
    /// The file was there before, and this is the same in another layout. Until it is kept, older bytes may lie here.
    /// </summary>
    public bool IsConversion { get; init; }

    /// <summary>Of a stripe whose server knew them: those of the whole file, in case it loses its name.</summary>
    internal (ulong Size, Checksum Checksum)? OfFile { get; init; }
}

/// <summary>Names a stripe. Only this counts, never the order of the file's places.</summary>
/// <param name="Index">From 0; the last ones are parity.</param>
/// <param name="Format">The version of how files are cut into stripes.</param>
public readonly record struct StripeMark(int Index, int Format)
{
    /// <summary>The checksum that stripes have, whatever the file's is.</summary>
    public const ChecksumType Checksum = ChecksumType.Crc32C;
}
