using System.Runtime.InteropServices;
using System.Text.Unicode;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>POSIX information about this process. Without libc, the user and group are <c>nobody</c>.</summary>
internal static partial class Posix
{
    public const uint Nobody = 99;
    private const string CommandLineFile = "/proc/self/cmdline";

    public static uint Uid => OperatingSystem.IsWindows() ? Nobody : GetEuid();

    public static uint Gid => OperatingSystem.IsWindows() ? Nobody : GetEgid();

    /// <summary>
    /// Returns an error if an argument is not valid UTF-8, otherwise null. The runtime replaces invalid bytes with
    /// U+FFFD, which would make different names equal.
    /// </summary>
    public static EosException? ValidateUtf8(IReadOnlyList<string> args) =>
        args.Any(w => w.Contains('\uFFFD'))
        && File.Exists(CommandLineFile)
        && !Utf8.IsValid(File.ReadAllBytes(CommandLineFile))
            ? new EosException(Errno.Invalid, "a command-line argument is not valid UTF-8")
            : null;

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEuid();

    [LibraryImport("libc", EntryPoint = "getegid")]
    private static partial uint GetEgid();
}
