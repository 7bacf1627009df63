using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.MountProtocol;

namespace Eos.Operations;

/// <summary>A gateway-signed record of the permissions that a user had for a file when a mount opened it.</summary>
internal sealed record OpenTicket(ulong Inode, uint Uid, Rights Rights, Instant Expires)
{
    /// <summary>The lifetime without a delegation, which only limits the time between a mount's renewals.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    /// <summary>The lifetime of a quota grant. Buffered writes are committed well within this time.</summary>
    public static readonly TimeSpan GrantLifetime = TimeSpan.FromMinutes(3);

    private static readonly Shape<OpenTicket> Codec = new(
        "open-ticket",
        (v, w) =>
        {
            w.UInt(1, v.Inode);
            w.UInt(2, v.Uid);
            w.UInt(3, (ulong)v.Rights);
            w.At(4, v.Expires);
            w.UInt(5, v.Grant.Size);
            w.At(6, v.Grant.Until);
            w.UInt(7, v.Grant.File.Value);
        },
        r => new OpenTicket(r.UInt(1), r.UInt32(2), (Rights)r.UInt(3), r.At(4))
        {
            Grant = (r.UInt(5), new FileId(r.UInt(7)), r.At(6)),
        }
    );

    /// <summary>The quota grant: the file may grow to this size even if other files use up the quota.</summary>
    public (ulong Size, FileId File, Instant Until) Grant { get; init; }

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
