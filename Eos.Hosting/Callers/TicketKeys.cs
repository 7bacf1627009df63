using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Callers;

/// <summary>By what a port signs and checks the tickets of its connections.</summary>
/// <param name="Replaced">Ends when another key signs than now.</param>
internal sealed record TicketKeys(Func<byte[]> Signing, Func<string, Instant, TicketCheck> Open, Func<Task> Replaced)
{
    /// <summary>Keys that `eos key rotate` changes.</summary>
    public static TicketKeys Of(SigningKeys signing) =>
        new(
            () => SignedTicket.KeyOf(signing.Keys.Current),
            (text, now) => SignedTicket.Open(text, signing.Keys, now),
            () => signing.Replaced
        );

    /// <summary>One key, of whose changes nobody tells.</summary>
    public static TicketKeys Of(Func<byte[]> key)
    {
        var never = new TaskCompletionSource().Task;
        return new(key, (text, now) => SignedTicket.Open(text, key(), now), () => never);
    }
}
