using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Host.Authentication;

namespace Eos.Tests.Support;

/// <summary>A certificate with its private key.</summary>
internal sealed record GridCertificate(X509Certificate2 Certificate, RSA Key);

/// <summary>A grid-style CA with RSA keys, a certificate directory for clients, and user proxies.</summary>
internal sealed class GridAuthority
{
    public const string AllRights = "1.3.6.1.5.5.7.21.1",
        NoRights = "1.3.6.1.5.5.7.21.2";
    private readonly GridCertificate _own;

    /// <param name="folder">Receives the CA certificate, under the hashed name that OpenSSL expects.</param>
    public GridAuthority(string folder)
    {
        var name = new X500DistinguishedName("CN=Authority, DC=example, DC=org");
        _own = Create(name, null, [new X509BasicConstraintsExtension(true, false, 0, true)]);
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, NameHash.Of(name) + ".0"), _own.Certificate.ExportCertificatePem());
    }

    public GridCertificate Own => _own;

    /// <summary>Issues a certificate that is valid for a user or for a server on localhost.</summary>
    public GridCertificate Sign(string commonName, params X509Extension[] more)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        return Create(
            new X500DistinguishedName($"CN={commonName}, DC=example, DC=org"),
            _own,
            [names.Build(), new X509BasicConstraintsExtension(false, false, 0, true), .. more]
        );
    }

    /// <summary>Returns a revocation list that contains the certificate, in PEM format.</summary>
    public string Revoke(GridCertificate user)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(user.Certificate);
        using var issuer = _own.Certificate.CopyWithPrivateKey(_own.Key);
        var bytes = list.Build(
            issuer,
            1,
            DateTimeOffset.UtcNow.AddDays(1),
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        );
        return PemEncoding.WriteString("X509 CRL", bytes);
    }

    /// <param name="name">The proxy's subject, or null for a valid one.</param>
    /// <param name="mayLeadTo">The max number of further proxies in the chain, or null for no limit.</param>
    public static GridCertificate MakeProxy(
        GridCertificate of,
        string? name = null,
        string rights = AllRights,
        int? mayLeadTo = null,
        int minutes = 60
    )
    {
        var info = new AsnWriter(AsnEncodingRules.DER);
        using (info.PushSequence())
        {
            if (mayLeadTo is { } number)
                info.WriteInteger(number);
            using (info.PushSequence())
                info.WriteObjectIdentifier(rights);
        }
        var proxyInfo = new X509Extension("1.3.6.1.5.5.7.1.14", info.Encode(), critical: true);
        return Create(new X500DistinguishedName(name ?? $"CN=7, {of.Certificate.Subject}"), of, [proxyInfo], minutes);
    }

    private static GridCertificate Create(
        X500DistinguishedName name,
        GridCertificate? by,
        X509Extension[] extensions,
        int minutes = 60
    )
    {
        var key = RSA.Create(2048);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        foreach (var extension in extensions)
            request.CertificateExtensions.Add(extension);
        var certificate = request.Create(
            by?.Certificate.SubjectName ?? name,
            X509SignatureGenerator.CreateForRSA(by?.Key ?? key, RSASignaturePadding.Pkcs1),
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddMinutes(minutes),
            RandomNumberGenerator.GetBytes(8)
        );
        return new GridCertificate(certificate, key);
    }
}
