using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kernel;

/// <summary>
/// Repairs file blocks whose first write to disk failed. Some kernels return EIO for such blocks until the disk is
/// remounted, and zeros afterwards. SQLite treats such a file as corrupt.
/// </summary>
internal static partial class LostBlocks
{
    private const int PageSize = 4096;

    // Linux's FS_IOC_FIEMAP, FIEMAP_EXTENT_DELALLOC, and FALLOC_FL_PUNCH_HOLE with FALLOC_FL_KEEP_SIZE.
    private const uint MapExtents = 0xc020660b;
    private const uint DelayedAllocation = 4;
    private const int PunchHole = 3;

    /// <summary>
    /// Makes the lost blocks read as zeros. Only unallocated, unreadable blocks are changed, so a bad sector under
    /// synced data remains an error. The file is opened and closed, which releases all of this process's locks on it.
    /// </summary>
    public static void Clear(string path)
    {
        if (!OperatingSystem.IsLinux() || !File.Exists(path))
            return;
        try
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            for (var at = 0L; FindExtent(file, at) is { } extent; at = extent.Start + extent.Length)
                if ((extent.Flags & DelayedAllocation) != 0)
                    ClearUnreadable(file, extent);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file is unchanged, and whatever reads it next gets the error.
        }
    }

    private static void ClearUnreadable(SafeFileHandle file, ExtentMap extent)
    {
        Span<byte> probe = stackalloc byte[1];
        var end = extent.Start + extent.Length;
        for (var at = extent.Start; at < end; at += PageSize)
        {
            try
            {
                RandomAccess.Read(file, probe, at);
            }
            catch (IOException failure) when (failure.HResult == (int)Errno.InputOutput)
            {
                _ = fallocate(file, PunchHole, at, Math.Min(PageSize, end - at));
            }
        }
    }

    /// <summary>Returns the first extent at or after the offset, or null if there is none or on error.</summary>
    private static ExtentMap? FindExtent(SafeFileHandle file, long from)
    {
        var map = new ExtentMap
        {
            RequestedStart = from,
            RequestedLength = long.MaxValue - from,
            ExtentCapacity = 1,
        };
        return ioctl(file, MapExtents, ref map) == 0 && map.MappedExtents == 1 && map.Start + map.Length > from
            ? map
            : null;
    }

    [LibraryImport("libc")]
    private static partial int ioctl(SafeFileHandle file, nuint request, ref ExtentMap map);

    [LibraryImport("libc")]
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);

    /// <summary>Linux's <c>struct fiemap</c>, followed by one <c>struct fiemap_extent</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 88)]
    private struct ExtentMap
    {
        [FieldOffset(0)]
        public long RequestedStart;

        [FieldOffset(8)]
        public long RequestedLength;

        [FieldOffset(20)]
        public uint MappedExtents;

        [FieldOffset(24)]
        public uint ExtentCapacity;

        [FieldOffset(32)]
        public long Start;

        [FieldOffset(48)]
        public long Length;

        [FieldOffset(72)]
        public uint Flags;
    }
}
