using System.Buffers.Text;
using System.Collections.Immutable;
using System.ComponentModel;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The contents of an access token, with the same fields as in EOS.</summary>
/// <param name="Permission">The granted permissions, as the flags of an ACL rule.</param>
/// <param name="Owner">The user to act as, or empty for the bearer. Likewise <paramref name="Group"/>.</param>
/// <param name="Generation">The instance's generation at issue. Raising it revokes all older tokens.</param>
/// <param name="Paths">The files and directories that are covered. Directories end with a slash.</param>
/// <param name="Tree">Whether everything below the paths is covered too.</param>
/// <param name="Origins">The allowed origins as <c>host#name#protocol</c> regexes, or empty for any.</param>
/// <param name="Voucher">The token's id. <paramref name="Requester"/> names who requested the token.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EosToken(
    string Permission,
    Instant Expires,
    string Owner,
    string Group,
    ulong Generation,
    ImmutableArray<string> Paths,
    bool Tree,
    ImmutableArray<string> Origins,
    string Voucher,
    string Requester
)
{
    /// <summary>The paths with symbolic links resolved at the time of issue. Empty in older tokens.</summary>
    internal ImmutableArray<string> RealPaths { get; init; } = [];

    /// <summary>The owner of the directory, if root issued the token for a user's directory.</summary>
    internal Owner? DirectoryOwner { get; init; }

    /// <summary>The ids of this token and of the credentials it was derived from. Empty in older tokens.</summary>
    internal string Lineage { get; init; } = "";
}

/// <summary>The result of verifying a token: the valid token, or the reason for rejecting it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TokenCheck(EosToken? Token, Refusal? Refusal);

