using System.ComponentModel;
using System.Diagnostics;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>Mounts and unmounts by `fusermount3`, which has the right to do that for ordinary users too.</summary>
internal static class Fusermount
{
    private const string Type = "fuse.eos";

    /// <summary>ENOTCONN: what the kernel answers when the process of a mount is gone.</summary>
    private const Errno NotConnected = (Errno)107;

    /// <summary>Takes the place of a mount whose process has died.</summary>
    /// <returns>The descriptor by which the kernel sends the requests.</returns>
    public static async Task<SafeFileHandle> MountAsync(string folder, IEnumerable<string> options)
    {
        if (Libc.TryDirectory(folder) == NotConnected && IsMounted(folder))
            await UnmountAsync(folder, isLazy: true);
        if (IsMounted(folder))
            throw new EosException(Errno.Busy, $"{folder} is mounted already");
        if (Libc.TryDirectory(folder) is not Errno.None and var why)
            throw new EosException(why, $"{folder}: {why.Text()}");

        var (own, inherited) = Libc.SocketPair();
        using (own)
        {
            using (inherited)
            {
                var all = options
                    .Select(option => option.Replace("\\", "\\\\").Replace(",", "\\,"))
                    .Append("subtype=eos");
                await RunAsync(["-o", string.Join(',', all), "--", folder], $"{inherited.DangerousGetHandle()}");
            }

            return Libc.Receive(own)?.Descriptor
                ?? throw new EosException(Errno.InputOutput, "fusermount3 has not handed over /dev/fuse");
        }
    }

    /// <param name="isLazy">The mount leaves the tree at once, and ends when its last file is closed.</param>
    public static Task UnmountAsync(string folder, bool isLazy) =>
        IsMounted(folder)
            ? RunAsync([isLazy ? "-uz" : "-u", "--", folder], null)
            : throw new EosException(Errno.Invalid, $"{folder} is no mount of Eos");

    /// <summary>Unmounts at once; logs why it can't.</summary>
    public static async Task LeaveAsync(string folder, Action<string> log)
    {
        try
        {
            await UnmountAsync(folder, isLazy: true);
        }
        catch (EosException stays)
        {
            log(stays.Message);
        }
    }

    /// <summary>The path as the table of mounts has it. The folder itself is not touched: it may be dead.</summary>
    public static string RealPathOf(string folder)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (Path.GetDirectoryName(full) is not { } parent)
            return full;

        var real = Path.Combine(RealPathOf(parent), Path.GetFileName(full));
        return !IsMounted(real) && new FileInfo(real).LinkTarget is not null
            ? RealPathOf(File.ResolveLinkTarget(real, returnFinalTarget: true)!.FullName)
            : real;
    }

    private static bool IsMounted(string folder)
    {
        var listed = folder.Replace("\\", @"\134").Replace(" ", @"\040").Replace("\t", @"\011").Replace("\n", @"\012");
        return File.ReadLines("/proc/self/mounts")
            .Any(line => line.Split(' ') is [_, var at, Type, ..] && at == listed);
    }

    private static async Task RunAsync(string[] args, string? socket)
    {
        var start = new ProcessStartInfo("fusermount3", args) { RedirectStandardError = true };
        start.Environment["_FUSE_COMMFD"] = socket;
        start.Environment["LC_ALL"] = "C";
        try
        {
            using var process = Process.Start(start)!;
            var said = (await process.StandardError.ReadToEndAsync()).Trim();
            await process.WaitForExitAsync();
            if (process.ExitCode != 0)
                throw new EosException(
                    said.EndsWith(Errno.Busy.Text(), StringComparison.Ordinal) ? Errno.Busy : Errno.NotPermitted,
                    said
                );
        }
        catch (Win32Exception)
        {
            throw new EosException(Errno.NoEntry, "the program fusermount3 is missing: install the package fuse3");
        }
    }
}
