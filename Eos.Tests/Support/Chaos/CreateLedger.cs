using System.Collections.Concurrent;
using System.Diagnostics;

namespace Eos.Tests.Support.Chaos;

/// <summary>Records the outcome and time of each file create and removal in one directory.</summary>
internal sealed class CreateLedger(string path)
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, CreateOutcome> _files = new(StringComparer.Ordinal);
    private long _last = Stopwatch.GetTimestamp();
    private long _acknowledged;
    private TimeSpan _longest;
    private TaskCompletionSource<long>? _next;

    /// <summary>The outcome for a file; <c>Unknown</c> if no response was received.</summary>
    public enum CreateOutcome
    {
        Unknown,
        Stored,
        Refused,
        Removed,
    }

    public string Path => path;

    public IReadOnlyDictionary<string, CreateOutcome> Files => _files;

    /// <summary>The number of acknowledged creates.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    public void Begin(string name) => _files[name] = CreateOutcome.Unknown;

    public void End(string name, CreateOutcome fate)
    {
        _files[name] = fate;
        if (fate != CreateOutcome.Stored)
            return;
        lock (_gate)
        {
            var now = Stopwatch.GetTimestamp();
            var gap = Stopwatch.GetElapsedTime(_last, now);
            if (gap > _longest)
                _longest = gap;
            _last = now;
            _acknowledged++;
            _next?.TrySetResult(now);
        }
    }

    /// <summary>Returns the <see cref="Stopwatch"/> timestamp at which the next create is acknowledged.</summary>
    public Task<long> NextCreateAsync()
    {
        lock (_gate)
            return (_next = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Returns the longest time without an acknowledged create since the previous call.</summary>
    public TimeSpan TakeLongestGap()
    {
        lock (_gate)
        {
            var longest = _longest;
            _longest = TimeSpan.Zero;
            return longest;
        }
    }

    /// <summary>Describes the missing and unexpected entries of a listing, or returns null if there are none.</summary>
    public string? Fault(IReadOnlySet<string> listed)
    {
        var lost = _files
            .Where(f => f.Value == CreateOutcome.Stored && !listed.Contains(f.Key))
            .Select(f => f.Key)
            .ToList();
        var risen = _files
            .Where(f => f.Value is CreateOutcome.Refused or CreateOutcome.Removed && listed.Contains(f.Key))
            .Select(f => f.Key)
            .ToList();
        var strange = listed.Where(name => !_files.ContainsKey(name)).ToList();
        return lost.Count + risen.Count + strange.Count == 0
            ? null
            : $"{path}: {lost.Count} acknowledged files are lost ({string.Join(' ', lost.Take(5))}), {risen.Count} "
                + $"that were refused or removed are there ({string.Join(' ', risen.Take(5))}), "
                + $"{strange.Count} were never made ({string.Join(' ', strange.Take(5))})";
    }
}
