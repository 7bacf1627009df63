using System.Runtime.InteropServices;

namespace Eos.Mount;

/// <summary>Tells <c>chmod</c> from <c>fchmod</c> and the like, for which the kernel sends the same request.</summary>
internal static class SystemCalls
{
    /// <summary>The max number of reads while the calling thread has not yet gone to sleep.</summary>
    private const int MaxReads = 100;

    private static readonly bool IsArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    /// <summary>The number of <c>utimensat</c>, which is <c>futimens</c> if its path is null.</summary>
    private static readonly string SetTimes = IsArm ? "88" : "280";

    /// <summary>The other calls that enter a path, check access to it, or change its attributes.</summary>
    private static readonly string[] ByPath = (
        IsArm
            ? "5 6 14 15 48 49 51 53 54 439 452 463 466"
            : "21 80 90 92 94 132 161 188 189 197 198 235 260 261 268 269 439 452 463 466"
    ).Split();

    /// <summary>Checks whether a thread's current call takes a path. Returns null if it cannot be inspected.</summary>
    public static bool? TakesPath(uint thread)
    {
        try
        {
            for (var reads = 0; reads < MaxReads; reads++, Thread.Yield())
                if (File.ReadAllText($"/proc/{thread}/syscall").Split() is [var call, _, var path, ..])
                    return ByPath.Contains(call) || (call == SetTimes && path != "0x0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Only a process that may trace the thread can read the file.
        }

        return null;
    }
}
