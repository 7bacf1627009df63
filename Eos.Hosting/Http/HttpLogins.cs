using System.Buffers.Text;
using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>Handles <c>Authorization: Negotiate</c> and <c>Basic</c>, and the challenges for them.</summary>
/// <param name="logins">Null if Kerberos tickets are not accepted.</param>
internal sealed class HttpLogins(Authentications? logins, OwnerNames names, NetworkGuard network, ILogger log)
{
    private const string UnusedPassword = "WebDAV needs a password from 'eos password new', not the login password";

    private const string Negotiate = "Negotiate";
    private const string Basic = "Basic";

    private readonly FailedLogins _failures = new(SystemClock.Instance, line => log.LogWarning("{Line}", line));

    /// <summary>The <c>WWW-Authenticate</c> values that request a Kerberos ticket; empty if Kerberos is off.</summary>
    public string[] KerberosChallenge => AcceptsKerberos ? [Negotiate] : [];

    private bool AcceptsKerberos => logins?.AcceptsKerberos == true;

    /// <summary>
    /// Reads all of a request's credentials. A web front end may forward its own login, so a Kerberos ticket sent with
    /// its key, and a password that this instance did not issue, are ignored.
    /// </summary>
    /// <exception cref="EosException">EACCES.</exception>
    public async ValueTask<CallerCredentials> ReadAsync(HttpContext http)
    {
        var credentials = await HttpCaller.ReadWithFrontEndAsync(http, names, network);
        if (LoginOf(http.Request) is { } login)
            return http.Request.IsHttps
                ? credentials with
                {
                    Login = login,
                }
                : throw new EosException(
                    Errno.AccessDenied,
                    "passwords are accepted only over TLS: this one was sent unencrypted, so replace it"
                );
        try
        {
            return credentials.Key.Length == 0 ? await WithTicketAsync(http, credentials) : credentials;
        }
        catch (CredentialException refused)
        {
            throw new EosException(Errno.AccessDenied, refused.Message);
        }
    }

    /// <summary>Applies a Kerberos ticket, unless a certificate was presented.</summary>
    /// <exception cref="CredentialException">The ticket is invalid.</exception>
    public async ValueTask<CallerCredentials> WithTicketAsync(HttpContext http, CallerCredentials credentials) =>
        credentials.Identity.Credentials == Proof.None
        && ValueOf(http.Request, Negotiate) is { } token
        && AcceptsKerberos
            ? credentials with
            {
                Identity = await logins!.CheckNegotiateAsync(token),
            }
            : credentials;

    /// <summary>
    /// Returns the <c>WWW-Authenticate</c> values for an error, or none to leave it unchanged. File managers and
    /// browsers log in only after a 401. The redirecting ports return 403 to anonymous callers, as grid clients expect.
    /// </summary>
    public string[] ChallengesFor(HttpContext http, EosException refusal, bool isDav)
    {
        if (BearerChallengeFor(http, refusal) is { } bearer)
            return [bearer];
        var isDenied = refusal.Why is Errno.AccessDenied or Errno.NotPermitted;
        if (!isDenied || !(refusal.Reason == ErrorReason.WrongPassword || (isDav && IsAnonymous(http))))
            return [];
        return http.Request.IsHttps
            ? [.. KerberosChallenge, $"{Basic} realm=\"EOS\", charset=\"UTF-8\""]
            : KerberosChallenge;
    }

    /// <summary>Returns the challenge of RFC 6750 for an invalid issuer token, or null for other errors.</summary>
    public static string? BearerChallengeFor(HttpContext http, EosException error) =>
        error.RejectsCredentials && GridCredential.LooksLikeJwt(ClaimRules.UnwrapToken(HttpCaller.Read(http).Token))
            ? "Bearer error=\"invalid_token\""
            : null;

    /// <summary>Returns the text of an error, with a hint if the request's password was ignored.</summary>
    public static string Explain(HttpRequest request, EosException error) =>
        UserOfUnusedPassword(request, error) is null ? error.Message : $"{error.Message}: {UnusedPassword}";

    /// <summary>Logs a failed login if a request was denied after its password was ignored.</summary>
    public async Task LogUnusedPasswordAsync(HttpContext http, EosException error)
    {
        if (UserOfUnusedPassword(http.Request, error) is not { } user)
            return;
        var host = CallerCredentials.HostOf(http.Connection.RemoteIpAddress!);
        _failures.Add("webdav", user, await names.ReadAsync(), host, UnusedPassword);
    }

    /// <summary>Returns the user name if a request was denied after its password was ignored, or else null.</summary>
    private static string? UserOfUnusedPassword(HttpRequest request, EosException error) =>
        error.Why is Errno.AccessDenied or Errno.NotPermitted
        && BasicOf(request) is { } login
        && LoginOf(request) is null
        && (error.Reason == ErrorReason.AnonymousCaller || IsAnonymous(request.HttpContext))
            ? login.Split(':')[0]
            : null;

    private static bool IsAnonymous(HttpContext http) =>
        HttpCaller.Read(http) is { Identity.Credentials: Proof.None, Token: "" }
        && LoginOf(http.Request) is null
        && ValueOf(http.Request, Negotiate) is null
        && !http.Request.Headers.ContainsKey(HttpCaller.FrontEndHeader);

    /// <summary>Returns <c>user:password</c>, or null if the request has no password issued by this instance.</summary>
    private static string? LoginOf(HttpRequest request) =>
        BasicOf(request) is { } login && login.Contains($":{Passwords.Prefix}", StringComparison.Ordinal)
            ? login
            : null;

    private static string? BasicOf(HttpRequest request) =>
        ValueOf(request, Basic) is { } text && Base64.IsValid(text)
            ? Encoding.UTF8.GetString(Convert.FromBase64String(text))
            : null;

    private static string? ValueOf(HttpRequest request, string scheme) =>
        request.Headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries) is [var name, var value]
        && name.Equals(scheme, StringComparison.OrdinalIgnoreCase)
            ? value
            : null;
}
