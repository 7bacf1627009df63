using System.Security.Cryptography;
using ADRaffy.ENSNormalize;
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

/// <summary>A user who has just been authenticated.</summary>
/// <param name="Credential">The id of the credential used.</param>
internal sealed record VerifiedUser(string Name, string Credential, string Home);

/// <summary>Verifies users' passwords, invitations and single sign-ons, and creates their logins.</summary>
internal sealed class AccountLogins(HttpSettings settings, Func<EosClient> node, ILogger log) : IDisposable
{
    private const int MinPasswordLength = 8,
        MaxPasswordLength = 256,
        MaxNameLength = 64;

    /// <summary>PBKDF2 with HMAC-SHA512, with the iteration count that OWASP recommends.</summary>
    private readonly PasswordHasher<string> _hasher = new(
        Options.Create(new PasswordHasherOptions { IterationCount = 210_000 })
    );

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    private readonly Lazy<LoginThrottle> _throttle = new();
    private readonly Lazy<SingleSignOn>? _provider = settings.Oidc is null ? null : new(() => new(settings, log));

    private readonly FailedLogins _failures = new(SystemClock.Instance, line => log.LogWarning("{Line}", line));

    public bool HasSingleSignOn => _provider is not null;

    /// <summary>The single sign-on provider.</summary>
    /// <exception cref="EosException">ENOTSUP: none is configured.</exception>
    public SingleSignOn Provider =>
        _provider?.Value ?? throw new EosException(Errno.NotSupported, "this instance has no single sign-on");

    public LoginThrottle Throttle => _throttle.Value;

    /// <summary>A hash to verify for unknown users, so that response times do not reveal which users exist.</summary>
    private string DecoyHash => field ??= _hasher.HashPassword("", Passwords.Create());

    public Task<VerifiedUser> CheckPasswordAsync(HttpContext http, string user, string password) =>
        Throttle.RunAsync(http, user[..Math.Min(user.Length, MaxNameLength)], () =>
            LogFailureAsync(http, "password", () => VerifyAsync(http, user, password), user)
        );

    /// <summary>Returns the user of an invitation, which stays valid.</summary>
    public Task<VerifiedUser> FindInvitedAsync(HttpContext http, string code) =>
        WithInvitationAsync(http, code, () => SendCommandAsync(http, "invited", "", ("code", code)));

    /// <summary>Redeems an invitation and sets its user's password.</summary>
    public Task<VerifiedUser> AcceptAsync(HttpContext http, string code, string password) =>
        WithInvitationAsync(http, code, () =>
            SendCommandAsync(http, "accept", "", ("code", code), ("hash", Hash(password)))
        );

    public Task<VerifiedUser> ChangePasswordAsync(HttpContext http, VerifiedUser user, string password) =>
        Throttle.RunAsync(http, user.Name, async () =>
            UserOf(
                await SendCommandAsync(
                    http,
                    "change",
                    user.Name,
                    ("credential", user.Credential),
                    ("hash", Hash(password))
                )
            )
        );

    /// <summary>Maps an external identity to its user, who may be created for it.</summary>
    /// <param name="invitation">Empty if the identity is already bound or matches a user's email address.</param>
    public async Task<VerifiedUser> BindAsync(HttpContext http, SignOnClaims identity, string invitation)
    {
        if (identity.Problem is GroupsProblem.TooLong or GroupsProblem.Omitted)
            log.LogWarning(
                "the groups of {Subject} are unknown: {Problem}",
                PlainText.Quoted(identity.Subject),
                SignOnRecords.Describe(identity.Problem)
            );

        var unused = (SignOnNames.UnusedOption, await FindUnusedNamesAsync(identity));
        var report = await LogFailureAsync(http, "sso", () =>
            RunCommandAsync(http, "bind", "", [.. identity.ToOptions(), unused, ("code", invitation)])
        );
        foreach (var change in report.Lines)
            log.LogInformation("account follows the provider: {Change}", PlainText.OneLine(change));
        return UserOf(report.Records.FirstOrDefault());
    }

    /// <summary>Runs a step of a login, and logs it if the credentials are rejected.</summary>
    /// <param name="user">The name or uid that the caller gave, or empty.</param>
    public async Task<T> LogFailureAsync<T>(HttpContext http, string method, Func<Task<T>> step, string user = "")
    {
        try
        {
            return await step();
        }
        catch (EosException denied) when (denied.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.KeyExpired)
        {
            _failures.Add(method, user, await settings.Names.ReadAsync(), HostOf(http), denied.Message);
            throw;
        }
    }

