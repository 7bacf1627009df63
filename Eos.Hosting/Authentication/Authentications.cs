using System.Text;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>The authentication protocols that the node offers, in the order in which clients should try them.</summary>
internal sealed class Authentications
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    private readonly IReadOnlyList<IAuthentication> _all;
    private readonly Func<AccountTable> _accounts;

    /// <param name="gsi">The GSI configuration, or null if the node has no certificate or trusted CAs.</param>
    /// <param name="accounts">Returns the instance's own users, whom a shared key can name.</param>
    /// <param name="issuers">The verifier of external tokens, or null if they are not accepted.</param>
    public Authentications(
        AuthenticationSettings settings,
        GsiServer? gsi,
        Func<AccountTable> accounts,
        IClock clock,
        ILogger log,
        IssuerTokens? issuers = null
    )
    {
        _accounts = accounts;
        _all = [.. settings.Order.Select(Create)];
        Offer(isSecure: true); // Log missing prerequisites at startup.

        IAuthentication Create(string name) =>
            name switch
            {
                "ztn" => new TokenAuthentication(issuers),
                "sss" => new SssAuthentication(settings.SssKeytab, clock, log),
                "krb5" => new KerberosAuthentication(settings.KerberosKeytab, settings.KerberosPrincipal, log),
                "gsi" => new GsiAuthentication(gsi, log),
                "unix" => new UnixAuthentication(),
                "host" => new HostAuthentication(),
                _ => throw new ArgumentException($"unknown authentication protocol {name}", nameof(settings)),
            };
    }

    public bool AcceptsKerberos =>
        _all.Any(way => way is KerberosAuthentication && way.Offer(isSecure: false) is not null);

    /// <summary>Returns the protocols for a login response (<c>&amp;P=sss,0.+13:&amp;P=unix</c>), or "".</summary>
    public string Offer(bool isSecure) =>
        string.Concat(_all.Select(way => way.Offer(isSecure)).OfType<string>().Select(offer => $"&P={offer}"));

    /// <inheritdoc cref="IAuthentication.CheckAsync"/>
    public async Task<ClientIdentity?> CheckAsync(
        ReadOnlyMemory<byte> payload,
        ClientLogin login,
        CancellationToken cancel
    )
    {
        var end = payload.Span.IndexOf((byte)0);
        var name = Encoding.ASCII.GetString(end < 0 ? payload.Span : payload.Span[..end]);
        var way = _all.FirstOrDefault(way => way.Name == name && way.Offer(login.IsSecure) is not null)
            ?? throw new CredentialException("the server does not offer this authentication protocol");
        return await way.CheckAsync(payload, login, cancel) is { } identity ? await WithUserAsync(identity) : null;
    }

    /// <summary>Authenticates an HTTP client with Kerberos. Requires <see cref="AcceptsKerberos"/>.</summary>
    /// <param name="token">The text that follows <c>Negotiate</c> in the header.</param>
    public Task<ClientIdentity> CheckNegotiateAsync(string token) =>
        WithUserAsync(_all.OfType<KerberosAuthentication>().Single().CheckNegotiate(token));

    private async Task<ClientIdentity> WithUserAsync(ClientIdentity identity)
    {
        // Do not look up the user nobody, because its uid in EOS usually differs from the system's.
        if (identity is { Credentials: Proof.None or Proof.Proxy } or { Name: "nobody" })
            return identity;
        try
        {
            if (await SystemUsers.FindAsync(identity.Name, LookupTimeout) is { } user)
                return identity with { User = user };
        }
        catch (TimeoutException)
        {
            throw new CredentialException("the user lookup timed out on the server");
        }

        // An administrator names the user of each shared key, while a realm's names are not the instance's.
        return identity.Credentials == Proof.SharedKey && _accounts().User(identity.Name) is { } account
            ? identity with
            {
                User = (account.Uid, account.Gid),
            }
            : identity;
    }
}
