using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// An immutable token bucket rate limiter with one token per byte. Bytes are charged even if there are no tokens, and
/// the caller then waits until the debt is repaid.
/// </summary>
/// <param name="Rate">Tokens per second, above 0.</param>
/// <param name="Burst">The max number of tokens.</param>
/// <param name="Tokens">The balance, negative when in debt.</param>
/// <param name="At">The time of that balance.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TokenBucket(double Rate, double Burst, double Tokens, TimeSpan At)
{
    public static TokenBucket Full(double rate, TimeSpan burst, TimeSpan now) =>
        new(rate, rate * burst.TotalSeconds, rate * burst.TotalSeconds, now);

    /// <summary>Charges transferred bytes. Returns the new bucket and the time to wait before sending more.</summary>
    public (TokenBucket Next, TimeSpan Wait) Take(long bytes, TimeSpan now)
    {
        var since = Math.Max(0, (now - At).TotalSeconds);
        var tokens = Math.Min(Burst, Tokens + since * Rate) - bytes;
        return (
            this with
            {
                Tokens = tokens,
                At = now,
            },
            tokens < 0 ? TimeSpan.FromSeconds(-tokens / Rate) : TimeSpan.Zero
        );
    }
}
