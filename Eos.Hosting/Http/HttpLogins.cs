using System.Buffers.Text;
using System.Text;
using Eos.Api;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>`Authorization: Negotiate` and `Basic`, and the answers that ask clients for them.</summary>
/// <param name="logins">Null: no ticket of Kerberos counts.</param>
internal sealed class HttpLogins(Authentications? logins, OwnerNames names)
{
    private const string Negotiate = "Negotiate";
    private const string Basic = "Basic";

    /// <summary>The values of `WWW-Authenticate` that ask for a ticket; none: tickets do not count.</summary>
    public string[] KerberosChallenge => TakesKerberos ? [Negotiate] : [];

    private bool TakesKerberos => logins?.TakesKerberos == true;

    /// <summary>
    /// The caller by all that the request shows. A web front end may pass on the login that it has asked for itself: a
    /// ticket beside its key, and a password that this instance has not made, are ignored.
    /// </summary>
    /// <exception cref="EosException">EACCES.</exception>
    public async ValueTask<CallerCredentials> ReadAsync(HttpContext http)
    {
        var credentials = await HttpCaller.ReadWithFrontEndAsync(http, names);
        if (LoginOf(http.Request) is { } login)
            return http.Request.IsHttps
                ? credentials with
                {
                    Login = login,
                }
                : throw new EosException(Errno.AccessDenied, "passwords count by TLS only: replace this one");
        try
        {
            return credentials.Key.Length == 0 ? await WithTicketAsync(http, credentials) : credentials;
        }
        catch (CredentialException refused)
        {
            throw new EosException(Errno.AccessDenied, refused.Message);
        }
    }

    /// <summary>A certificate counts before a ticket.</summary>
    /// <exception cref="CredentialException">The ticket of Kerberos proves nothing.</exception>
    public async ValueTask<CallerCredentials> WithTicketAsync(HttpContext http, CallerCredentials credentials) =>
        credentials.Identity.Credentials == Proof.None && ValueOf(http.Request, Negotiate) is { } token && TakesKerberos
            ? credentials with
            {
                Identity = await logins!.CheckNegotiateAsync(token),
            }
            : credentials;

    /// <summary>
    /// File managers and browsers log in only after 401. The ports that redirect answer anonymous callers with 403, as
    /// programs of the grid expect it.
    /// </summary>
    /// <returns>The values of `WWW-Authenticate`; none: the refusal stays as it is.</returns>
    public string[] ChallengesFor(HttpContext http, EosException refusal, bool isDav)
    {
        var isDenied = refusal.Why is Errno.AccessDenied or Errno.NotPermitted;
        if (!isDenied || !(refusal.Message == ClaimRules.WrongPassword || (isDav && IsAnonymous(http))))
            return [];
        return http.Request.IsHttps
            ? [.. KerberosChallenge, $"{Basic} realm=\"EOS\", charset=\"UTF-8\""]
            : KerberosChallenge;
    }

    private static bool IsAnonymous(HttpContext http) =>
        HttpCaller.Read(http) is { Identity.Credentials: Proof.None, Token: "" }
        && LoginOf(http.Request) is null
        && ValueOf(http.Request, Negotiate) is null
        && !http.Request.Headers.ContainsKey(HttpCaller.FrontEndHeader);

    /// <summary>`user:password`; null: there is no password of this instance.</summary>
    private static string? LoginOf(HttpRequest request) =>
        ValueOf(request, Basic) is { } text
        && Base64.IsValid(text)
        && Encoding.UTF8.GetString(Convert.FromBase64String(text)) is var login
        && login.Contains($":{Passwords.Prefix}", StringComparison.Ordinal)
            ? login
            : null;

    private static string? ValueOf(HttpRequest request, string scheme) =>
        request.Headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries) is [var name, var value]
        && name.Equals(scheme, StringComparison.OrdinalIgnoreCase)
            ? value
            : null;
}