    /// <summary>Starts a console session and returns the value of its cookie.</summary>
    public async Task<string> BeginSessionAsync(HttpContext http, VerifiedUser user)
    {
        var (id, secret) = (RandomNumberGenerator.GetHexString(12, true), RandomNumberGenerator.GetHexString(40, true));
        await BeginAsync(http, user, id, secret, ("console", ""));
        return ConsoleSession.LoginOf(id, secret);
    }

    /// <summary>Creates a login and returns the credential that <c>eos login</c> stores.</summary>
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
            ? throw new EosException(Errno.TryAgain, "the user was changed during the request; try again")
            : new(record["name"]!, record["credential"]!, record["home"]!);

    private static string HostOf(HttpContext http) => CallerCredentials.HostOf(http.Connection.RemoteIpAddress!);

    /// <summary>
    /// Returns the Unicode forms in which a password may have been hashed. New hashes use the first, the composed one;
    /// earlier releases hashed the password as it was typed.
    /// </summary>
    internal static string[] FormsOf(string password) =>
        password.Length > 4 * MaxPasswordLength
            ? []
            : [.. new[] { ENSNormalize.NF.NFC(password), password, ENSNormalize.NF.NFD(password) }.Distinct()];

    private async Task<VerifiedUser> VerifyAsync(HttpContext http, string user, string password)
    {
        var found = await SendCommandAsync(http, "hash", user);
        var isRight = FormsOf(password)
            .Any(form =>
                _hasher.VerifyHashedPassword("", found?["hash"] ?? DecoyHash, form) != PasswordVerificationResult.Failed
            );
        return isRight && found is not null ? UserOf(found) : throw LoginVerbs.WrongPassword.ToException();
    }

    /// <summary>
    /// Lists the possible names for a new user that the system does not know. The gateway reads only the passwd and
    /// group files, so it would miss an account in LDAP. If the system does not answer, no name counts as unused.
    /// </summary>
    private async Task<string> FindUnusedNamesAsync(SignOnClaims identity)
    {
        if ((await settings.Names.ReadAsync()).Accounts.UserOfSubject(identity.Subject) is not null)
            return "";

        var unused = SignOnNames
            .Candidates(identity)
            .Where(name => (SystemUsers.Uid(name) ?? SystemUsers.Gid(name)) is null);
        try
        {
            return await Task.Run(() => string.Join(' ', unused)).WaitAsync(LookupTimeout);
        }
        catch (TimeoutException)
        {
            log.LogWarning("the system's user database does not answer, so this sign-on cannot create a user");
            return "";
        }
    }

    private Task<VerifiedUser> WithInvitationAsync(HttpContext http, string code, Func<Task<AdminRecord?>> step)
    {
        var uid = code[..Math.Min(code.Length, MaxNameLength)].Split('.')[0];
        return Throttle.RunAsync(http, $"uid {uid}", async () =>
            UserOf(await LogFailureAsync(http, "invitation", step, uid))
        );
    }

    private string Hash(string password) =>
        FormsOf(password) is [{ Length: >= MinPasswordLength and <= MaxPasswordLength } composed, ..]
            ? _hasher.HashPassword("", composed)
            : throw new EosException(
                Errno.Invalid,
                $"a password must have {MinPasswordLength} to {MaxPasswordLength} characters"
            );

    private Task<AdminRecord?> BeginAsync(
        HttpContext http,
        VerifiedUser user,
        string id,
        string secret,
        (string, string) kind
    ) =>
        LogFailureAsync(
            http,
            user.Credential.StartsWith(CredentialIds.SingleSignOn, StringComparison.Ordinal) ? "sso" : "password",
            () =>
                SendCommandAsync(
                    http,
                    "begin",
                    user.Name,
                    ("credential", user.Credential),
                    ("id", id),
                    ("digest", Passwords.DigestOf(secret)),
                    kind
                ),
            user.Name
        );

    private async Task<AdminRecord?> SendCommandAsync(
        HttpContext http,
        string verb,
        string user,
        params (string Key, string Value)[] options
    ) => (await RunCommandAsync(http, verb, user, options)).Records.FirstOrDefault();

    private async Task<Report> RunCommandAsync(
        HttpContext http,
        string verb,
        string user,
        (string Key, string Value)[] options
    )
    {
        var own = CallerResolver.RootClient(node(), "login");
        return await own.AdministerAsync(
            "login",
            verb,
            [user],
            [new("host", HostOf(http)), .. options.Select(option => KeyValuePair.Create(option.Key, option.Value))],
            http.RequestAborted
        );
    }
}
