using System.Text;
using Eos.Api;
using Eos.Identity;

namespace Eos.Host.Authentication;

/// <summary>`unix`: the client names a user and proves nothing. Rules about its machine may believe it.</summary>
internal sealed class UnixAuthentication : IAuthentication
{
    public string Name => "unix";

    public string Offer(bool isSecure) => Name;

    /// <param name="payload">`unix`, NUL, `user group`, NUL.</param>
    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        var parts = Encoding.UTF8.GetString(payload.Span).Split('\0');
        var user = parts.ElementAtOrDefault(1)?.Split(' ')[0] ?? "";
        return Task.FromResult<ClientIdentity?>(new ClientIdentity(Proof.None, user));
    }
}

/// <summary>`host`: the client has an address, and says nothing more.</summary>
internal sealed class HostAuthentication : IAuthentication
{
    public string Name => "host";

    public string Offer(bool isSecure) => Name;

    public Task<ClientIdentity?> CheckAsync(
        ReadOnlyMemory<byte> payload,
        ClientLogin login,
        CancellationToken cancel
    ) => Task.FromResult<ClientIdentity?>(ClientIdentity.Nobody);
}

/// <summary>`ztn`: a token. Clients show it by TLS only.</summary>
/// <param name="issuers">Null: no tokens of issuers count.</param>
internal sealed class TokenAuthentication(IssuerTokens? issuers) : IAuthentication
{
    public string Name => "ztn";

    public string? Offer(bool isSecure) => isSecure ? "ztn,0:4096:" : null;

    /// <param name="payload">`ztn`, NUL, 4 bytes, the token's length in 2 bytes, and the token.</param>
    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        const int headLength = 10;
        var token =
            payload.Length > headLength ? Encoding.UTF8.GetString(payload.Span[headLength..]).Split('\0')[0] : "";
        // a token of others would be refused with each request: the client goes another way
        return SignedToken.IsToken(token) || Macaroon.IsOne(token) || issuers?.KnowsIssuerOf(token) == true
            ? Task.FromResult<ClientIdentity?>(ClientIdentity.Nobody with { Token = token })
            : throw new CredentialException("this is no token of EOS");
    }
}
