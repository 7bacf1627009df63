using System.Buffers.Text;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>A caller's identity as an endpoint has authenticated it, for passing to the gateway.</summary>
/// <param name="Uid">The caller's uid. For a Unix socket, that of the peer process.</param>
/// <param name="Gid">The caller's gid.</param>
/// <param name="Name">The certificate subject. If empty, the user name is looked up by uid.</param>
/// <param name="Host">The caller's host.</param>
/// <param name="Expires">The time from which the ticket is invalid.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("ticket")]
public sealed partial record Ticket(
    [Field(1)] Proof Proof,
    [Field(2)] uint Uid,
    [Field(3)] uint Gid,
    [Field(4)] string Name,
    [Field(5)] string Host,
    [Field(6)] Instant Expires
)
{
    /// <summary>The attributes asserted by VOMS or a token issuer, or null if there are none.</summary>
    [Field(7)]
    internal Endorsement? Endorsement { get; init; }
}

/// <summary>The result of verifying a ticket: the valid ticket, or an error.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TicketCheck(Ticket? Ticket, Refusal? Refusal);

/// <summary>Signs one ticket per request for callers that an endpoint of this node has authenticated.</summary>
/// <param name="life">The lifetime of a ticket.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TicketSigner(Func<byte[]> key, TimeSpan life, IClock clock)
{
    public string Sign(Proof proof, (uint Uid, uint Gid) user, string name, string host) =>
        Sign(new Ticket(proof, user.Uid, user.Gid, name, host, default));

    /// <summary>Sets the ticket's expiry time and signs it.</summary>
    internal string Sign(Ticket ticket) => SignedTicket.Sign(ticket with { Expires = clock.Now + life }, key());
}

/// <summary>
/// Encodes a ticket and its HMAC-SHA256 as base64url. Only the instance's nodes can sign tickets. Verification fails
/// with EINVAL if a ticket is malformed, EPERM if its signature is wrong, or EKEYEXPIRED.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class SignedTicket
{
    private const int MaxText = 16 * 1024;

    internal static readonly Refusal ExpiredError = new(Errno.KeyExpired, "the ticket has expired")
    {
        Reason = ErrorReason.TicketOutdated,
    };

    /// <summary>Caches the derived keys, because every request with a ticket needs one.</summary>
    private static readonly System.Runtime.CompilerServices.ConditionalWeakTable<CapabilityKey, byte[]> Secrets = [];

    [Wire("signed-ticket")]
    private sealed partial record Envelope([Field(1)] ReadOnlyMemory<byte> Body, [Field(2)] ReadOnlyMemory<byte> Mac);

    /// <summary>Derives the ticket key from the capability key, which every node already has.</summary>
    public static byte[] KeyOf(CapabilityKey key) =>
        [.. Secrets.GetValue(key, one => Hmac.Sha256(one.Secret.AsSpan(), "eos ticket"u8))];

    public static string Sign(Ticket ticket, ReadOnlySpan<byte> key)
    {
        var body = Ticket.Codec.Encode(ticket);
        return Base64Url.EncodeToString(Envelope.Codec.Encode(new(body, Hmac.Sha256(key, body))));
    }

    public static TicketCheck Open(string text, ReadOnlySpan<byte> key, Instant now)
    {
        if (text.Length > MaxText || !Ascii.IsValid(text) || !Base64Url.IsValid(text))
            return Reject(Errno.Invalid, "the ticket can't be decoded");
        try
        {
            var (body, mac) = Envelope.Codec.Decode(Base64Url.DecodeFromChars(text));
            if (!CryptographicOperations.FixedTimeEquals(Hmac.Sha256(key, body.Span), mac.Span))
                return Reject(Errno.NotPermitted, "the ticket has a bad signature");
            var ticket = Ticket.Codec.Decode(body);
            return ticket.Expires <= now ? new TicketCheck(null, ExpiredError) : new TicketCheck(ticket, null);
        }
        catch (InvalidDataException)
        {
            return Reject(Errno.Invalid, "the ticket can't be decoded");
        }
    }

    /// <summary>Verifies a ticket, accepting both keys during a key rotation.</summary>
    internal static TicketCheck Open(string text, CapabilityKeys keys, Instant now)
    {
        var check = Open(text, KeyOf(keys.Current), now);
        return check.Refusal?.Why == Errno.NotPermitted && keys.Previous is { } other
            ? Open(text, KeyOf(other), now)
            : check;
    }

    private static TicketCheck Reject(Errno why, string text) => new(null, new Refusal(why, text));
}
