using System.Diagnostics;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <param name="Time">The time that the disk spent on the probe.</param>
internal sealed record ProbeResult(TimeSpan Time, bool HasFailed = false)
{
    /// <summary>The time that another disk of the node took just afterwards, or zero if none was probed.</summary>
    public TimeSpan NeighborTime { get; init; }
}

/// <summary>Tests a disk by writing a small file, syncing it, and reading it back from the device.</summary>
internal static class DiskProbe
{
    public const string FileName = ".eosprobe";
    private const int Length = 8192;
    private const string ThreadTimes = "/proc/thread-self/schedstat";

    public static async Task<ProbeResult> RunAsync(IDisk disk, DiskScheduler scheduler)
    {
        try
        {
            // The node's client lane has its own slot, in which a probe would pass although all transfers hang.
            var lane = scheduler.For(IoClass.UrgentRepair);
            return await lane.Start(() => Measure(disk, scheduler)).ConfigureAwait(false);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            // A full, read-only or unmounted disk has its own state, and says nothing about the device.
            return new ProbeResult(TimeSpan.Zero, DiskFault.From(failure).Why == Errno.InputOutput);
        }
    }

    /// <summary>Leaves out the wait for a processor and the share of concurrent calls, which only show load.</summary>
    private static ProbeResult Measure(IDisk disk, DiskScheduler scheduler)
    {
        var running = scheduler.Activity.Running;
        var waited = ReadProcessorWait();
        var began = Stopwatch.GetTimestamp();
        WriteAndRead(disk);
        var time = Stopwatch.GetElapsedTime(began) - (ReadProcessorWait() - waited);
        return new ProbeResult(time / Math.Max(running, scheduler.Activity.Running));
    }

    private static void WriteAndRead(IDisk disk)
    {
        disk.CheckLabel();
        var path = Path.Combine(disk.Root, FileName);
        var bytes = new byte[Length];
        Array.Fill(bytes, byte.MaxValue); // Some file systems store zeros as a hole.
        try
        {
            using var file = disk.Volume.Open(path, FileMode.Create, FileAccess.ReadWrite);
            file.Write(bytes, 0);
            file.Sync();
            disk.Volume.Forget(path);
            if (file.Read(bytes, 0) != Length || bytes.AsSpan().ContainsAnyExcept(byte.MaxValue))
                throw new DiskFault(Errno.InputOutput, $"{path} does not contain what was written");
        }
        finally
        {
            disk.Volume.Remove(path);
        }
    }

    /// <summary>Returns how long this thread has been kept from running. Only Linux reports its run queue.</summary>
    private static TimeSpan ReadProcessorWait() =>
        File.Exists(ThreadTimes) && File.ReadAllText(ThreadTimes).Split(' ') is [_, var nanoseconds, ..]
            ? GC.GetTotalPauseDuration()
                + TimeSpan.FromTicks(long.Parse(nanoseconds, CultureInfo.InvariantCulture) / 100)
            : GC.GetTotalPauseDuration();
}
