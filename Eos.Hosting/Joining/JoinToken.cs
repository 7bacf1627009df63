using System.Buffers.Text;
using System.Security.Cryptography;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// The address and secret that a new node needs to join. The secret is never sent: request and response are encrypted
/// with a key derived from it, which authenticates both sides.
/// </summary>
/// <param name="Place">The <c>host:port</c> of an existing node's HTTP port.</param>
internal sealed record JoinToken(string Place, string Secret)
{
    private const string Prefix = "eosjoin:";
    private const int SecretSize = 18;

    /// <summary>A transport that sends the encrypted request and returns the grant, or null to use HTTP.</summary>
    public Func<byte[], CancellationToken, Task<byte[]>>? Relay { get; init; }

    public JoinKey Key =>
        new(
            HKDF.DeriveKey(
                HashAlgorithmName.SHA256,
                Base64Url.DecodeFromChars(Secret),
                32,
                info: "eos join"u8.ToArray()
            )
        );

    public static JoinToken Create(string place) =>
        new(place, Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretSize)));

    /// <exception cref="EosException">EINVAL: the token is malformed.</exception>
    public static JoinToken Parse(string text)
    {
        var bare = text.Trim();
        var colon = bare.LastIndexOf(':');
        if (
            bare.StartsWith(Prefix, StringComparison.Ordinal)
            && colon > Prefix.Length
            && Base64Url.IsValid(bare.AsSpan(colon + 1), out var size)
            && size == SecretSize
            && Uri.TryCreate($"http://{bare[Prefix.Length..colon]}", UriKind.Absolute, out var place)
            && place is { PathAndQuery: "/", UserInfo: "", Fragment: "" }
        )
            return new JoinToken(bare[Prefix.Length..colon], bare[(colon + 1)..]);
        throw new EosException(Errno.Invalid, "the join token is invalid or incomplete: get one with 'eos node token'");
    }

    public override string ToString() => $"{Prefix}{Place}:{Secret}";
}
