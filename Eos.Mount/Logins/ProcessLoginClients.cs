using System.Security.Cryptography.X509Certificates;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Provides clients for processes with their own credentials. They never use the mount's connection.</summary>
/// <param name="authority">A certificate authority to trust in addition to the system's, or null.</param>
internal sealed class ProcessLoginClients(
    IReadOnlyList<Uri> nodes,
    X509Certificate2? authority,
    string app,
    TimeSpan? timeout,
    GridLoginClients grid
)
{
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private const int MaxPerUser = 256;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ProcessLogin, Session> _sessions = [];

    public EosClient Nobody => field ??= Connect(_ => null);

    public GridLoginClients Grid => grid;

    /// <summary>Runs a blocking read of a process's credentials on another thread.</summary>
    public static async Task<T> ReadAsync<T>(uint pid, Func<T> read)
    {
        try
        {
            return await Task.Run(read).WaitAsync(Timeout);
        }
        catch (TimeoutException)
        {
            throw new EosException(Errno.AccessDenied, $"timed out reading the credentials of process {pid}");
        }
    }

    /// <exception cref="EosException">EACCES: the user already has the max number of logins.</exception>
    public static void RequireFreeLogin(IEnumerable<ProcessLogin> logins, uint uid)
    {
        if (logins.Count(other => other.Uid == uid) >= MaxPerUser)
            throw new EosException(Errno.AccessDenied, $"uid {uid} has reached the limit of {MaxPerUser} logins");
    }

    /// <summary>Reads the environment of a process, and its credentials if it has any.</summary>
    public Task<(ProcessEnvironment Process, ProcessLogin? Login, byte[] Cache)> ReadAsync(uint pid, uint uid) =>
        ReadAsync(pid, () =>
        {
            var process = ProcessEnvironment.Read(pid);
            var found = ProcessLogin.Read(process, new ProcessFiles($"{pid}", grid.OwnDevice), uid);
            return (process, found?.Login, found?.Cache ?? Array.Empty<byte>());
        });

    /// <summary>Closes the connections that no request or open file has used recently.</summary>
    public async Task CloseUnusedAsync()
    {
        grid.RemoveUnused();
        var now = BootClock.Instance.Now;
        foreach (var (login, session) in _sessions.Where(one => now - one.Value.LastUsedAt > IdleTimeout).ToList())
        {
            session.StrongReference = null;
            if (!session.Client.TryGetTarget(out _) && _sessions.Remove(login) && session.Connection is { } own)
                await own.DisposeAsync();
        }
    }

    private EosClient Connect(Func<string, byte[]?> tickets) =>
        new(HttpLink.WithTickets(nodes, authority, tickets), Claim.Nobody with { App = app }, timeout);

    public EosClient ClientOf(ProcessLogin login, byte[] cache)
    {
        if (login.Grid is not null)
            return grid.ClientOf(login);

        if (!_sessions.TryGetValue(login, out var session))
        {
            RequireFreeLogin(_sessions.Keys, login.Uid);
            var connection = cache.Length > 0 ? Connect(host => Gssapi.TicketFor(host, cache)) : null;
            _sessions[login] = session = new Session(connection);
        }

        if (!session.Client.TryGetTarget(out var client))
        {
            var claim = Claim.Nobody with { App = app, Token = login.Token, Key = login.Key };
            session.Client.SetTarget(client = (session.Connection ?? Nobody).As(claim));
        }

        (session.StrongReference, session.LastUsedAt) = (client, BootClock.Instance.Now);
        return client;
    }

    /// <param name="Connection">The session's own connection, or null to use the anonymous one.</param>
    private sealed record Session(EosClient? Connection)
    {
        /// <summary>
        /// The client, which stays alive while <see cref="StrongReference"/> or an open file references it.
        /// </summary>
        public WeakReference<EosClient> Client { get; } = new(null!);

        public EosClient? StrongReference { get; set; }

        public Instant LastUsedAt { get; set; }
    }
}
