using System.Buffers.Text;
using System.Text;
using System.Web;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Sets and checks the passwords of links. A browser posts a form once and gets a cookie that every node accepts. Other
/// clients use basic authentication with any user name.
/// </summary>
internal static class LinkLogins
{
    private const string CookieName = "eos-link",
        Basic = "Basic ";

    private const int MaxFormBytes = 4096;

    /// <summary>Creates a link for the console. The command would read the password from a terminal.</summary>
    public static async Task CreateAsync(ConsoleCall call)
    {
        if (call["password"] is not { Length: > 0 } password)
        {
            await call.RunAsync();
            return;
        }

        // Hashing is slow, so it is done only for a user, and waits its turn with the logins.
        var uid = await NamespaceCall.UidAsync(call.Client, call.Cancel);
        if (uid == VirtualIdentity.NobodyId)
            throw new EosException(Errno.NotPermitted, "creating a link requires a login");
        var hash = await call.Dependencies.Accounts.Throttle.RunAsync(call.Http, $"links of {uid}", () =>
            Task.FromResult(LinkPassword.Hash(password))
        );
        var options = new Dictionary<string, string>
        {
            ["password"] = hash,
            ["expires"] = call["lifetime"],
            ["upload"] = call["size"],
        };
        var given = options.Where(option => option.Value.Length > 0);
        var report = await call.Client.AdministerAsync("share", "add", [call["path"]], given, call.Cancel);
        await call.SendMessageAsync(string.Join('\n', report.Lines.Select(PlainText.OneLine)));
    }

    /// <summary>Returns true if the request may use the link, and otherwise responds to it.</summary>
    /// <exception cref="HttpStatusException">The connection is not private, or too many attempts failed.</exception>
    public static async Task<bool> AdmitAsync(HttpContext http, AccountLogins accounts, OpenedLink link)
    {
        if (link.PasswordHash.Length == 0)
            return true;
        if (!HttpCaller.IsPrivate(http))
            throw new HttpStatusException(StatusCodes.Status403Forbidden, Errno.AccessDenied, "this link needs https");

        var request = http.Request;
        if (Passwords.HasDigest(link.Token, request.Cookies[CookieName] ?? ""))
            return true;

        var password = HttpMethods.IsPost(request.Method) ? await ReadFormAsync(http) : ReadHeader(request);
        if (password is not null && await VerifyAsync(http, accounts, link, password))
        {
            var cookie = new CookieOptions
            {
                Path = LinkPage.UrlOf(link, []),
                HttpOnly = true,
                Secure = request.IsHttps,
                SameSite = SameSiteMode.Lax,
            };
            http.Response.Cookies.Append(CookieName, Passwords.DigestOf(link.Token), cookie);
            return true;
        }

        if (LinkPage.IsAccepted(request))
        {
            await LinkPage.WritePasswordAsync(http, isWrong: password is not null);
            return false;
        }

        var text = password is null ? "this link needs a password" : "the password is wrong";
        HttpFailure.AddHeader(http, "WWW-Authenticate", "Basic realm=\"link\", charset=\"UTF-8\"");
        await HttpFailure.WriteErrorAsync(http, Errno.AccessDenied, text, StatusCodes.Status401Unauthorized);
        return false;
    }

    private static async Task<bool> VerifyAsync(HttpContext http, AccountLogins accounts, OpenedLink link, string typed)
    {
        try
        {
            var key = $"link {link.Id}";
            return await accounts.Throttle.RunAsync(http, key, () => accounts.LogFailureAsync(http, "share", Check));
        }
        catch (EosException wrong) when (wrong.Why == Errno.AccessDenied)
        {
            return false;
        }

        Task<bool> Check() =>
            AccountLogins.FormsOf(typed).Any(form => LinkPassword.Matches(link.PasswordHash, form))
                ? Task.FromResult(true)
                : throw new EosException(Errno.AccessDenied, $"the password of the link {link.Id} is wrong");
    }

    private static async Task<string?> ReadFormAsync(HttpContext http)
    {
        if (http.Request.ContentLength is null or > MaxFormBytes)
            return null;
        using var reader = new StreamReader(http.Request.Body, leaveOpen: true);
        return HttpUtility.ParseQueryString(await reader.ReadToEndAsync(http.RequestAborted))["password"];
    }

    private static string? ReadHeader(HttpRequest request)
    {
        var header = request.Headers.Authorization.ToString();
        var pair = header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase) ? header[Basic.Length..] : "";
        return Base64.IsValid(pair.AsSpan())
            ? Encoding.UTF8.GetString(Convert.FromBase64String(pair)).Split(':', 2).ElementAtOrDefault(1)
            : null;
    }
}
