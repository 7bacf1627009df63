using System.Buffers.Text;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>What an endpoint of a node has seen with its own eyes of a caller: its word to the gateway.</summary>
/// <param name="Uid">Of the process at the other end of a Unix socket.</param>
/// <param name="Gid">As <paramref name="Uid"/>.</param>
/// <param name="Name">The subject of a certificate; empty: the user's name is looked up by its number.</param>
/// <param name="Host">Where the caller is.</param>
/// <param name="Expires">From when on it is ignored.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Ticket(Proof Proof, uint Uid, uint Gid, string Name, string Host, Instant Expires)
{
    /// <summary>What VOMS or the issuer of a token says of the caller; null: nothing.</summary>
    internal Endorsement? Endorsement { get; init; }
}

/// <summary>A ticket that was opened and counts, or why it does not.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TicketCheck(Ticket? Ticket, Refusal? Refusal);

/// <summary>Signs tickets for callers whose credential a port of this node has seen, for one request each.</summary>
/// <param name="life">From then on they are ignored.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TicketSigner(Func<byte[]> key, TimeSpan life, IClock clock)
{
    public string Sign(Proof proof, (uint Uid, uint Gid) user, string name, string host) =>
        Sign(new Ticket(proof, user.Uid, user.Gid, name, host, default));

    /// <summary>Gives the ticket its end.</summary>
    internal string Sign(Ticket ticket) => SignedTicket.Sign(ticket with { Expires = clock.Now + life }, key());
}

/// <summary>
/// Tickets as text: base64url of the ticket and HMAC-SHA256 of it. Only nodes of the instance can sign one. Answers to
/// what is none: EINVAL not readable, EPERM a bad signature, EKEYEXPIRED.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SignedTicket
{
    private const int MaxText = 16 * 1024;

    /// <summary>Each request with a ticket needs one.</summary>
    private static readonly System.Runtime.CompilerServices.ConditionalWeakTable<CapabilityKey, byte[]> Secrets = [];

    private static readonly Shape<Endorsement> Endorsed = new(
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

    private static readonly Shape<Ticket> Body = new(
        "ticket",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Proof);
            w.UInt(2, v.Uid);
            w.UInt(3, v.Gid);
            w.Text(4, v.Name);
            w.Text(5, v.Host);
            w.At(6, v.Expires);
            w.Part(7, Endorsed, v.Endorsement);
        },
        r => new Ticket((Proof)r.UInt(1), r.UInt32(2), r.UInt32(3), r.Text(4), r.Text(5), r.At(6))
        {
            Endorsement = r.OptionalPart(7, Endorsed),
        }
    );

    private static readonly Shape<(ReadOnlyMemory<byte> Body, ReadOnlyMemory<byte> Mac)> Whole = new(
        "signed-ticket",
        (v, w) =>
        {
            w.Bytes(1, v.Body.Span);
            w.Bytes(2, v.Mac.Span);
        },
        r => (r.Bytes(1), r.Bytes(2))
    );

    /// <summary>
    /// A secret of its own that follows from the one that signs capabilities, so that every node has it.
    /// </summary>
    public static byte[] KeyOf(CapabilityKey key) =>
        [.. Secrets.GetValue(key, one => Hmac.Sha256(one.Secret.AsSpan(), "eos ticket"u8))];

    public static string Sign(Ticket ticket, ReadOnlySpan<byte> key)
    {
        var body = Body.Encode(ticket);
        return Base64Url.EncodeToString(Whole.Encode((body, Hmac.Sha256(key, body))));
    }

    public static TicketCheck Open(string text, ReadOnlySpan<byte> key, Instant now)
    {
        if (text.Length > MaxText || !Ascii.IsValid(text) || !Base64Url.IsValid(text))
            return No(Errno.Invalid, "the ticket can't be decoded");
        try
        {
            var (body, mac) = Whole.Decode(Base64Url.DecodeFromChars(text));
            if (!CryptographicOperations.FixedTimeEquals(Hmac.Sha256(key, body.Span), mac.Span))
                return No(Errno.NotPermitted, "the ticket has a bad signature");
            var ticket = Body.Decode(body);
            return ticket.Expires <= now
                ? No(Errno.KeyExpired, "the ticket has expired")
                : new TicketCheck(ticket, null);
        }
        catch (InvalidDataException)
        {
            return No(Errno.Invalid, "the ticket can't be decoded");
        }
    }

    /// <summary>The same while keys are changed: tickets of both count.</summary>
    internal static TicketCheck Open(string text, CapabilityKeys keys, Instant now)
    {
        var check = Open(text, KeyOf(keys.Current), now);
        return check.Refusal?.Why == Errno.NotPermitted && keys.Previous is { } other
            ? Open(text, KeyOf(other), now)
            : check;
    }

    private static TicketCheck No(Errno why, string text) => new(null, new Refusal(why, text));
}
