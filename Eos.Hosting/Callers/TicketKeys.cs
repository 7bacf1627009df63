using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Callers;

/// <summary>The keys with which an endpoint signs and verifies connection tickets.</summary>
/// <param name="Replaced">Returns a task that completes when the signing key changes.</param>
internal sealed record TicketKeys(Func<byte[]> Signing, Func<string, Instant, TicketCheck> Open, Func<Task> Replaced)
{
    /// <summary>Returns keys that follow <c>eos key rotate</c>.</summary>
    public static TicketKeys Of(SigningKeys signing) =>
        new(
            () => SignedTicket.KeyOf(signing.Keys.Current),
            (text, now) => SignedTicket.Open(text, signing.Keys, now),
            () => signing.Replaced
        );

    /// <summary>Returns a single key without change notifications.</summary>
    public static TicketKeys Of(Func<byte[]> key)
    {
        var never = new TaskCompletionSource().Task;
        return new(key, (text, now) => SignedTicket.Open(text, key(), now), () => never);
    }
}
