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

    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1",
        KeyLabel = "PRIVATE KEY";

    /// <summary>
    /// A line before a given key that limits its authority to TLS servers. Without it, the key gives the certificate
    /// that nodes of 0.5.0 have derived from it.
    /// </summary>
    private const string ServersOnlyLine = "Usage: serverAuth";

    /// <summary>How far certificates are backdated, to tolerate clients whose clocks are behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    /// <summary>An authority's validity is fixed, so that one key gives one certificate on all nodes.</summary>
    private static readonly DateTimeOffset ValidFrom = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero),
        ValidUntil = ValidFrom.AddYears(100);

    private readonly NameConstraints? _constraints = NameConstraints.Of(certificate);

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
                $"TLS needs a copy of the first node's {FileName} in {path}: {ErrorText.Of(e)}",
                e
            );
        }
    }

    /// <summary>Checks whether the file exists and has more than a key.</summary>
    public static bool Exists(string path) =>
        File.Exists(path) && File.ReadAllText(path).Contains("BEGIN CERTIFICATE", StringComparison.Ordinal);

    /// <summary>Writes a file that has only a key, unless there is a file. <see cref="Create"/> completes it.</summary>
    /// <param name="exported">The result of <see cref="ExportKey"/>, or null for a new key.</param>
    public static void CreateKey(string path, string? exported)
    {
        if (File.Exists(path))
            return;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var text = exported ?? Convert.ToBase64String(key.ExportPkcs8PrivateKey());
        KeyFile.Write(
            path,
            $"{ServersOnlyLine}\n-----BEGIN {KeyLabel}-----\n{text}\n-----END {KeyLabel}-----\n",
            overwrite: false
        );
    }

    /// <summary>Returns the private key as PKCS#8 in Base64.</summary>
    public string ExportKey()
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        return Convert.ToBase64String(key.ExportPkcs8PrivateKey());
    }

    /// <summary>
    /// Creates the file of an authority, unless it <see cref="Exists"/>. If the file has only a key, that key is used.
    /// </summary>
    /// <param name="permitted">The domains and networks that the authority may sign for.</param>
    public static void Create(string path, string instance, IEnumerable<string> permitted)
    {
        if (Exists(path))
            return;
        using var key = ReadOrCreateKey(path);
        var id = Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()), 0, 4);
        var isLimited =
            !File.Exists(path) || File.ReadAllText(path).Contains(ServersOnlyLine, StringComparison.Ordinal);
        Write(path, new($"CN=Eos {instance} authority {id}"), key, new(permitted), isLimited ? ServerUsage() : null);
    }

    /// <summary>
    /// Lets the authority sign for more names. Its key and subject stay, so clients that have the earlier certificate
    /// still accept the nodes that it covers.
    /// </summary>
    public void Permit(string path, IReadOnlyList<string> names)
    {
        if (_constraints is null || names.All(_constraints.Permits))
            return;
        using var key = certificate.GetECDsaPrivateKey()!;
        var usage = certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault();
        Write(path, certificate.SubjectName, key, _constraints.With(names), usage);
    }

    /// <summary>Checks whether clients accept a certificate from this authority for a name or an address.</summary>
    public bool Permits(string name) => _constraints?.Permits(name) ?? true;

    /// <summary>Issues a server certificate with a new key.</summary>
    /// <param name="names">
    /// The server's host names and IP addresses. Those that are not permitted are left out, because one of them would
    /// invalidate the whole certificate.
    /// </param>
    public X509Certificate2 Issue(IReadOnlyList<string> names, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestFor(new("CN=Eos node"), key);
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names.Distinct().Where(name => Permits(name) && !IsRejectedWildcard(name)))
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
        request.CertificateExtensions.Add(ServerUsage());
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

    /// <summary>
    /// Checks for a wildcard above a single label, such as <c>*.localhost</c>. rustls considers it malformed, and
    /// rejects the whole certificate when it compares the names with the constraints.
    /// </summary>
    private bool IsRejectedWildcard(string name) =>
        _constraints is not null && name.TrimEnd('.').Split('.') is ["*", _];

    /// <summary>Returns the key in a file that has no certificate yet, or a new key if there is no file.</summary>
    private static ECDsa ReadOrCreateKey(string path)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        try
        {
            if (File.Exists(path))
                key.ImportFromPem(File.ReadAllText(path));
            return key;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            key.Dispose();
            throw new ConfigurationException($"{path} has neither a certificate nor an ECDSA private key", e);
        }
    }

    private static X509EnhancedKeyUsageExtension ServerUsage() => new([new Oid(ServerAuthOid)], critical: false);

    private static void Write(
        string path,
        X500DistinguishedName subject,
        ECDsa key,
        NameConstraints constraints,
        X509EnhancedKeyUsageExtension? usage
    )
    {
        var request = RequestFor(subject, key);
        var permitted = constraints.ToExtension();
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(permitted);
        if (usage is not null)
            request.CertificateExtensions.Add(usage);

        // Browsers reject two certificates with the same issuer and serial number.
        var serial = SHA256.HashData([.. key.ExportSubjectPublicKeyInfo(), .. permitted.RawData])[..16];
        using var made = request.Create(subject, new DeterministicSigner(key), ValidFrom, ValidUntil, serial);
        KeyFile.Write(path, $"{made.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n", overwrite: true);
    }

    private static CertificateRequest RequestFor(X500DistinguishedName subject, ECDsa key)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }
}
