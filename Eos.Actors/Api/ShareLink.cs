using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The code in a share's link: a prefix, the share's id, and a MAC. Nothing secret is stored.</summary>
internal static class ShareLink
{
    public const int IdLength = 10;

    private const string Prefix = "eos-s";
    private const int MacBytes = 18;
    private const ulong BytesPerFile = 4_000;

    /// <summary>Returns what files count toward the limit of an upload link. Empty files must fill it too.</summary>
    public static ulong UsageOf(ulong files, ulong bytes) => bytes + (files * BytesPerFile);

    public static bool IsLink(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    public static string IdOf(string code) =>
        IsLink(code) && code.Length > Prefix.Length + IdLength ? code.Substring(Prefix.Length, IdLength) : "";

    /// <param name="generations">The values whose change ends the link.</param>
    public static string Sign(string id, string generations, ReadOnlySpan<byte> key)
    {
        var mac = Hmac.Sha256(key, Encoding.UTF8.GetBytes($"eos share link {id} {generations}"));
        return Prefix + id + Base64Url.EncodeToString(mac.AsSpan(0, MacBytes));
    }

    public static bool IsSigned(string code, string generations, ReadOnlySpan<byte> key) =>
        CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(code),
            Encoding.UTF8.GetBytes(Sign(IdOf(code), generations, key))
        );
}
