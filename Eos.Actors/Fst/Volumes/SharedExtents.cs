using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Fst;

/// <summary>Finds out whether a file system writes to new blocks when a range of a file is overwritten.</summary>
[SupportedOSPlatform("linux")]
internal static partial class SharedExtents
{
    private const uint Ext4 = 0xef53;
    private const uint Btrfs = 0x9123683e;
    private const int PageSize = 4096;

    /// <summary>The aligned range that XFS allocates by default for a write to a shared block.</summary>
    private const int XfsCopySize = 128 << 10;

    private const nuint Fiemap = 0xc020660b;
    private const uint IsShared = 0x2000;
    private const int ExtentsPerCall = 32;

    /// <summary>The sizes of <c>struct fiemap</c> and <c>struct fiemap_extent</c>, in words of 8 bytes.</summary>
    private const int HeaderLongs = 4,
        ExtentLongs = 7;

    /// <summary>Returns the free bytes that an overwrite of the range takes, not counting holes on XFS.</summary>
    public static long MeasureOverwrite(SafeFileHandle file, long offset, long length) =>
        TypeOf(file) switch
        {
            Ext4 => 0,
            Btrfs => Align(offset, offset + length, PageSize), // Btrfs never overwrites in place.
            _ => MeasureShared(file, offset, offset + length),
        };

    public static bool IsOnBtrfs(SafeFileHandle file) => TypeOf(file) == Btrfs;

    private static unsafe uint TypeOf(SafeFileHandle file)
    {
        var fields = stackalloc ulong[32]; // struct statfs, which begins with the type
        return fstatfs(file, fields) == 0 ? (uint)fields[0] : 0;
    }

    private static unsafe long MeasureShared(SafeFileHandle file, long start, long end)
    {
        var map = stackalloc long[HeaderLongs + (ExtentsPerCall * ExtentLongs)];
        var counts = (uint*)(map + 2); // The flags, the extents found, and the extents wanted.
        var bytes = 0L;
        while (start < end)
        {
            new Span<long>(map, HeaderLongs).Clear();
            map[0] = start;
            map[1] = end - start;
            counts[2] = ExtentsPerCall;
            if (ioctl(file, Fiemap, map) != 0) // A file system without this call is taken to share nothing.
                return (Errno)Marshal.GetLastPInvokeError() == Errno.InputOutput ? bytes + end - start : bytes;

            for (var index = 0; index < counts[1]; index++)
            {
                var extent = map + HeaderLongs + (index * ExtentLongs); // Offset, address, length, and later flags.
                var extentEnd = Math.Min(end, extent[0] + extent[2]);
                if ((*(uint*)(extent + 5) & IsShared) != 0)
                    bytes += Align(Math.Max(start, extent[0]), extentEnd, XfsCopySize);
                start = extentEnd;
            }
            if (counts[1] < ExtentsPerCall)
                break;
        }
        return bytes;
    }

    /// <summary>Returns the length of the whole units that a range touches.</summary>
    private static long Align(long start, long end, int unit) => (((end + unit - 1) / unit) - (start / unit)) * unit;

    [LibraryImport("libc")]
    private static unsafe partial int fstatfs(SafeFileHandle file, ulong* result);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int ioctl(SafeFileHandle file, nuint request, long* argument);
}
