using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Api.MountProtocol;

namespace Eos.Operations;

/// <summary>A gateway-signed record of the permissions that a user had for a file when a mount opened it.</summary>
[Wire("open-ticket")]
internal sealed partial record OpenTicket(
    [Field(1)] ulong Inode,
    [Field(2)] uint Uid,
    [Field(3)] Rights Rights,
    [Field(4)] Instant Expires
)
{
    /// <summary>The lifetime without a delegation, which only limits the time between a mount's renewals.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>The lifetime of a quota grant. Buffered writes are committed well within this time.</summary>
    public static readonly TimeSpan GrantLifetime = TimeSpan.FromMinutes(3);

    /// <summary>The quota grant: the file may grow to this size even if other files use up the quota.</summary>
    [Field(5, 7, 6)]
    public QuotaGrant Grant { get; init; }

    /// <summary>
    /// In the ticket of a create, the new file. Its first upload needs no lookup, because the directory checks that the
    /// file is still unfilled.
    /// </summary>
    [Field(170)]
    public Api.FileRecord? Created { get; init; }

    public ulong GrantedFor(FileId file, Instant now) => file == Grant.File && now < Grant.Until ? Grant.Size : 0;

    /// <returns>The ticket, or null if it is forged, has expired, or belongs to another user.</returns>
    public static OpenTicket? Verify(string? text, uint uid, CapabilityKeys? keys, Instant now) =>
        text?.Split('.') is [var body, var mac]
        && (IsSigned(body, mac, keys?.Current) || IsSigned(body, mac, keys?.Previous))
        && Codec.Decode(Base64Url.DecodeFromChars(body)) is var ticket
        && ticket.Uid == uid
        && now < ticket.Expires
            ? ticket
            : null;

    public string Sign(CapabilityKey key)
    {
        var body = Base64Url.EncodeToString(Codec.Encode(this));
        return $"{body}.{MacOf(body, key)}";
    }

    private static bool IsSigned(string body, string mac, CapabilityKey? key) =>
        key is not null
        && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(mac),
            Encoding.UTF8.GetBytes(MacOf(body, key))
        );

    private static string MacOf(string body, CapabilityKey key) =>
        Base64Url.EncodeToString(Hmac.Sha256(key.Secret.AsSpan(), Encoding.UTF8.GetBytes($"eos open file {body}")));
}

internal readonly record struct QuotaGrant(ulong Size, FileId File, Instant Until);
