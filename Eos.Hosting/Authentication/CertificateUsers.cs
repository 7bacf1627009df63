using System.Security.Cryptography.X509Certificates;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>Whom a certificate or a proxy stands for, by HTTPS and by `gsi`.</summary>
/// <param name="voms">Null: attributes of VOMS are not read.</param>
internal sealed class CertificateUsers(ClientAuthorities authorities, VomsSigners? voms, IClock clock)
{
    /// <summary>Nobody: the user's subject is none that rules can name.</summary>
    /// <param name="last">The certificate of the key that the client has.</param>
    /// <param name="sent">Others that may link it to an authority.</param>
    /// <exception cref="CredentialException">It proves nothing.</exception>
    public ClientIdentity Identify(Proof credentials, X509Certificate2 last, X509Certificate2Collection sent)
    {
        var proxies = new List<X509Certificate2>();
        var user = ProxyChain.FindUser(last, sent, clock.Now, proxies);
        if (!authorities.Believe(user, sent))
            throw new CredentialException("no authority of this node has signed the certificate, or it has expired");
        if (CertificateSubject.Format(user.SubjectName) is not { Length: > 0 } subject)
            return ClientIdentity.Nobody;
        var attributes = voms?.AttributesOf(user, proxies) ?? [];
        return new ClientIdentity(credentials, subject)
        {
            Endorsement = attributes.Count == 0 ? null : new Endorsement(string.Join('\n', attributes)),
        };
    }
}
