using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Provides clients for processes with a WLCG token or a grid proxy. Each credential has its own client, and the
/// mount's caches answer only the client that has filled them, so no process gets more than its scopes allow.
/// </summary>
/// <param name="arePreferred">Whether a discovered credential counts even if the process has another identity.</param>
/// <param name="authority">A certificate authority to trust in addition to the system's, or null.</param>
internal sealed class GridLoginClients(
    IReadOnlyList<Uri> nodes,
    X509Certificate2? authority,
    string app,
    TimeSpan? timeout,
    bool arePreferred,
    Action<string> log
)
{
    /// <summary>How long the instance's answer about a login is reused.</summary>
    private static readonly TimeSpan CheckLifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ProcessLogin, Session> _sessions = [];
    private readonly ConditionalWeakTable<EosClient, Check<bool>> _anonymityChecks = [];

    /// <summary>The device of the mount itself, or null if it is unknown.</summary>
    public ulong? OwnDevice { get; set; }

    /// <summary>Returns the first discovered login that the instance accepts, or null if none counts.</summary>
    /// <param name="regular">The client that the process gets without a discovered login.</param>
    /// <exception cref="EosException">EACCES: a login is named or must be used, but none is accepted.</exception>
    public async ValueTask<ProcessLogin?> FindAsync(ProcessEnvironment process, uint uid, EosClient regular)
    {
        var isRequired = process.Find(GridCredential.PreferenceVariable) == "1";
        var isPreferred = isRequired || arePreferred;
        if (!isPreferred && IsKnownUser(regular))
            return null;

        var found = nodes.Any(GridLink.UsesTls)
            ? await ProcessLoginClients.ReadAsync(process.Pid, () => Discover(process, uid))
            : [];
        if (found.Count == 0 && !isRequired)
            return null;
        if (!isPreferred && !await IsNobodyAsync(regular))
            return null;

        foreach (var login in found)
        {
            if (await IsAcceptedAsync(SessionOf(login)))
                return login;
        }

        // The other identity may have more rights than the token that has just expired.
        return isPreferred || GridCredential.IsNamed(process.Find)
            ? throw new EosException(Errno.AccessDenied, $"process {process.Pid} has no valid token or proxy")
            : null;
    }

    /// <summary>Returns the client of a login that has a <see cref="ProcessLogin.Grid"/> credential.</summary>
    public EosClient ClientOf(ProcessLogin login) => SessionOf(login).Client;

    /// <summary>Forgets the unused logins. Their links have disconnected by themselves.</summary>
    public void RemoveUnused()
    {
        var now = BootClock.Instance.Now;
        foreach (var (login, session) in _sessions)
        {
            if (!session.Link.IsConnected && now - session.LastUsedAt > ProcessLoginClients.IdleTimeout)
                _sessions.Remove(login);
        }
    }

    private List<ProcessLogin> Discover(ProcessEnvironment process, uint uid)
    {
        var files = new ProcessFiles($"{process.Pid}", OwnDevice);
        return
        [
            .. GridCredential
                .Discover(process.Find, uid, path => files.Read(path, uid))
                .Select(credential => new ProcessLogin(uid, "", "", "")
                {
                    Grid = credential,
                    View = credential.Path.Length > 0 ? files.ViewOf(credential.Path) : "",
                }),
        ];
    }

    /// <summary>Reads a login's file through any process that sees it, as the first may have exited.</summary>
    private byte[]? ReadAgain(ProcessLogin login, string path) =>
        Directory
            .EnumerateDirectories("/proc")
            .Select(folder => folder["/proc/".Length..])
            .Where(name => name.All(char.IsAsciiDigit))
            .Prepend("self")
            .Select(process => new ProcessFiles(process, OwnDevice))
            .FirstOrDefault(files => files.ViewOf(path) == login.View)
            ?.Read(path, login.Uid);

    private Session SessionOf(ProcessLogin login)
    {
        // A session whose link has taken a renewed credential serves only the files that are already open.
        if (!_sessions.TryGetValue(login, out var session) || session.Link.Credential != login.Grid)
        {
            _sessions.Remove(login);
            ProcessLoginClients.RequireFreeLogin(_sessions.Keys, login.Uid);
            var link = new GridLink(nodes, login.Grid!, path => ReadAgain(login, path)) { Authority = authority };
            var client = new EosClient(link, Claim.Nobody with { App = app }, timeout);
            _sessions[login] = session = new Session(login.Uid, link, client);
        }

        session.LastUsedAt = BootClock.Instance.Now;
        return session;
    }

    /// <summary>Checks without a request whether a client is somebody, which saves the search for files.</summary>
    private bool IsKnownUser(EosClient client) =>
        (client.Claim.RoleUid ?? Claim.Nobody.Uid) != Claim.Nobody.Uid
        || (
            _anonymityChecks.TryGetValue(client, out var check)
            && check is { IsCurrent: true, Answer: { IsCompletedSuccessfully: true, Result: false } }
        );

    private Task<bool> IsNobodyAsync(EosClient client)
    {
        if (!_anonymityChecks.TryGetValue(client, out var check) || !check.IsCurrent)
            _anonymityChecks.AddOrUpdate(client, check = new(LoginProbe.IsNobodyAsync(client)));
        return check.Answer;
    }

    private async Task<bool> IsAcceptedAsync(Session session)
    {
        if (session.LastCheck is not { IsCurrent: true })
            session.LastCheck = new(LoginProbe.FindErrorAsync(session.Client, session.Link.Credential));
        var error = await session.LastCheck.Answer;
        if (error is not null && error != session.LastError)
            log($"uid {session.Uid}: {PlainText.OneLine(error)}");
        session.LastError = error;
        return error is null;
    }

    /// <summary>A question to the instance, which concurrent and later requests share.</summary>
    private sealed class Check<T>(Task<T> answer)
    {
        private readonly Instant _askedAt = BootClock.Instance.Now;

        public Task<T> Answer => answer;

        public bool IsCurrent =>
            !answer.IsCompleted
            || (answer.IsCompletedSuccessfully && BootClock.Instance.Now - _askedAt < CheckLifetime);
    }

    private sealed record Session(uint Uid, GridLink Link, EosClient Client)
    {
        public Instant LastUsedAt { get; set; }

        public Check<string?>? LastCheck { get; set; }

        /// <summary>The error that was logged last, or null if the login is accepted.</summary>
        public string? LastError { get; set; }
    }
}
