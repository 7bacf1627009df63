using System.Runtime.InteropServices;

namespace Eos.Kernel;

/// <summary>The operating system's limits for this process. A node's budgets are fractions of them.</summary>
internal static partial class ProcessLimits
{
    private const int LinuxOpenFiles = 7; // RLIMIT_NOFILE
    private const int BsdOpenFiles = 8;

    /// <summary>The cap on open files, also used if the system reports no limit.</summary>
    private const long MaxOpenFiles = 1 << 20;

    /// <summary>The max number of open files and sockets (<c>ulimit -n</c>).</summary>
    public static long OpenFiles { get; } = ReadOpenFiles();

    /// <summary>The machine's memory in bytes, or the container's or runtime's limit if that is lower.</summary>
    public static long Memory { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    private static long ReadOpenFiles()
    {
        var resource = OperatingSystem.IsLinux() ? LinuxOpenFiles : BsdOpenFiles;
        if (OperatingSystem.IsWindows() || GetLimit(resource, out var limit) != 0)
            return MaxOpenFiles;
        return (long)Math.Min(limit.Soft, MaxOpenFiles);
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Limit
    {
        public ulong Soft;
        public ulong Hard;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);
}
