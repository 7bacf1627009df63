using System.Runtime.InteropServices;

namespace Eos.Kernel;

/// <summary>What the operating system allows this process. The budgets of a node are shares of it.</summary>
internal static partial class ProcessLimits
{
    private const int LinuxOpenFiles = 7; // RLIMIT_NOFILE
    private const int BsdOpenFiles = 8;

    /// <summary>Counts where the system allows more, or does not tell.</summary>
    private const long MaxOpenFiles = 1 << 20;

    /// <summary>Files and sockets that may be open at once (`ulimit -n`).</summary>
    public static long OpenFiles { get; } = ReadOpenFiles();

    /// <summary>Bytes of memory: the machine's, or less where a container or the runtime sets a limit.</summary>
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
