using System.Net;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpOverrides;

namespace Eos.Host.Http;

/// <summary>
/// Reads an HTTP caller's address, token (<c>Authorization: Bearer …</c> or EOS's <c>authz</c> query parameter) and
/// verified TLS certificate identity.
/// </summary>
internal static class HttpCaller
{
    public const string FrontEndHeader = "X-Gateway-Authorization";

    private const string Bearer = "Bearer ";

    /// <summary>
    /// Reads the credentials plus a web front end's key and the user that it acts for. The gateway lets only sudoers
    /// act for others.
    /// </summary>
    /// <exception cref="EosException">EACCES: the key lacks TLS, or the user is invalid.</exception>
    public static async ValueTask<CallerCredentials> ReadWithFrontEndAsync(
        HttpContext http,
        OwnerNames names,
        NetworkGuard network
    )
    {
        var headers = http.Request.Headers;
        var credentials = Read(http) with { Key = headers[FrontEndHeader].ToString() };
        if (credentials.Key.Length == 0)
            return credentials;
        if (!http.Request.IsHttps && !IPAddress.IsLoopback(IPAddress.Parse(credentials.Host)))
            throw new EosException(Errno.AccessDenied, "a front end on another machine must send its key over TLS");
        if (!headers.TryGetValue("Remote-User", out var named))
            return credentials;

        var users = await names.ReadAsync();
        var parts = named.ToString().Split('@', 2);
        if (parts is [_, var realm] && !network.AcceptsRealm(realm))
            throw new EosException(
                Errno.AccessDenied,
                $"Remote-User: the realm '{realm}' is not accepted; an administrator lists it with 'eos network realms'"
            );
        if (users.Uid(parts[0]) is not (> 0 and var uid))
            throw new EosException(
                Errno.AccessDenied,
                $"Remote-User: '{named}' is not a user of this node, or is root"
            );
        return credentials with { RoleUid = uid, RoleGid = users.PrimaryGroupOf(uid) };
    }

    public static CallerCredentials Read(HttpContext http)
    {
        var header = http.Request.Headers.Authorization.ToString();
        var host = CallerCredentials.HostOf(http.Connection.RemoteIpAddress!);
        return new CallerCredentials(
            http.Request.Scheme,
            host,
            IsProxied(http) ? ClientIdentity.Nobody : IdentityOf(http.Features)
        )
        {
            Token = header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
                ? header[Bearer.Length..].Trim()
                : http.Request.Query["authz"].ToString(),
            App = http.Request.Query["eos.app"].ToString(),
        };
    }

    /// <summary>Checks whether a trusted proxy forwarded the request, so the certificate is the proxy's.</summary>
    public static bool IsProxied(HttpContext http) =>
        http.Request.Headers.ContainsKey(ForwardedHeadersDefaults.XOriginalForHeaderName)
        || http.Request.Headers.ContainsKey(ForwardedHeadersDefaults.XOriginalProtoHeaderName);

    /// <summary>Checks whether the client cannot reach the data ports, and so must not be redirected.</summary>
    public static bool IsRelayed(HttpContext http) =>
        IsProxied(http) || http.Features.Get<RelayedFeature>() is not null;

    /// <summary>The middleware for <c>eos.http.relay-contents</c>.</summary>
    public static Task MarkAsRelayed(HttpContext http, RequestDelegate next)
    {
        http.Features.Set(new RelayedFeature());
        return next(http);
    }

    /// <summary>Checks whether the request may carry a secret: it uses TLS or comes from this machine.</summary>
    public static bool IsPrivate(HttpContext http) =>
        http.Request.IsHttps
        || IPAddress.IsLoopback(http.Connection.RemoteIpAddress!)
        || (
            http.Connection.RemoteIpAddress!.Equals(http.Connection.LocalIpAddress)
            && http.Features.Get<ForwardedPortFeature>() is null
        );

    /// <summary>The middleware for <c>eos.http.own-address-is-local = off</c>.</summary>
    public static Task DistrustOwnAddress(HttpContext http, RequestDelegate next)
    {
        http.Features.Set(ForwardedPortFeature.Instance);
        return next(http);
    }

    public static ClientIdentity IdentityOf(IFeatureCollection connection) =>
        connection.Get<ClientIdentity>() ?? ClientIdentity.Nobody;

    private sealed class RelayedFeature;

    private sealed class ForwardedPortFeature
    {
        public static readonly ForwardedPortFeature Instance = new();
    }
}
