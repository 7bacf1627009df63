using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Reads this process's resource usage from the kernel. Unreadable values are reported as 0.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ProcessGauge
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);
    private static readonly Lock Gate = new();
    private static (long Timestamp, FstProtocol.FsSystem Usage)? _last;

    /// <summary>Returns the current resource usage. Reads files in <c>/proc</c>.</summary>
    public static FstProtocol.FsSystem Measure(string version, string engine)
    {
        var status = ReadStatus();
        return new FstProtocol.FsSystem(
            NumberOf(status, "VmSize:") * 1024,
            NumberOf(status, "VmRSS:") * 1024,
            (uint)NumberOf(status, "Threads:"),
            Sockets(),
            version,
            engine,
            Environment.OSVersion.Version.ToString(),
            StartTime(),
            Uptime()
        );
    }

    /// <summary>
    /// Returns a measurement that is at most a second old. All disks of a node share it, because measuring takes system
    /// calls for each descriptor.
    /// </summary>
    internal static FstProtocol.FsSystem Recent()
    {
        lock (Gate)
        {
            if (_last is not { } last || Stopwatch.GetElapsedTime(last.Timestamp) > MaxAge)
                _last = (Stopwatch.GetTimestamp(), Measure(NodeVersion.Server, NodeVersion.Engine));
            return _last.Value.Usage;
        }
    }

    /// <remarks><see cref="Process"/> would read a file for each thread, to count them.</remarks>
    private static string[] ReadStatus()
    {
        try
        {
            return File.ReadAllLines("/proc/self/status");
        }
        catch (Exception none) when (none is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static ulong NumberOf(string[] status, string key) =>
        Array.Find(status, line => line.StartsWith(key, StringComparison.Ordinal)) is { } found
        && ulong.TryParse(found[key.Length..].Replace("kB", ""), CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    private static Instant StartTime()
    {
        using var self = Process.GetCurrentProcess();
        return Instant.From(self.StartTime.ToUniversalTime());
    }

    private static uint Sockets() =>
        (uint)Read(() =>
            Directory
                .EnumerateFileSystemEntries("/proc/self/fd")
                .Count(fd =>
                    File.ResolveLinkTarget(fd, false)?.Name.StartsWith("socket:", StringComparison.Ordinal) == true
                )
        );

    private static TimeSpan Uptime() =>
        TimeSpan.FromSeconds(
            Read(() => double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture))
        );

    private static double Read(Func<double> read)
    {
        try
        {
            return read();
        }
        catch (Exception none) when (none is IOException or UnauthorizedAccessException or FormatException)
        {
            return 0;
        }
    }
}
