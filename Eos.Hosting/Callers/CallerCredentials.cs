using System.Net;
using Eos.Host.Authentication;

namespace Eos.Host.Callers;

/// <summary>Holds what an endpoint knows about a caller, and what the caller asks for in one request.</summary>
/// <param name="Protocol">The name that rules use for an unauthenticated caller: `unix`, `http` or `https`.</param>
/// <param name="Host">The caller's address.</param>
/// <param name="Identity">The identity that the login or the TLS handshake authenticated.</param>
internal sealed record CallerCredentials(string Protocol, string Host, ClientIdentity Identity)
{
    /// <summary>The token of this request, which counts instead of the login's. Empty: none.</summary>
    public string Token { get; init; } = "";

    /// <summary>`user:password`, which counts instead of <see cref="Identity"/>. Empty: none.</summary>
    public string Login { get; init; } = "";

    /// <summary>The key of a gateway, which a rule maps to a user. Empty: none.</summary>
    public string Key { get; init; } = "";

    /// <summary>The locks of WebDAV that the request names, with blanks between.</summary>
    public string LockIds { get; init; } = "";

    /// <summary>The application, for statistics and limits. Empty: the node's default.</summary>
    public string App { get; init; } = "";

    /// <summary>As whom the caller wants to act; null: as itself.</summary>
    public uint? RoleUid { get; init; }

    /// <inheritdoc cref="RoleUid"/>
    public uint? RoleGid { get; init; }

    /// <inheritdoc cref="Gateway.GatewayProtocol.Claim.Grant"/>
    public Api.GrantQuery? Grant { get; init; }

    /// <summary>An address as rules write it: one of IPv4 is the same at a port that listens for IPv6 too.</summary>
    public static string HostOf(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
}
