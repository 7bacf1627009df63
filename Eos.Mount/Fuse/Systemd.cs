using System.ComponentModel;
using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>
/// Keeps a mount that was made by hand alive at shutdown. Its processes belong to the caller's session, which systemd
/// stops at the same time as the programs that use the mount.
/// </summary>
internal static class Systemd
{
    private const int MaxStateQueries = 3;

    /// <summary>With the 30 s for the last commits, this stays within the 90 s after which systemd kills.</summary>
    private static readonly TimeSpan MaxWaitForPrograms = TimeSpan.FromSeconds(55);

    /// <summary>How long a mount keeps serving at shutdown, so that programs can still open files to save.</summary>
    private static readonly TimeSpan MinWaitForPrograms = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan UnmountInterval = TimeSpan.FromMilliseconds(500),
        CommandTimeout = TimeSpan.FromSeconds(30);

    private static readonly string[] InOwnScope =
    [
        "systemd-run",
        "--scope",
        "--quiet",
        "--collect",
        "--description=Eos mount",
        "--property=Before=eos-shutdown.service",
        "--",
    ];

    private static bool IsRunning => Directory.Exists("/run/systemd/system");

    /// <summary>
    /// Returns the arguments that go before a mount's command to run it in a unit of its own, which stops after the
    /// programs. Returns none if the mount stays in the caller's unit.
    /// </summary>
    /// <param name="isMountHelper">Whether mount(8) has started this process.</param>
    public static async Task<string[]> ScopePrefixAsync(bool isMountHelper)
    {
        if (!IsRunning || !Environment.IsPrivilegedProcess || !SharesNamespacesWithSystemd())
            return [];
        if (!NeedsOwnScope(await File.ReadAllTextAsync("/proc/self/cgroup"), isMountHelper))
            return [];
        return await RunAsync([.. InOwnScope, "true"]) is (0, _) ? InOwnScope : [];
    }

    /// <summary>A mount unit, and a service that runs <c>eos mount</c> itself, must keep their processes.</summary>
    /// <param name="cgroups">The text of <c>/proc/self/cgroup</c>.</param>
    public static bool NeedsOwnScope(string cgroups, bool isMountHelper)
    {
        var unit = cgroups.Split('\n').FirstOrDefault(line => line.StartsWith("0::", StringComparison.Ordinal));
        return Path.GetExtension(unit) switch
        {
            ".scope" => true,
            ".service" => isMountHelper,
            _ => false,
        };
    }

    /// <summary>If the machine is shutting down, unmounts as soon as no program uses the mount any more.</summary>
    public static async Task WaitForProgramsAtShutdownAsync(string folder)
    {
        if (!IsRunning || !Fusermount.IsMounted(folder) || !await IsShuttingDownAsync())
            return;

        var begun = Stopwatch.GetTimestamp();
        await Task.Delay(MinWaitForPrograms);
        while (await IsBusyAtUnmountAsync(folder) && Stopwatch.GetElapsedTime(begun) < MaxWaitForPrograms)
            await Task.Delay(UnmountInterval);
    }

    /// <summary>
    /// Checks whether the machine is shutting down. Retries if <c>systemctl</c> prints nothing, because the signals
    /// that end a session can kill it before it responds.
    /// </summary>
    private static async Task<bool> IsShuttingDownAsync()
    {
        for (var attempt = 0; attempt < MaxStateQueries; attempt++)
        {
            var result = await RunAsync(["systemctl", "is-system-running"]);
            if (result is not (_, ""))
                return result is (_, "stopping");
            await Task.Delay(UnmountInterval);
        }

        return false;
    }

    private static async Task<bool> IsBusyAtUnmountAsync(string folder)
    {
        try
        {
            await Fusermount.UnmountAsync(folder, isLazy: false);
            return false;
        }
        catch (EosException e)
        {
            return e.Why == Errno.Busy;
        }
    }

    private static bool SharesNamespacesWithSystemd()
    {
        try
        {
            return File.ReadAllText("/proc/1/comm") == "systemd\n" && IsShared("pid") && IsShared("mnt");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        static bool IsShared(string kind) =>
            new FileInfo($"/proc/1/ns/{kind}").LinkTarget == new FileInfo($"/proc/self/ns/{kind}").LinkTarget;
    }

    /// <returns>The exit code and output, or null if the program is missing or does not end.</returns>
    private static async Task<(int Code, string Output)?> RunAsync(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var timeout = new CancellationTokenSource(CommandTimeout);
        try
        {
            using var process = Process.Start(start)!;
            await using var kill = timeout.Token.Register(process.Kill);
            var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
            await process.WaitForExitAsync(timeout.Token);
            return (process.ExitCode, output.Trim());
        }
        catch (Exception e) when (e is Win32Exception or OperationCanceledException)
        {
            return null;
        }
    }
}
