using System.Security.Cryptography.X509Certificates;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Identity;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Who comes by HTTP: from which address, with which token (`Authorization: Bearer …` or EOS's `authz` in the query),
/// and whom the certificate names that TLS has verified.
/// </summary>
internal static class HttpCaller
{
    private const string Bearer = "Bearer ";

    public static CallerProof Read(HttpContext http)
    {
        var header = http.Request.Headers.Authorization.ToString();
        var host = CallerProof.HostOf(http.Connection.RemoteIpAddress!);
        return new CallerProof(http.Request.Scheme, host, IdentityOf(http.Connection.ClientCertificate))
        {
            Token = header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
                ? header[Bearer.Length..].Trim()
                : http.Request.Query["authz"].ToString(),
            App = http.Request.Query["eos.app"].ToString(),
        };
    }

    public static ClientIdentity IdentityOf(X509Certificate2? certificate) =>
        certificate is not null && CertificateSubject.Format(certificate.SubjectName) is { Length: > 0 } subject
            ? new ClientIdentity(Proof.Certificate, subject)
            : ClientIdentity.Nobody;
}
