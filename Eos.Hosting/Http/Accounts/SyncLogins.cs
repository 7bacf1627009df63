using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>A sync client's request for a password, which a user can grant in the console.</summary>
/// <param name="Id">The id of the password. Only the client can learn the password itself.</param>
/// <param name="Device">The name that the client gives itself, which becomes the label of the password.</param>
/// <param name="Address">The address from which the client has asked.</param>
/// <param name="Asked">The Unix time of the request.</param>
internal sealed record SyncLogin(string Id, string Digest, string Device, string Address, long Asked);

/// <summary>
/// Encodes the two halves of a sync client's login: the request in the browser's link, and the token with which the
/// client polls for its password. Both are encrypted, so nothing is stored before a user grants the request, and any
/// node can continue the login.
/// </summary>
/// <param name="sharedKey">Null if the node ignores credentials.</param>
internal sealed partial class SyncLogins(Func<byte[]>? sharedKey)
{
    private const int MaxDeviceLength = 64;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(20);

    public (string Request, string Token) Start(HttpContext http)
    {
        var password = Passwords.Create();
        var login = new SyncLogin(
            Passwords.IdOf(password),
            Passwords.DigestOf(password),
            DeviceOf(http.Request.Headers.UserAgent.ToString()),
            CallerCredentials.HostOf(http.Connection.RemoteIpAddress!),
            SystemClock.Instance.Now.Seconds
        );
        return (
            ProtectorOf("request").Protect(JsonSerializer.Serialize(login), Lifetime),
            ProtectorOf("token").Protect(password, Lifetime)
        );
    }

    /// <exception cref="EosException">ENOENT: the request has expired, or is not from this instance.</exception>
    public SyncLogin OpenRequest(string request) => JsonSerializer.Deserialize<SyncLogin>(Open("request", request))!;

    /// <summary>Returns the password in a token.</summary>
    /// <exception cref="EosException">ENOENT: the token has expired, or is not from this instance.</exception>
    public string OpenToken(string token) => Open("token", token);

    /// <summary>Returns a short name for the client that has sent a <c>User-Agent</c> header.</summary>
    public static string DeviceOf(string agent)
    {
        if (DesktopAgent().Match(agent) is { Success: true, Groups: var parts })
            agent = $"Nextcloud {parts["version"].Value} on {parts["system"].Value}";
        var name = string.Concat(agent.Where(c => c is >= ' ' and <= '~').Take(MaxDeviceLength)).Trim();
        return name.Length > 0 ? name : "Unnamed device";
    }

    private string Open(string purpose, string text)
    {
        try
        {
            return ProtectorOf(purpose).Unprotect(text);
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            throw new EosException(Errno.NoEntry, "this login has expired or is not valid; start again in the client");
        }
    }

    private ITimeLimitedDataProtector ProtectorOf(string purpose) =>
        sharedKey is null
            ? throw new EosException(Errno.NotSupported, "this node accepts no logins")
            : new InstanceProtector(sharedKey, "eos sync login").CreateProtector(purpose).ToTimeLimitedDataProtector();

    [GeneratedRegex(@"^Mozilla/5\.0 \((?<system>\w+)\) mirall/(?<version>[0-9.]+)")]
    private static partial Regex DesktopAgent();
}
