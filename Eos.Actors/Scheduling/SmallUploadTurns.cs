using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Whose turn it is to take a gateway's small uploads. Among many disks they would seldom meet and share a sync. So
/// while they come thick, a turn lasts for a period. Thread-safe.
/// </summary>
internal sealed class SmallUploadTurns
{
    /// <summary>With fewer uploads in a period, hardly any waits for the sync of another.</summary>
    private const int Many = 100;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private Instant _begun;
    private int _count;
    private ulong? _kept;

    /// <param name="turn">That of the request.</param>
    public ulong Take(ulong turn, Instant now)
    {
        lock (_lock)
        {
            if (now < _begun || now - _begun >= Period)
            {
                _kept = _count >= Many && now - _begun < 2 * Period ? (_kept + 1 ?? turn) : null;
                _begun = now;
                _count = 0;
            }
            _count++;
            return _kept ?? turn;
        }
    }
}
