using System.Text;
using Eos.Api;
using Eos.Identity;

namespace Eos.Host.Authentication;

/// <summary>The <c>unix</c> method: the client states a user name, which only a host rule can trust.</summary>
internal sealed class UnixAuthentication : IAuthentication
{
    public string Name => "unix";

    public string Offer(bool isSecure) => Name;

    /// <summary>Reads the user name from the payload: <c>unix</c>, NUL, <c>user group</c>, NUL.</summary>
    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        var parts = Encoding.UTF8.GetString(payload.Span).Split('\0');
        var user = parts.ElementAtOrDefault(1)?.Split(' ')[0] ?? "";
        return Task.FromResult<ClientIdentity?>(new ClientIdentity(Proof.None, user));
    }
}

/// <summary>The <c>host</c> method: the client is identified only by its address.</summary>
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

/// <summary>The <c>ztn</c> method: the client sends a token, over TLS only.</summary>
/// <param name="issuers">Null if tokens from external issuers are not accepted.</param>
internal sealed class TokenAuthentication(IssuerTokens? issuers) : IAuthentication
{
    public string Name => "ztn";

    public string? Offer(bool isSecure) => isSecure ? "ztn,0:4096:" : null;

    /// <summary>Reads the payload: <c>ztn</c>, NUL, 4 bytes, a 2-byte token length, and the token.</summary>
    public Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel)
    {
        const int headLength = 10;
        var token =
            payload.Length > headLength ? Encoding.UTF8.GetString(payload.Span[headLength..]).Split('\0')[0] : "";
        // Reject a foreign token at login, so the client tries another method instead of failing every request.
        return SignedToken.IsToken(token) || Macaroon.IsMacaroon(token) || issuers?.HasKnownIssuer(token) == true
            ? Task.FromResult<ClientIdentity?>(ClientIdentity.Nobody with { Token = token })
            : throw new CredentialException("the token is not an EOS token or a token from a trusted issuer");
    }
}
