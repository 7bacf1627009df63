using System.Runtime.InteropServices;

namespace Eos.Mount;

/// <summary>
/// Tells apart system calls for which the kernel sends the same request, such as <c>chmod</c> and <c>fchmod</c>. Each
/// method returns null if the thread cannot be inspected.
/// </summary>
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

    private static readonly string[] Renaming = (IsArm ? "38 276" : "82 264 316").Split();

    private static readonly string[] Unlinking = (IsArm ? "35" : "87 263").Split();

    /// <summary>
    /// The variants of <c>mkdir</c>, <c>mknod</c>, <c>link</c> and <c>symlink</c>, and <c>bind</c>, <c>renameat2</c>
    /// and <c>openat2</c>.
    /// </summary>
    private static readonly string[] Creating = (
        IsArm ? "33 34 36 37 200 276 437" : "49 83 86 88 133 258 259 265 266 316 437"
    ).Split();

    /// <summary>The position of the flags among the arguments of <c>open</c> and <c>openat</c>, from 1.</summary>
    private static readonly Dictionary<string, int> OpenFlagsAt = IsArm
        ? new() { ["56"] = 3 }
        : new() { ["2"] = 2, ["257"] = 3 };

    /// <summary>Checks whether a thread's current call takes a path.</summary>
    public static bool? TakesPath(uint thread) =>
        Read(thread) is [var call, _, var path, ..]
            ? ByPath.Contains(call) || (call == SetTimes && path != "0x0")
            : null;

    public static bool? IsRename(uint thread) => Read(thread) is [var call, ..] ? Renaming.Contains(call) : null;

    public static bool? IsUnlink(uint thread) => Read(thread) is [var call, ..] ? Unlinking.Contains(call) : null;

    /// <summary>Checks whether the kernel may fail a thread's current call with EEXIST after a lookup alone.</summary>
    public static bool? NeedsUnusedName(uint thread)
    {
        if (Read(thread) is not [var call, ..] fields)
            return null;
        return OpenFlagsAt.TryGetValue(call, out var flags)
            ? ((OpenFlags)Convert.ToUInt64(fields[flags], 16)).HasFlag(OpenFlags.Exclusive)
            : Creating.Contains(call);
    }

    /// <summary>Checks whether a thread's current call opens a file for writing, and accepts an existing one.</summary>
    public static bool? OpensForWriting(uint thread)
    {
        if (Read(thread) is not [var call, ..] fields)
            return null;
        return OpenFlagsAt.TryGetValue(call, out var at)
            && (OpenFlags)Convert.ToUInt64(fields[at], 16) is var flags
            && (flags & (OpenFlags.WriteOnly | OpenFlags.ReadWrite)) != 0
            && !flags.HasFlag(OpenFlags.Exclusive);
    }

    /// <summary>Returns the number of a thread's current call, followed by its arguments.</summary>
    private static string[]? Read(uint thread)
    {
        try
        {
            for (var reads = 0; thread != 0 && reads < MaxReads; reads++, Thread.Yield())
                if (File.ReadAllText($"/proc/{thread}/syscall").Split() is { Length: > 2 } fields)
                    return fields;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Only a process that may trace the thread can read the file.
        }

        return null;
    }
}
