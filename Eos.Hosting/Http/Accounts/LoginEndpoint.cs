using System.Text.Json;
using Eos.Admin;
using Eos.Host.Authentication;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves <c>/login</c> (GET lists the methods, POST logs in) and <c>/ca.pem</c>.</summary>
/// <param name="authority">Null if the instance is not its own certificate authority.</param>
internal sealed class LoginEndpoint(AccountLogins logins, InstanceAuthority? authority)
{
    public const string Path = "/login",
        AuthorityPath = "/ca.pem";

    private const int MaxBodyBytes = 8192;

    public Task SendAuthorityAsync(HttpContext http)
    {
        if (authority is null)
            return HttpFailure.WriteErrorAsync(http, Errno.NoEntry, "this instance has no certificate authority");
        http.Response.ContentType = "application/x-pem-file";
        return http.Response.WriteAsync(authority.Pem, http.RequestAborted);
    }

    public async Task RunAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-store";
        try
        {
            object answer = HttpMethods.IsPost(http.Request.Method)
                ? await LogInAsync(http, await ReadAsync(http))
                : new { Sso = logins.HasSingleSignOn, ChangesPasswords = true };
            await http.Response.WriteAsJsonAsync(answer, http.RequestAborted);
        }
        catch (EosException refusal)
        {
            await HttpFailure.WriteErrorAsync(http, refusal.Why, refusal.Message);
        }
        catch (HttpStatusException refusal)
        {
            await HttpFailure.WriteErrorAsync(http, refusal.Why, refusal.Message, refusal.Status);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort();
        }
    }

    private static async Task<LoginRequest> ReadAsync(HttpContext http)
    {
        if (!HttpCaller.IsPrivate(http))
            throw new EosException(Errno.AccessDenied, "logins from another machine require TLS: use https");
        try
        {
            return
                http.Request.ContentLength is > 0 and <= MaxBodyBytes
                && await JsonSerializer.DeserializeAsync<LoginRequest>(
                    http.Request.Body,
                    JsonSerializerOptions.Web,
                    http.RequestAborted
                )
                    is { } request
                ? request
                : throw new JsonException();
        }
        catch (JsonException)
        {
            throw new EosException(Errno.Invalid, "invalid login request; this path is for 'eos login'");
        }
    }

    private async Task<object> LogInAsync(HttpContext http, LoginRequest request)
    {
        if (request is { Password: null, DeviceCode: null })
        {
            logins.Throttle.CountProviderRequest(http);
            return await logins.Provider.StartDeviceAsync(http.RequestAborted);
        }
        var poll = request.DeviceCode is { } code ? await PollAsync(http, code) : null;
        if (poll is { Identity: null })
            return new { Pending = true, poll.SlowDown };
        var user = await VerifyAsync(http, request, poll?.Identity);
        if (request is { Replacement: { } replacement, DeviceCode: null })
            user = await logins.ChangePasswordAsync(http, user, replacement);
        return new
        {
            Login = await logins.BeginLoginAsync(http, user, request.Label ?? ""),
            User = user.Name,
            user.Home,
        };
    }

    private async Task<DevicePoll> PollAsync(HttpContext http, string code)
    {
        var grant = logins.Provider.OpenDeviceCode(code)
            ?? throw SingleSignOn.Failed("the device code has expired or is not valid; log in again");
        return logins.Throttle.MayPoll(grant)
            ? await logins.Provider.PollDeviceAsync(grant, http.RequestAborted)
            : new(null, SlowDown: true);
    }

    /// <param name="identity">Null unless the request has completed a single sign-on.</param>
    private async Task<VerifiedUser> VerifyAsync(HttpContext http, LoginRequest request, SignOnClaims? identity)
    {
        if (identity is not null)
            return await logins.BindAsync(http, identity, request.Invitation ?? "");
        return request.Invitation is { Length: > 0 } invitation
            ? await logins.AcceptAsync(http, invitation, request.Password!)
            : await logins.CheckPasswordAsync(http, request.User ?? "", request.Password!);
    }

    /// <summary>The body of a POST. Without a password or a device code, it starts the device flow.</summary>
    /// <param name="Label">The name of the login in the list of credentials.</param>
    /// <param name="Replacement">The password that replaces the given one before the login.</param>
    private sealed record LoginRequest(
        string? User,
        string? Password,
        string? Invitation,
        string? DeviceCode,
        string? Label,
        string? Replacement
    );
}
