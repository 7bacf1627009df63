using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Provides clients for processes with their own credentials. They never use the mount's connection.</summary>
internal sealed class ProcessLoginClients(IReadOnlyList<Uri> nodes, string app, TimeSpan? timeout)
{
    private const int MaxPerUser = 256;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10),
        IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ProcessLogin, Session> _sessions = [];

    public EosClient Nobody => field ??= Connect(_ => null);

    /// <summary>Reads the credentials of a process, or returns null if it has none.</summary>
    public static async Task<(ProcessLogin Login, byte[] Cache)?> ReadAsync(uint pid, uint uid)
    {
        var reading = Task.Run(() => ProcessLogin.Read(pid, uid));
        try
        {
            return await reading.WaitAsync(Timeout);
        }
        catch (TimeoutException)
        {
            throw new EosException(Errno.AccessDenied, $"timed out reading the credentials of process {pid}");
        }
    }

    /// <summary>Closes the connections that no request or open file has used recently.</summary>
    public async Task CloseUnusedAsync()
    {
        var now = BootClock.Instance.Now;
        foreach (var (login, session) in _sessions.Where(one => now - one.Value.LastUsedAt > IdleTimeout).ToList())
        {
            session.StrongReference = null;
            if (!session.Client.TryGetTarget(out _) && _sessions.Remove(login) && session.Connection is { } own)
                await own.DisposeAsync();
        }
    }

    private EosClient Connect(Func<string, byte[]?> tickets) =>
        new(HttpLink.WithTickets(nodes, tickets), Claim.Nobody with { App = app }, timeout);

    public EosClient ClientOf(ProcessLogin login, byte[] cache)
    {
        if (!_sessions.TryGetValue(login, out var session))
        {
            if (_sessions.Keys.Count(other => other.Uid == login.Uid) >= MaxPerUser)
                throw new EosException(
                    Errno.AccessDenied,
                    $"uid {login.Uid} has reached the limit of {MaxPerUser} logins"
                );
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
