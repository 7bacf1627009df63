using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Tests.Support;

/// <summary>A private certificate authority that issues client certificates.</summary>
internal sealed class OwnAuthority : IDisposable
{
    public const string ForClients = "1.3.6.1.5.5.7.3.2",
        ForServers = "1.3.6.1.5.5.7.3.1";
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _own;

    public OwnAuthority()
    {
        var request = new CertificateRequest("CN=authority", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _own = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(30));
    }

    public string Pem => _own.ExportCertificatePem();

    public X509Certificate2 Sign(string subject, string purpose = ForClients, int days = 10)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(purpose)], true));
        using var signed = request.Create(
            _own,
            DateTimeOffset.UtcNow.AddDays(-2),
            DateTimeOffset.UtcNow.AddDays(days),
            Guid.NewGuid().ToByteArray()
        );
        using var whole = signed.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(whole.Export(X509ContentType.Pkcs12), null);
    }

    /// <summary>Returns a revocation list that contains the certificate, in PEM format.</summary>
    public string Revoke(X509Certificate2 certificate)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(certificate);
        var bytes = list.Build(_own, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
        return PemEncoding.WriteString("X509 CRL", bytes);
    }

    public void Dispose()
    {
        _own.Dispose();
        _key.Dispose();
    }
}
