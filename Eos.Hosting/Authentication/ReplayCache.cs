using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>Remembers credentials for as long as they would count, so that each counts once.</summary>
internal sealed class ReplayCache(TimeSpan life)
{
    private readonly Lock _changing = new();
    private readonly HashSet<string> _seen = [];
    private readonly Queue<(string Credentials, Instant Until)> _order = [];

    /// <summary>False: it has come before.</summary>
    /// <param name="nonce">What is another in each credential.</param>
    public bool Add(ReadOnlySpan<byte> nonce, Instant now)
    {
        var credentials = Convert.ToBase64String(nonce);
        lock (_changing)
        {
            while (_order.TryPeek(out var oldest) && oldest.Until <= now)
                _seen.Remove(_order.Dequeue().Credentials);
            if (!_seen.Add(credentials))
                return false;
            _order.Enqueue((credentials, now + life));
            return true;
        }
    }
}
