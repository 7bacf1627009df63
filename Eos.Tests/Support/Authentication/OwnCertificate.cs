using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Tests.Support;

/// <summary>Creates a self-signed certificate in the formats for servers (PKCS#12) and clients (PEM).</summary>
internal static class OwnCertificate
{
    public const string Password = "word";

    /// <summary>Writes <c>NAME.p12</c> and <c>NAME.pem</c> to the folder and returns their paths.</summary>
    public static (string Pkcs12, string Pem) Write(TemporaryFolder folder, string name = "localhost")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var from = DateTimeOffset.UtcNow.AddDays(-1);
        using var certificate = request.CreateSelfSigned(from, from.AddDays(30));
        var pkcs12 = folder.Of($"{name}.p12");
        var pem = folder.Of($"{name}.pem");
        File.WriteAllBytes(pkcs12, certificate.Export(X509ContentType.Pkcs12, Password));
        File.WriteAllText(pem, certificate.ExportCertificatePem());
        return (pkcs12, pem);
    }
}
