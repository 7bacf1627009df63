using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime;

namespace Eos.Host.Http;

/// <summary>Process metrics, with the names that the official Prometheus clients use.</summary>
internal static class ProcessMeter
{
    public static readonly Meter Meter = new("Eos.Process");

    static ProcessMeter()
    {
        Counter("process_cpu_seconds", "User and system time of the process", () =>
            Environment.CpuUsage.TotalTime.TotalSeconds
        );
        Gauge("process_resident_memory_bytes", "Memory that the process holds", () => Environment.WorkingSet);
        Gauge("process_virtual_memory_bytes", "Address space of the process", () => Read(p => p.VirtualMemorySize64));
        Gauge("process_start_time_seconds", "When the process started, in seconds since 1970", () =>
            Read(p => (p.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds)
        );
        Gauge("process_open_fds", "Open file descriptors", () => Read(p => p.HandleCount));
        Gauge("process_threads", "Threads of the process", () => Read(p => p.Threads.Count));

        Gauge("dotnet_gc_server", "1 if the server garbage collector is in use", () => GCSettings.IsServerGC ? 1 : 0);
        Gauge("dotnet_gc_heap_bytes", "Managed heap", () => GC.GetTotalMemory(forceFullCollection: false));
        Counter("dotnet_gc_allocated_bytes", "Bytes allocated on the managed heap", () => GC.GetTotalAllocatedBytes());
        Counter("dotnet_gc_pause_seconds", "Time that garbage collection stopped the process", () =>
            GC.GetTotalPauseDuration().TotalSeconds
        );
        Meter.CreateObservableCounter("dotnet_gc_collections", Collections, description: "Garbage collections");

        Gauge("dotnet_threadpool_threads", "Threads of the pool", () => ThreadPool.ThreadCount);
        Gauge("dotnet_threadpool_queue", "Work that waits for a thread of the pool", () =>
            ThreadPool.PendingWorkItemCount
        );
        Counter("dotnet_threadpool_completed", "Work done by the pool", () => ThreadPool.CompletedWorkItemCount);
    }

    private static void Counter(string name, string description, Func<double> read) =>
        Meter.CreateObservableCounter(name, read, description: description);

    private static void Gauge(string name, string description, Func<double> read) =>
        Meter.CreateObservableGauge(name, read, description: description);

    private static double Read(Func<Process, double> figure)
    {
        using var process = Process.GetCurrentProcess();
        return figure(process);
    }

    private static IEnumerable<Measurement<long>> Collections() =>
        from generation in Enumerable.Range(0, GC.MaxGeneration + 1)
        select new Measurement<long>(
            GC.CollectionCount(generation),
            KeyValuePair.Create("generation", (object?)generation)
        );
}
