using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Traffic;

/// <summary>The client load on a node during some period. Append only: nodes send the values in this order.</summary>
/// <param name="Refused">Requests that failed with a client error, such as a missing name.</param>
/// <param name="Failed">Requests that the instance could not serve.</param>
/// <param name="Microseconds">The total duration of all requests.</param>
internal readonly record struct Load(
    ulong BytesRead,
    ulong BytesWritten,
    ulong Requests,
    ulong Refused,
    ulong Failed,
    ulong Microseconds
)
{
    public ImmutableArray<ulong> Values => [BytesRead, BytesWritten, Requests, Refused, Failed, Microseconds];

    public static Load FromValues(ReadOnlySpan<ulong> v) => new(v[0], v[1], v[2], v[3], v[4], v[5]);

    /// <param name="why">The errno of a failed request, or <c>None</c> if its outcome is unknown.</param>
    public static Load OfRequest(TimeSpan took, bool isDone, Errno why)
    {
        var request = new Load(0, 0, 1, 0, 0, (ulong)Math.Max(0, took.TotalMicroseconds));
        if (isDone)
            return request;
        return IsFailure(why) ? request with { Failed = 1 } : request with { Refused = 1 };
    }

    public static Load operator +(Load a, Load b) =>
        new(
            a.BytesRead + b.BytesRead,
            a.BytesWritten + b.BytesWritten,
            a.Requests + b.Requests,
            a.Refused + b.Refused,
            a.Failed + b.Failed,
            a.Microseconds + b.Microseconds
        );

    private static bool IsFailure(Errno why) =>
        why
            is Errno.None
                or Errno.InputOutput
                or Errno.NoSpace
                or Errno.TryAgain
                or Errno.NoNetwork
                or Errno.NoDevice
                or Errno.NetworkUnreachable
                or Errno.Communication;
}

/// <summary>One node's load over the last hour and the last day. Thread-safe.</summary>
internal sealed class LoadHistory
{
    public const int Hour = 3600,
        Day = 86_400;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, (long Start, Load Load)[]> _bins = new()
    {
        [Hour] = new (long, Load)[(Hour / StepOf(Hour)) + 1],
        [Day] = new (long, Load)[(Day / StepOf(Day)) + 1],
    };
    private Load _total;

    /// <summary>The load since the node started.</summary>
    public Load Total
    {
        get
        {
            lock (_lock)
                return _total;
        }
    }

    /// <summary>Returns the bin width, in seconds.</summary>
    public static int StepOf(int span) => span == Day ? 300 : 10;

    public void Add(Load load, Instant now)
    {
        lock (_lock)
        {
            _total += load;
            foreach (var (span, bins) in _bins)
            {
                var step = StepOf(span);
                var start = now.Seconds - (now.Seconds % step);
                ref var bin = ref bins[start / step % bins.Length];
                bin = (start, bin.Start == start ? bin.Load + load : load);
            }
        }
    }

    /// <summary>Returns the non-empty bins, keyed by their start time in seconds.</summary>
    public List<Row> Read(int span, Instant now)
    {
        lock (_lock)
            return
            [
                .. _bins
                    .GetValueOrDefault(span, [])
                    .Where(bin => bin.Start + StepOf(span) > now.Seconds - span && bin.Load != default)
                    .Select(bin => new Row([$"{bin.Start}"], bin.Load.Values)),
            ];
    }
}