/// <summary>
/// Signs and verifies tokens: <c>zteos64:</c> plus the deflated protobuf and its HMAC-SHA256 in base64url. Errors are
/// EINVAL (malformed), EPERM (bad signature), EACCES (wrong generation or tokens disabled) and EKEYEXPIRED.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class SignedToken
{
    public const string Prefix = "zteos64:";
    private const int MaxTextLength = 16 * 1024;
    private const int MaxBytes = 64 * 1024;
    private static readonly TimeSpan RegexTimeout = TimeSpan.FromMilliseconds(50);

    private static readonly Shape<EosToken> BodyCodec = new(
        "token",
        (v, w) =>
        {
            w.Text(1, v.Permission);
            w.At(2, v.Expires);
            w.Text(3, v.Owner);
            w.Text(4, v.Group);
            w.UInt(5, v.Generation);
            w.Text(6, string.Join("://:", v.Paths));
            w.Flag(7, v.Tree);
            w.Text(8, string.Join('\n', v.Origins));
            w.Text(9, v.Voucher);
            w.Text(10, v.Requester);
            w.Text(11, string.Join('\0', v.RealPaths));
            w.UInt(12, v.DirectoryOwner?.Uid ?? 0);
            w.UInt(13, v.DirectoryOwner?.Gid ?? 0);
            w.Text(14, v.Lineage);
        },
        r => new EosToken(
            r.Text(1),
            r.At(2),
            r.Text(3),
            r.Text(4),
            r.UInt(5),
            [.. r.Text(6).Split("://:", StringSplitOptions.RemoveEmptyEntries)],
            r.Flag(7),
            [.. r.Text(8).Split('\n', StringSplitOptions.RemoveEmptyEntries)],
            r.Text(9),
            r.Text(10)
        )
        {
            RealPaths = ImmutableArray.Create(r.Text(11).Split('\0', StringSplitOptions.RemoveEmptyEntries)),
            DirectoryOwner = r.UInt32(12) == 0 ? null : new Owner(r.UInt32(12), r.UInt32(13)),
            Lineage = r.Text(14),
        }
    );

    [Wire("signed-token")]
    private sealed partial record Envelope([Field(1)] ReadOnlyMemory<byte> Body, [Field(2)] ReadOnlyMemory<byte> Mac);

    public static bool IsToken(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    public static string Sign(EosToken token, ReadOnlySpan<byte> key)
    {
        var body = BodyCodec.Encode(token);
        var whole = Envelope.Codec.Encode(new(body, Hmac.Sha256(key, body)));
        using var packed = new MemoryStream();
        using (var zip = new ZLibStream(packed, CompressionLevel.SmallestSize, leaveOpen: true))
            zip.Write(whole);
        return Prefix + Base64Url.EncodeToString(packed.GetBuffer().AsSpan(0, (int)packed.Length));
    }

    /// <summary>Decodes a token and verifies its signature, generation and expiry.</summary>
    /// <param name="generation">The token generation of the instance, or 0 if tokens are disabled.</param>
    public static TokenCheck Open(string text, ReadOnlySpan<byte> key, ulong generation, Instant now)
    {
        if (Read(text) is not { } read)
            return Reject(Errno.Invalid, "the token can't be decoded");
        if (!CryptographicOperations.FixedTimeEquals(Hmac.Sha256(key, read.Body.Span), read.Mac.Span))
            return Reject(Errno.NotPermitted, "the token has a bad signature");
        var token = read.Token;
        if (generation == 0)
            return Reject(Errno.AccessDenied, "tokens are disabled: space.token.generation is 0");
        if (token.Generation != generation)
            return Reject(
                Errno.AccessDenied,
                $"the token has generation {token.Generation}, but this instance accepts only generation {generation}"
            );
        return token.Expires <= now ? Reject(Errno.KeyExpired, "the token has expired") : new TokenCheck(token, null);
    }

    /// <summary>Decodes a token without verifying it. Returns null if the text is malformed.</summary>
    public static EosToken? Peek(string text) => Read(text)?.Token;

    /// <summary>Checks whether the token's origins allow the specified host, name and protocol.</summary>
    public static bool ComesFrom(EosToken token, string host, string name, string protocol) =>
        token.Origins.IsEmpty
        || token.Origins.Any(origin =>
            origin.Split('#') is [var hosts, var names, var protocols]
            && IsMatch(hosts, host)
            && IsMatch(names, name)
            && IsMatch(protocols, protocol)
        );

    /// <summary>Checks whether the text is a valid origin: three regular expressions separated by '#'.</summary>
    public static bool IsOrigin(string text) =>
        text.Split('#') is { Length: 3 } parts && parts.All(p => TryMatch(p, "") is not null);

    private static (ReadOnlyMemory<byte> Body, ReadOnlyMemory<byte> Mac, EosToken Token)? Read(string text)
    {
        if (
            !IsToken(text)
            || text.Length > MaxTextLength
            || !Ascii.IsValid(text)
            || !Base64Url.IsValid(text.AsSpan(Prefix.Length))
        )
            return null;
        try
        {
            using var zip = new ZLibStream(
                new MemoryStream(Base64Url.DecodeFromChars(text.AsSpan(Prefix.Length))),
                CompressionMode.Decompress
            );
            var bytes = new byte[MaxBytes + 1];
            var length = zip.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            if (length > MaxBytes)
                return null;
            var (body, mac) = Envelope.Codec.Decode(bytes.AsMemory(0, length));
            return (body, mac, BodyCodec.Decode(body));
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static bool IsMatch(string expression, string text) => TryMatch(expression, text) == true;

    /// <summary>Matches the whole text. Returns null if the expression is invalid or the match times out.</summary>
    private static bool? TryMatch(string expression, string text)
    {
        try
        {
            return Regex.IsMatch(text, $"^(?:{expression})$", RegexOptions.CultureInvariant, RegexTimeout);
        }
        catch (Exception problem) when (problem is ArgumentException or RegexMatchTimeoutException)
        {
            return null;
        }
    }

    private static TokenCheck Reject(Errno why, string text) => new(null, new Refusal(why, text));
}
