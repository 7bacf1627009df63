using System.Buffers.Text;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>A caller's identity as an endpoint has authenticated it, for passing to the gateway.</summary>
/// <param name="Uid">The caller's uid. For a Unix socket, that of the peer process.</param>
/// <param name="Gid">The caller's gid.</param>
/// <param name="Name">The certificate subject. If empty, the user name is looked up by uid.</param>
/// <param name="Host">The caller's host.</param>
/// <param name="Expires">The time from which the ticket is invalid.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Ticket(Proof Proof, uint Uid, uint Gid, string Name, string Host, Instant Expires)
{
    /// <summary>The attributes asserted by VOMS or a token issuer, or null if there are none.</summary>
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
public static class SignedTicket
{
    /// <summary>Clients recognize this text, and retry with a new ticket.</summary>
    internal const string Expired = "the ticket has expired";

    private const int MaxText = 16 * 1024;

    /// <summary>Caches the derived keys, because every request with a ticket needs one.</summary>
    private static readonly System.Runtime.CompilerServices.ConditionalWeakTable<CapabilityKey, byte[]> Secrets = [];

    private static readonly Shape<Endorsement> EndorsementCodec = new(
        "endorsement",
        (v, w) =>
        {
            w.Text(1, v.Groups);
            w.Text(2, v.Issuer);
            w.Text(3, v.Directory);
            w.Text(4, v.Scope);
        },
        r => new Endorsement(r.Text(1))
        {
            Issuer = r.Text(2),
            Directory = r.Text(3),
            Scope = r.Text(4),
        }
    );

    private static readonly Shape<Ticket> BodyCodec = new(
        "ticket",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Proof);
            w.UInt(2, v.Uid);
            w.UInt(3, v.Gid);
            w.Text(4, v.Name);
            w.Text(5, v.Host);
            w.At(6, v.Expires);
            w.Part(7, EndorsementCodec, v.Endorsement);
        },
        r => new Ticket((Proof)r.UInt(1), r.UInt32(2), r.UInt32(3), r.Text(4), r.Text(5), r.At(6))
        {
            Endorsement = r.OptionalPart(7, EndorsementCodec),
        }
    );

    private static readonly Shape<(ReadOnlyMemory<byte> Body, ReadOnlyMemory<byte> Mac)> EnvelopeCodec = new(
        "signed-ticket",
        (v, w) =>
        {
            w.Bytes(1, v.Body.Span);
            w.Bytes(2, v.Mac.Span);
        },
        r => (r.Bytes(1), r.Bytes(2))
    );

    /// <summary>Derives the ticket key from the capability key, which every node already has.</summary>
    public static byte[] KeyOf(CapabilityKey key) =>
        [.. Secrets.GetValue(key, one => Hmac.Sha256(one.Secret.AsSpan(), "eos ticket"u8))];

    public static string Sign(Ticket ticket, ReadOnlySpan<byte> key)
    {
        var body = BodyCodec.Encode(ticket);
        return Base64Url.EncodeToString(EnvelopeCodec.Encode((body, Hmac.Sha256(key, body))));
    }

    public static TicketCheck Open(string text, ReadOnlySpan<byte> key, Instant now)
    {
        if (text.Length > MaxText || !Ascii.IsValid(text) || !Base64Url.IsValid(text))
            return Reject(Errno.Invalid, "the ticket can't be decoded");
        try
        {
            var (body, mac) = EnvelopeCodec.Decode(Base64Url.DecodeFromChars(text));
            if (!CryptographicOperations.FixedTimeEquals(Hmac.Sha256(key, body.Span), mac.Span))
                return Reject(Errno.NotPermitted, "the ticket has a bad signature");
            var ticket = BodyCodec.Decode(body);
            return ticket.Expires <= now ? Reject(Errno.KeyExpired, Expired) : new TicketCheck(ticket, null);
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
