using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>A secret from the key file, and the key pair that every holder derives from it.</summary>
internal sealed class ClusterKey
{
    public ClusterKey(string secret)
    {
        // Clearing the top bit keeps the private key below the order of the curve.
        var number = HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "eos remoting"u8);
        number[0] &= 0x7F;
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = number });

        var request = new CertificateRequest("CN=eos", key, HashAlgorithmName.SHA256);
        var certificate = request.CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            new DateTimeOffset(9999, 1, 1, 0, 0, 0, TimeSpan.Zero)
        );
        Secret = secret;
        Fingerprint = KeyPins.FingerprintOf(certificate);
        Certificate = SslStreamCertificateContext.Create(certificate, null, offline: true);
    }

    public string Secret { get; }

    /// <summary>The fingerprint of the public key, which is not secret.</summary>
    public string Fingerprint { get; }

    public SslStreamCertificateContext Certificate { get; }

    public static string NewSecret() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
}

/// <summary>The cluster keys that a node or client accepts.</summary>
/// <param name="Next">The new key between <c>eos key rotate</c> and <c>eos key retire</c>, otherwise null.</param>
internal sealed record ClusterKeys(ClusterKey Current, ClusterKey? Next)
{
    public KeyPins Pins => new(Next is null ? Current.Fingerprint : $"{Next.Fingerprint} {Current.Fingerprint}");

    /// <summary>Returns the next key if the hint matches its fingerprint, otherwise the current key.</summary>
    public ClusterKey Choose(string hint) =>
        hint.Length > 0 && Next is not null && Next.Fingerprint.StartsWith(hint, StringComparison.Ordinal)
            ? Next
            : Current;
}
