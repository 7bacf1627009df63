using Eos.Kernel;

namespace Eos.Operations;

/// <summary>Measures the rate of one kind of a service's copies, for the counters of its status.</summary>
internal sealed class CopyRate(string kind)
{
    /// <summary>The kinds: copies that restore a file's redundancy, and all others.</summary>
    public const string Rebuilt = "rebuilt",
        Moved = "moved";

    /// <summary>A copy counts when it ends, and a large one takes minutes.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    private readonly Queue<(Instant At, ulong Files, ulong Bytes)> _samples = new();
    private ulong _files;
    private ulong _bytes;

    /// <summary>Sums the rates of the given services.</summary>
    public static (double FilesPerSecond, long BytesPerSecond) Sum(
        IReadOnlyCollection<ServiceStatus> services,
        string kind
    ) =>
        (
            services.Sum(status => status.Counts.GetValueOrDefault(FilesKey(kind))) / (double)TimeSpan.SecondsPerDay,
            services.Sum(status => status.Counts.GetValueOrDefault(BytesKey(kind)))
        );

    public void Add(ulong bytes)
    {
        _files++;
        _bytes += bytes;
    }

    /// <summary>Returns the counters, or none if no copy has ended lately.</summary>
    public KeyValuePair<string, long>[] Sample(bool isRunning, Instant now)
    {
        if (!isRunning)
            _samples.Clear();
        _samples.Enqueue((now, _files, _bytes));
        while (now - _samples.Peek().At > Window)
            _samples.Dequeue();

        var (at, files, bytes) = _samples.Peek();
        var time = now - at;
        if (files == _files || time <= TimeSpan.Zero)
            return [];
        return
        [
            new(FilesKey(kind), (long)Math.Round((_files - files) / time.TotalDays)),
            new(BytesKey(kind), (long)((_bytes - bytes) / time.TotalSeconds)),
        ];
    }

    private static string FilesKey(string kind) => $"{kind}.files/day";

    private static string BytesKey(string kind) => $"{kind}.bytes/s";
}
