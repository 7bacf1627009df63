using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Chooses the placement counter for a gateway's small uploads. Under high load, it stays constant for a period, so
/// that uploads go to the same disks and share syncs. Thread-safe.
/// </summary>
internal sealed class SmallUploadTurns
{
    /// <summary>The number of uploads per period that counts as high load. Fewer would rarely share a sync.</summary>
    private const int HighLoadCount = 100;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private Instant _periodStart;
    private int _count;
    private ulong? _pinnedTurn;

    /// <param name="turn">The request's own placement counter.</param>
    public ulong Take(ulong turn, Instant now)
    {
        lock (_lock)
        {
            if (now < _periodStart || now - _periodStart >= Period)
            {
                _pinnedTurn =
                    _count >= HighLoadCount && now - _periodStart < 2 * Period ? (_pinnedTurn + 1 ?? turn) : null;
                _periodStart = now;
                _count = 0;
            }
            _count++;
            return _pinnedTurn ?? turn;
        }
    }
}
