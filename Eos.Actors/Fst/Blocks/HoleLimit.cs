using Eos.Kernel;

namespace Eos.Fst;

/// <summary>How far a file may grow by zeros that nobody sends, where a server has to sum or send them.</summary>
internal static class HoleLimit
{
    public const long Max = 4L << 30;

    /// <summary>Whether a checksum of this type needs every zero.</summary>
    public static bool Applies(ChecksumType type) => type != ChecksumType.None && !ChecksumJoiner.Joins(type);

    /// <summary>EFBIG if the holes are beyond the limit.</summary>
    public static void Check(long holes)
    {
        if (holes > Max)
            throw new DiskFault(
                Errno.FileTooLarge,
                $"the file would have {holes} bytes of holes; with its checksum, and before its first sync, the limit "
                    + $"is {Max >> 30} GiB"
            );
    }
}
