using System.Net;
using Eos.Host.Authentication;

namespace Eos.Host.Callers;

/// <summary>The credentials and options that an endpoint received from a caller for one request.</summary>
/// <param name="Protocol">The name that rules use for an anonymous caller: unix, http or https.</param>
/// <param name="Host">The caller's address.</param>
/// <param name="Identity">The identity that the login or the TLS handshake authenticated.</param>
internal sealed record CallerCredentials(string Protocol, string Host, ClientIdentity Identity)
{
    /// <summary>The request's token, which overrides the login's token, or empty.</summary>
    public string Token { get; init; } = "";

    /// <summary>The <c>user:password</c> pair, which overrides <see cref="Identity"/>, or empty.</summary>
    public string Login { get; init; } = "";

    /// <summary>The key of a trusted proxy host, which a rule maps to a user, or empty.</summary>
    public string Key { get; init; } = "";

    /// <summary>The ids of the WebDAV locks that the request names, separated by spaces.</summary>
    public string LockIds { get; init; } = "";

    /// <summary>Whether the protocol cannot give a file a mode.</summary>
    public bool HasNoModes { get; init; }

    /// <inheritdoc cref="Gateway.GatewayProtocol.Claim.IsSyncClient"/>
    public bool IsSyncClient { get; init; }

    /// <inheritdoc cref="Gateway.GatewayProtocol.Claim.UserAgent"/>
    public string UserAgent { get; init; } = "";

    /// <summary>The application name for statistics and limits, or empty for the node's default.</summary>
    public string App { get; init; } = "";

    /// <summary>The id that the caller asks to act as, or null to act as itself.</summary>
    public uint? RoleUid { get; init; }

    /// <inheritdoc cref="RoleUid"/>
    public uint? RoleGid { get; init; }

    /// <inheritdoc cref="Gateway.GatewayProtocol.Claim.Grant"/>
    public Api.GrantQuery? Grant { get; init; }

    /// <summary>Formats an address for rule matching. An IPv4-mapped IPv6 address is written as IPv4.</summary>
    public static string HostOf(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
}
