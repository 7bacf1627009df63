using System.Globalization;

namespace Eos.Kernel;

/// <summary>
/// How the bytes of a file are laid out on filesystems. The numbers are EOS's, but for the last, which is the largest
/// that an id holds: far from those that EOS may add. Append only.
/// </summary>
public enum LayoutType
{
    Plain = 0,
    Replica = 1,
    Archive = 2,
    RaidDp = 3,
    Raid6 = 4,
    Qrain = 5,
    Raid5 = 6,

    /// <summary>`rs:K+M`: as many data and parity stripes as somebody wants.</summary>
    Rs = 15,
}

/// <summary>
/// Encodes the layout of a file as EOS does. Bits 0-3 hold the checksum, 4-7 the type, 8-15 the stripe count minus one,
/// 16-19 the block size code, 20-23 the block checksum, 24-27 the excess replicas and 28-30 the parity stripes. For
/// example, `00100112` means two replicas with adler32.
/// </summary>
public readonly record struct LayoutId(uint Value)
{
    private const uint BlockChecksumBits = 0xf << 20;

    /// <param name="blockSizeCode">0 to 7: see <see cref="BlockSize"/>.</param>
    public static LayoutId Create(LayoutType type, int stripes, ChecksumType checksum, int blockSizeCode = 0) =>
        new(
            (uint)checksum
                | (uint)type << 4
                | (uint)(stripes - 1) << 8
                | (uint)blockSizeCode << 16
                | (uint)ChecksumType.None << 20
        );

    /// <summary>Of an erasure-coded layout. Blocks of stripes always have CRC32C.</summary>
    /// <param name="stripes">In all.</param>
    /// <param name="parities">1 to 7 of them.</param>
    public static LayoutId CreateCoded(
        LayoutType type,
        int stripes,
        int parities,
        ChecksumType checksum,
        int blockSizeCode
    ) =>
        new(
            (Create(type, stripes, checksum, blockSizeCode).Value & ~BlockChecksumBits)
                | (uint)ChecksumType.Crc32C << 20
                | (uint)parities << 28
        );

    public ChecksumType Checksum => (ChecksumType)(Value & 0xf);
    public LayoutType Type => (LayoutType)(Value >> 4 & 0xf);
    public int Stripes => (int)(Value >> 8 & 0xff) + 1;
    public int Parities => (int)(Value >> 28 & 0x7);

    /// <summary>The file lies in stripes, of which some are parity; else each filesystem has all of it.</summary>
    public bool IsCoded => Type >= LayoutType.Archive && Parities > 0 && Parities < Stripes;

    /// <summary>How many filesystems it takes to read a file.</summary>
    public int Needed => IsCoded ? Stripes - Parities : 1;

    /// <summary>
    /// EOS's `dX`: how many more filesystems than it takes have the file, and one. 0: it can't be read.
    /// </summary>
    public int Redundancy(int locations) => Math.Max(0, locations - Needed + 1);

    /// <summary>Bytes of one block: 4 KiB, 64 KiB, 128 KiB, 512 KiB, 1, 4, 16 or 64 MiB.</summary>
    public int BlockSize =>
        (Value >> 16 & 0xf) switch
        {
            0 => 4 << 10,
            1 => 64 << 10,
            2 => 128 << 10,
            3 => 512 << 10,
            4 => 1 << 20,
            5 => 4 << 20,
            6 => 16 << 20,
            _ => 64 << 20,
        };

    /// <summary>Bytes on disks for so many bytes of a file: a replica each, or stripes with their parities.</summary>
    public ulong PhysicalOf(ulong size) =>
        IsCoded ? (ulong)((UInt128)size * (ulong)Stripes / (ulong)Needed) : size * (ulong)Stripes;

    /// <summary>How many bytes of a file so many bytes on disks are for: at most, rounded down.</summary>
    public ulong LogicalOf(ulong physical) =>
        IsCoded ? (ulong)((UInt128)physical * (ulong)Needed / (ulong)Stripes) : physical / (ulong)Stripes;

    /// <summary>The word for the type: plain, replica, archive, raiddp, raid6, qrain, raid5, `rs:8+3`.</summary>
    public string TypeName =>
        Type == LayoutType.Rs
            ? string.Create(CultureInfo.InvariantCulture, $"rs:{Needed}+{Parities}")
            : Type.ToString().ToLowerInvariant();

    internal LayoutId With(ChecksumType checksum) => new((Value & ~0xfu) | (uint)checksum);

    public override string ToString() => Value.ToString("x8", CultureInfo.InvariantCulture);
}
