using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>Remembers credentials while they are valid, so that each can be used only once.</summary>
internal sealed class ReplayCache(TimeSpan lifetime)
{
    private readonly Lock _lock = new();
    private readonly HashSet<string> _seen = [];
    private readonly Queue<(string Credentials, Instant Until)> _order = [];

    /// <summary>Records a credential by its unique nonce. Returns false if it has been used before.</summary>
    public bool Add(ReadOnlySpan<byte> nonce, Instant now)
    {
        var credentials = Convert.ToBase64String(nonce);
        lock (_lock)
        {
            while (_order.TryPeek(out var oldest) && oldest.Until <= now)
                _seen.Remove(_order.Dequeue().Credentials);
            if (!_seen.Add(credentials))
                return false;
            _order.Enqueue((credentials, now + lifetime));
            return true;
        }
    }
}
