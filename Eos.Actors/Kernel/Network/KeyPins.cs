using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Kernel;

/// <summary>
/// The public keys that a caller accepts from a server, by their fingerprints. The caller names its newest key in the
/// clear (SNI), so that a server with two keys shows the one that both have.
/// </summary>
/// <param name="Text">Fingerprints with blanks between them, the newest first. Empty: none.</param>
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

    /// <summary>A name for SNI that begins with the hint.</summary>
    public string WithHint(string name) => IsEmpty ? name : $"{HintPrefix}{Text[..HintLength]}.{name}".TrimEnd('.');

    /// <summary>How the wanted key's fingerprint begins, and the name without it. Empty: there is no hint.</summary>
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
