using System.Security.Cryptography.X509Certificates;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>Maps a client certificate or proxy certificate to an identity, for HTTPS and <c>gsi</c>.</summary>
/// <param name="voms">The trusted VOMS signers, or null to ignore VOMS attributes.</param>
internal sealed class CertificateUsers(ClientAuthorities authorities, VomsSigners? voms, IClock clock)
{
    /// <summary>Returns the client's identity, or nobody if the subject cannot be used in mapping rules.</summary>
    /// <param name="last">The certificate whose private key the client holds.</param>
    /// <param name="sent">Other certificates from the client that may complete the chain.</param>
    /// <exception cref="CredentialException">The certificate is invalid or not trusted.</exception>
    public ClientIdentity Identify(Proof credentials, X509Certificate2 last, X509Certificate2Collection sent)
    {
        var stamp = authorities.Stamp;
        var identity = Verify(credentials, last, sent);
        return identity with
        {
            Certificate = new([last, .. sent], authorities, stamp, clock, chain =>
                Verify(credentials, chain[0], chain) == identity
            ),
        };
    }

    private ClientIdentity Verify(Proof credentials, X509Certificate2 last, X509Certificate2Collection sent)
    {
        var proxies = new List<X509Certificate2>();
        var user = ProxyChain.FindUser(last, sent, clock.Now, proxies);
        if (!authorities.IsTrusted(user, sent))
            throw new CredentialException(
                "the certificate is not signed by a trusted authority, or has expired or been revoked"
            );
        if (CertificateSubject.Format(user.SubjectName) is not { Length: > 0 } subject)
            return ClientIdentity.Nobody;
        var attributes = voms?.AttributesOf(user, proxies) ?? [];
        return new ClientIdentity(credentials, subject)
        {
            Endorsement = attributes.Count == 0 ? null : new Endorsement(string.Join('\n', attributes)),
        };
    }
}
