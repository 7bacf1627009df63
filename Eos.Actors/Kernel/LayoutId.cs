using System.Globalization;

namespace Eos.Kernel;

/// <summary>
/// Specifies how a file is stored on filesystems. The numbers match EOS, except for <c>Rs</c>, which uses the max value
/// to avoid types that EOS may add. New values may only be appended.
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

    /// <summary><c>rs:K+M</c>, with a configurable number of data and parity stripes.</summary>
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

    /// <param name="blockSizeCode">A value from 0 to 7; see <see cref="BlockSize"/>.</param>
    public static LayoutId Create(LayoutType type, int stripes, ChecksumType checksum, int blockSizeCode = 0) =>
        new(
            (uint)checksum
                | (uint)type << 4
                | (uint)(stripes - 1) << 8
                | (uint)blockSizeCode << 16
                | (uint)ChecksumType.None << 20
        );

    /// <summary>Creates an erasure-coded layout id. Its block checksum is always CRC32C.</summary>
    /// <param name="stripes">The total number of stripes.</param>
    /// <param name="parities">The number of parity stripes, 1 to 7.</param>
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

    /// <summary>Whether the file is erasure-coded, rather than stored as full replicas.</summary>
    public bool IsCoded => Type >= LayoutType.Archive && Parities > 0 && Parities < Stripes;

    /// <summary>The number of filesystems needed to read a file.</summary>
    public int Needed => IsCoded ? Stripes - Parities : 1;

    /// <summary>
    /// Returns EOS's redundancy <c>dX</c>: the number of spare locations plus one, or 0 if unreadable.
    /// </summary>
    public int Redundancy(int locations) => Math.Max(0, locations - Needed + 1);

    /// <summary>The block size in bytes: 4, 64, 128 or 512 KiB, or 1, 4, 16 or 64 MiB.</summary>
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

    /// <summary>Converts a file size to bytes on disk, including replicas or parity.</summary>
    public ulong PhysicalOf(ulong size) =>
        IsCoded ? (ulong)((UInt128)size * (ulong)Stripes / (ulong)Needed) : size * (ulong)Stripes;

    /// <summary>Converts bytes on disk to a file size, rounded down.</summary>
    public ulong LogicalOf(ulong physical) =>
        IsCoded ? (ulong)((UInt128)physical * (ulong)Needed / (ulong)Stripes) : physical / (ulong)Stripes;

    /// <summary>The name of the layout type, such as plain, replica, raid6 or <c>rs:8+3</c>.</summary>
    public string TypeName =>
        Type == LayoutType.Rs
            ? string.Create(CultureInfo.InvariantCulture, $"rs:{Needed}+{Parities}")
            : Type.ToString().ToLowerInvariant();

    internal LayoutId With(ChecksumType checksum) => new((Value & ~0xfu) | (uint)checksum);

    public override string ToString() => Value.ToString("x8", CultureInfo.InvariantCulture);
}
