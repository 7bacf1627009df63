using System.Security.Cryptography;
using Eos.Admin;
using Eos.Api;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>A user of the instance who has just shown a credential.</summary>
/// <param name="Credential">Its id.</param>
internal sealed record VerifiedUser(string Name, string Credential, string Home);

/// <summary>
/// Verifies the passwords, invitations and single sign-ons of the instance's users, and logs them in.
/// </summary>
internal sealed class AccountLogins(HttpSettings settings, Func<EosClient> node, ILogger log) : IDisposable
{
    private const int MinLength = 8,
        MaxLength = 256,
        MaxName = 64;

    /// <summary>PBKDF2 with HMAC-SHA512, as OWASP recommends it.</summary>
    private readonly PasswordHasher<string> _hasher = new(
        Options.Create(new PasswordHasherOptions { IterationCount = 210_000 })
    );

    private readonly Lazy<LoginThrottle> _throttle = new();
    private readonly Lazy<SingleSignOn>? _provider = settings.Oidc is null ? null : new(() => new(settings, log));

    public bool HasSingleSignOn => _provider is not null;

    /// <exception cref="EosException">ENOTSUP.</exception>
    public SingleSignOn Provider =>
        _provider?.Value ?? throw new EosException(Errno.NotSupported, "this instance has no single sign-on");

    public LoginThrottle Throttle => _throttle.Value;

    /// <summary>Is verified for a name that nobody has, so that the time of the answer tells nothing.</summary>
    private string Decoy => field ??= _hasher.HashPassword("", Passwords.Create());

    public Task<VerifiedUser> CheckPasswordAsync(HttpContext http, string user, string password) =>
        Throttle.RunAsync(http, user[..Math.Min(user.Length, MaxName)], async () =>
        {
            var found = await AskAsync(http, "hash", user);
            var isRight =
                password.Length <= MaxLength
                && _hasher.VerifyHashedPassword("", found?["hash"] ?? Decoy, password)
                    != PasswordVerificationResult.Failed;
            return isRight && found is not null
                ? UserOf(found)
                : throw new EosException(Errno.AccessDenied, LoginVerbs.WrongPassword);
        });

    /// <summary>Uses an invitation up, and gives its user the password.</summary>
    public Task<VerifiedUser> AcceptAsync(HttpContext http, string code, string password) =>
        Throttle.RunAsync(http, $"uid {code[..Math.Min(code.Length, MaxName)].Split('.')[0]}", async () =>
            UserOf(await AskAsync(http, "accept", "", ("code", code), ("hash", Hash(password))))
        );

    public Task<VerifiedUser> ChangePasswordAsync(HttpContext http, VerifiedUser user, string password) =>
        Throttle.RunAsync(http, user.Name, async () =>
            UserOf(await AskAsync(http, "change", user.Name, ("credential", user.Credential), ("hash", Hash(password))))
        );

    /// <param name="invitation">Empty: the identity is bound already, or a user has its email address.</param>
    public async Task<VerifiedUser> BindAsync(HttpContext http, ExternalIdentity identity, string invitation) =>
        UserOf(
            await AskAsync(
                http,
                "bind",
                "",
                ("subject", identity.Subject),
                ("email", identity.VerifiedEmail),
                ("code", invitation)
            )
        );

    /// <returns>The value of the console's cookie.</returns>
    public async Task<string> BeginSessionAsync(HttpContext http, VerifiedUser user)
    {
        var (id, secret) = (RandomNumberGenerator.GetHexString(12, true), RandomNumberGenerator.GetHexString(40, true));
        await BeginAsync(http, user, id, secret, ("console", ""));
        return ConsoleSession.LoginOf(id, secret);
    }

    /// <returns>The credential that `eos login` stores.</returns>
    public async Task<string> BeginLoginAsync(HttpContext http, VerifiedUser user, string label)
    {
        var login = LoginText.Create();
        await BeginAsync(http, user, LoginText.IdOf(login), login, ("label", label));
        return login;
    }

    public void Dispose()
    {
        if (_throttle.IsValueCreated)
            Throttle.Dispose();
        if (_provider is { IsValueCreated: true })
            Provider.Dispose();
    }

    private static VerifiedUser UserOf(AdminRecord? record) =>
        record is null
            ? throw new EosException(Errno.TryAgain, "the user has changed meanwhile")
            : new(record["name"]!, record["credential"]!, record["home"]!);

    private string Hash(string password) =>
        password.Length is >= MinLength and <= MaxLength
            ? _hasher.HashPassword("", password)
            : throw new EosException(Errno.Invalid, $"a password has {MinLength} to {MaxLength} characters");

    private Task<AdminRecord?> BeginAsync(
        HttpContext http,
        VerifiedUser user,
        string id,
        string secret,
        (string, string) kind
    ) =>
        AskAsync(
            http,
            "begin",
            user.Name,
            ("credential", user.Credential),
            ("id", id),
            ("digest", Passwords.DigestOf(secret)),
            ("host", CallerCredentials.HostOf(http.Connection.RemoteIpAddress!)),
            kind
        );

    private async Task<AdminRecord?> AskAsync(
        HttpContext http,
        string verb,
        string user,
        params (string Key, string Value)[] options
    )
    {
        var own = CallerResolver.OwnClient(node(), "login");
        var report = await own.AdministerAsync(
            "login",
            verb,
            [user],
            options.Select(option => KeyValuePair.Create(option.Key, option.Value)),
            http.RequestAborted
        );
        return report.Records.FirstOrDefault();
    }
}
