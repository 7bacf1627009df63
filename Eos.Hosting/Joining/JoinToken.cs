using System.Buffers.Text;
using System.Security.Cryptography;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// What a new node is given: where to ask, and a secret. The secret does not travel: request and answer are encrypted
/// with a key made from it, so each side knows that the other has it.
/// </summary>
/// <param name="Place">`host:port` of the HTTP port of a node.</param>
internal sealed record JoinToken(string Place, string Secret)
{
    private const string Mark = "eosjoin:";
    private const int SecretSize = 18;

    /// <summary>Takes the sealed request to the node and returns its grant. Null: its HTTP port does.</summary>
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

    /// <exception cref="EosException">EINVAL.</exception>
    public static JoinToken Parse(string text)
    {
        var bare = text.Trim();
        var colon = bare.LastIndexOf(':');
        if (
            bare.StartsWith(Mark, StringComparison.Ordinal)
            && colon > Mark.Length
            && Base64Url.IsValid(bare.AsSpan(colon + 1), out var size)
            && size == SecretSize
            && Uri.TryCreate($"http://{bare[Mark.Length..colon]}", UriKind.Absolute, out var place)
            && place is { PathAndQuery: "/", UserInfo: "", Fragment: "" }
        )
            return new JoinToken(bare[Mark.Length..colon], bare[(colon + 1)..]);
        throw new EosException(Errno.Invalid, "this is no join token, or not all of one: 'eos node token' prints one");
    }

    public override string ToString() => $"{Mark}{Place}:{Secret}";
}
