using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// How far a file may grow by zeros that nobody sends. They cost a client nothing, and the servers memory or time.
/// </summary>
internal static class HoleLimit
{
    /// <summary>Of all holes of a replica: each block has checksums in the record, which readers load.</summary>
    public const long Listed = 256L << 30;

    /// <summary>Where the zeros themselves have to be summed or encoded.</summary>
    public const long Computed = 4L << 30;

    public static long Of(LayoutId layout) =>
        layout.IsCoded || (layout.Checksum != ChecksumType.None && !ChecksumJoiner.Joins(layout.Checksum))
            ? Computed
            : Listed;

    /// <summary>EFBIG if the holes are beyond the limit.</summary>
    public static void Check(long holes, long limit)
    {
        if (holes > limit)
            throw new DiskFault(
                Errno.FileTooLarge,
                $"the file would have {holes} bytes of holes; with its layout and checksum the limit is "
                    + $"{limit >> 30} GiB"
            );
    }
}
