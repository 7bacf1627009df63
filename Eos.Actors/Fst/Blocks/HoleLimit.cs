using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Limits the holes of a file in cases where a server must checksum or send their zeros.</summary>
internal static class HoleLimit
{
    public const long Max = 4L << 30;

    /// <summary>Checks whether this checksum type must process every zero of a hole.</summary>
    public static bool Applies(ChecksumType type) => type != ChecksumType.None && !ChecksumJoiner.Joins(type);

    /// <summary>Throws EFBIG if the size of the holes, in bytes, exceeds the limit.</summary>
    public static void Check(long holes)
    {
        if (holes > Max)
            throw new DiskFault(
                Errno.FileTooLarge,
                $"the file would have {holes} bytes of holes; the limit is {Max >> 30} GiB with this checksum type or before the first sync"
            );
    }
}
