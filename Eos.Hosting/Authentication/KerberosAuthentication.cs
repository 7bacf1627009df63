using Eos.Identity;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>The <c>krb5</c> protocol, in which a client presents a Kerberos ticket for this node.</summary>
internal sealed class KerberosAuthentication : IAuthentication
{
    private const int HeaderLength = 5; // `krb5`, NUL

    private readonly ReloadedFile<KerberosKeytab>? _keytab;

    /// <param name="keytab">The path of the keytab, or empty if there is none.</param>
    /// <param name="principal">The node's principal, or empty to use the first in the keytab.</param>
    public KerberosAuthentication(string keytab, string principal, ILogger log)
    {
        if (keytab.Length > 0)
            _keytab = new ReloadedFile<KerberosKeytab>(keytab, path => KerberosKeytab.Open(path, principal), log);
    }

    public string Name => "krb5";

    public string? Offer(bool isSecure) => _keytab?.Content is { } keytab ? $"krb5,{keytab.Principal}" : null;

    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        if (payload.Length <= HeaderLength)
            throw new CredentialException("the request contains no Kerberos ticket");
        var name = Keytab.ReadClient(payload.Span[HeaderLength..], isForAnyKey: false);
        return Task.FromResult<ClientIdentity?>(new ClientIdentity(Proof.Kerberos, name));
    }

    /// <summary>Accepts a ticket for any keytab key: browsers use HTTP/host, and the CLI uses host/host.</summary>
    public ClientIdentity CheckNegotiate(string token) =>
        new(Proof.Kerberos, Keytab.ReadClient(NegotiateToken.ReadRequest(token), isForAnyKey: true));

    private KerberosKeytab Keytab =>
        _keytab?.Content ?? throw new CredentialException("the server has no Kerberos key");
}
