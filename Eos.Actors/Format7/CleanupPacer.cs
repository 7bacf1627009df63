using Eos.Api;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>
/// Decides when the next pass over a tree's preserved files begins. The pause grows with the time spent on pages that
/// had nothing to remove, so a large store is rarely scanned, but removals are never throttled.
/// </summary>
internal sealed class CleanupPacer
{
    private const int PauseFactor = 10;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(5),
        MaxPause = TimeSpan.FromHours(1),
        MaxIdleTime = TimeSpan.FromDays(1);

    /// <summary>The store's totals at the start of the last pass, or null if the next pass must run.</summary>
    private TreeCounts? _totals;
    private TimeSpan _scanTime;
    private Instant _lastPageAt;

    public bool IsPaused(Instant now) =>
        now >= _lastPageAt
        && (now - _lastPageAt).Ticks < Math.Clamp(_scanTime.Ticks * PauseFactor, MinPause.Ticks, MaxPause.Ticks);

    /// <summary>Begins a pass unless the store is unchanged. An idle store is still checked now and then.</summary>
    public bool TryBeginPass(Instant now, TreeCounts totals)
    {
        if (totals == _totals && now - _lastPageAt < MaxIdleTime)
            return false;

        (_totals, _scanTime) = (totals, TimeSpan.Zero);
        return true;
    }

    public void RecordPage(Instant began, Instant ended, bool hasRemoved)
    {
        _lastPageAt = ended;
        if (hasRemoved)
            RequirePass(); // New files could restore the totals.
        else
            _scanTime += ended - began;
    }

    /// <summary>Makes the next pass run even if the totals are unchanged.</summary>
    public void RequirePass() => _totals = null;
}
