using Eos.Identity;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>`krb5`: the client has a ticket of Kerberos for this node.</summary>
internal sealed class KerberosAuthentication : IAuthentication
{
    private const int HeadLength = 5; // `krb5`, NUL

    private readonly ReloadedFile<KerberosKeytab>? _keytab;

    /// <param name="keytab">Its path; empty: there is none.</param>
    /// <param name="principal">Empty: the first in the keytab.</param>
    public KerberosAuthentication(string keytab, string principal, ILogger log)
    {
        if (keytab.Length > 0)
            _keytab = new ReloadedFile<KerberosKeytab>(keytab, path => KerberosKeytab.Open(path, principal), log);
    }

    public string Name => "krb5";

    public string? Offer(bool isSecure) => _keytab?.Content is { } keytab ? $"krb5,{keytab.Principal}" : null;

    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        if (payload.Length <= HeadLength)
            throw new CredentialException("there is no ticket");
        var name = Keytab.ReadClient(payload.Span[HeadLength..], isForAnyKey: false);
        return Task.FromResult<ClientIdentity?>(new ClientIdentity(Proof.Kerberos, name));
    }

    /// <summary>Browsers have tickets for `HTTP/host`, and `eos` for `host/host`: each key counts.</summary>
    public ClientIdentity CheckNegotiate(string token) =>
        new(Proof.Kerberos, Keytab.ReadClient(NegotiateToken.ReadRequest(token), isForAnyKey: true));

    private KerberosKeytab Keytab =>
        _keytab?.Content ?? throw new CredentialException("the server has no key of Kerberos");
}
