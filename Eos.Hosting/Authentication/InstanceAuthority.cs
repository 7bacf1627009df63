using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Kernel;
using Eos.Remoting;

namespace Eos.Host.Authentication;

/// <summary>
/// The instance's own certificate authority, stored as a PEM file with its certificate and key. Every node has a copy
/// and uses it to sign its own certificate.
/// </summary>
internal sealed class InstanceAuthority(X509Certificate2 certificate)
{
    public const string FileName = "authority.pem";

    public static readonly TimeSpan CertificateLifetime = TimeSpan.FromDays(90);

    private const int LifetimeYears = 20;
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";

    /// <summary>How far certificates are backdated, to tolerate clients whose clocks are behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    /// <summary>The CA certificate as PEM, without the private key.</summary>
    public string Pem => certificate.ExportCertificatePem() + "\n";

    public string Fingerprint => Convert.ToHexStringLower(certificate.GetCertHash(HashAlgorithmName.SHA256));

    /// <exception cref="ConfigurationException">The file is missing or damaged.</exception>
    public static InstanceAuthority Read(string path)
    {
        try
        {
            return new(X509Certificate2.CreateFromPemFile(path));
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new ConfigurationException(
                $"eos.http.ssl.automatic needs a copy of the first node's {FileName} in {path}: {ErrorText.Of(e)}",
                e
            );
        }
    }

    /// <summary>Creates a new certificate authority file, unless the file already exists.</summary>
    public static void Create(string path, string instance, DateTimeOffset now)
    {
        if (File.Exists(path))
            return;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestFor($"Eos {instance} authority {RandomNumberGenerator.GetHexString(8, true)}", key);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        using var made = request.CreateSelfSigned(now - (2 * Backdating), now.AddYears(LifetimeYears));
        KeyFile.Write(path, $"{made.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n", overwrite: false);
    }

    /// <summary>Issues a server certificate with a new key.</summary>
    /// <param name="names">The server's host names and IP addresses.</param>
    public X509Certificate2 Issue(IReadOnlyList<string> names, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestFor("Eos node", key);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names.Distinct())
        {
            if (IPAddress.TryParse(name, out var address))
                alternatives.AddIpAddress(address);
            else
                alternatives.AddDnsName(name);
        }
        request.CertificateExtensions.Add(alternatives.Build());
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(ServerAuthOid)], critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(certificate, true, false)
        );
        var end = now + CertificateLifetime;
        using var signed = request.Create(
            certificate,
            now - Backdating,
            end < certificate.NotAfter ? end : certificate.NotAfter,
            RandomNumberGenerator.GetBytes(16)
        );
        return signed.CopyWithPrivateKey(key);
    }

    private static CertificateRequest RequestFor(string name, ECDsa key)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }
}
