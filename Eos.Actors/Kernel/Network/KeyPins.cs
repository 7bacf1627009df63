using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Kernel;

/// <summary>
/// The fingerprints of the public keys that a client accepts from a server. The client names its newest key in the
/// unencrypted SNI, so that a server with two keys presents the one that both have.
/// </summary>
/// <param name="Text">Space-separated fingerprints, newest first; may be empty.</param>
internal readonly record struct KeyPins(string Text)
{
    private const int HintLength = 8;
    private const string HintPrefix = "k-";

    public bool IsEmpty => string.IsNullOrEmpty(Text);

    public IEnumerable<string> Fingerprints => IsEmpty ? [] : Text.Split(' ');

    public static string FingerprintOf(X509Certificate2 certificate) =>
        Convert.ToHexStringLower(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo()));

    public bool Accepts(X509Certificate? shown) =>
        shown is X509Certificate2 certificate && Fingerprints.Contains(FingerprintOf(certificate));

    /// <summary>Prefixes an SNI host name with a hint that identifies the newest key.</summary>
    public string WithHint(string name) => IsEmpty ? name : $"{HintPrefix}{Text[..HintLength]}.{name}".TrimEnd('.');

    /// <summary>Splits an SNI name into the key's fingerprint prefix (empty if absent) and the host name.</summary>
    public static (string Hint, string Name) SplitHint(string name)
    {
        var end = HintPrefix.Length + HintLength;
        var hasHint =
            name.StartsWith(HintPrefix, StringComparison.Ordinal)
            && (name.Length == end || (name.Length > end && name[end] == '.'))
            && name[HintPrefix.Length..end].All(char.IsAsciiHexDigitLower);
        return hasHint ? (name[HintPrefix.Length..end], name[end..].TrimStart('.')) : ("", name);
    }
}
