using System.Collections.Concurrent;
using System.ComponentModel;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Event;
using Eos.Host.Callers;
using Eos.Kernel;
using Eos.Kv;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Eos.Host.Resp;

/// <summary>A Redis protocol server. It manages client connections, and passes requests to the Raft group.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RespServer : IAsyncDisposable
{
    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);

    private const string NeedsTls =
        "DENIED this instance serves other machines only over TLS: use TLS, or ask an administrator for "
        + "'eos network plain on'";

    private const int SocketBuffer = 64 * 1024;
    private readonly ConcurrentDictionary<long, Connection> _connections = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ILoggingAdapter? _log;
    private readonly IConnectionListener _listener;
    private readonly List<Task> _loops = [];
    private long _lastConnectionId;
    private readonly ConcurrentQueue<Connection> _waiting = new();
    private long _rejected;
    private int _pendingHandshakes;
    private readonly RespTls? _tls;

    private RespServer(
        RespSettings settings,
        IGroup group,
        IClock clock,
        ILoggingAdapter? log,
        IConnectionListener listener,
        RespTls? tls,
        Password password
    )
    {
        Settings = settings;
        Group = group;
        Clock = clock;
        _log = log;
        _listener = listener;
        _tls = tls;
        Password = password;
        Statistics = new CommandStatistics(clock);
        ReservedMemory = new RespMemoryPool(ResumeWaitingConnections);
        Started = clock.Now;
    }

    public int Port => ((IPEndPoint)_listener.EndPoint).Port;

    /// <summary>The number of open connections.</summary>
    public int Clients => _connections.Count;

    /// <summary>
    /// The memory that all connections use for pending requests, unwritten replies, reservations for large replies,
    /// transactions and channel names.
    /// </summary>
    public long BacklogBytes => PendingMemory.Bytes + ReservedMemory.Bytes + SessionMemory.Bytes;

    internal RespSettings Settings { get; }

    internal IGroup Group { get; }

    internal IClock Clock { get; }

    internal Instant Started { get; }

    internal Password Password { get; }

    internal PubSub Hub { get; } = new();

    internal Monitors Monitors { get; } = new();

    internal PumpQueue Pumps { get; } = new();

    internal CommandStatistics Statistics { get; }

    internal RespMemoryPool PendingMemory { get; } = new();

    internal RespMemoryPool ReservedMemory { get; }

    internal RespMemoryPool SessionMemory { get; } = new();

    /// <summary>
    /// Whether half of the total backlog memory is in use, so that clients must wait until replies are written. The
    /// other half is for large replies.
    /// </summary>
    internal bool IsBacklogFull => PendingMemory.Bytes + SessionMemory.Bytes >= Settings.BacklogTotal / 2;

    internal ICollection<Connection> Connections => _connections.Values;

    internal long Received => Interlocked.Read(ref _lastConnectionId);

    internal long Rejected => Interlocked.Read(ref _rejected);

    /// <summary>Opens the port and starts accepting connections.</summary>
    /// <exception cref="IOException">The port is in use.</exception>
    /// <exception cref="Akka.Configuration.ConfigurationException">The password or certificate is invalid.</exception>
    public static async Task<RespServer> StartAsync(
        RespSettings settings,
        IGroup group,
        IClock clock,
        ILoggingAdapter? log,
        CancellationToken cancel
    )
    {
        var password = new Password(settings);
        var tls = settings.Tls is { } wanted ? new RespTls(wanted) : null;
        var place = new DefaultEndPoint(IPAddress.Parse(settings.Bind), settings.Port, "eos.resp.port")
        {
            BindSetting = "eos.resp.bind",
        };
        var options = new SocketTransportOptions
        {
            MaxReadBufferSize = SocketBuffer,
            MaxWriteBufferSize = SocketBuffer,
            UnsafePreferInlineScheduling = true,
            WaitForDataBeforeAllocatingBuffer = false, // Costs 4 KiB per connection, saves a system call per request.
            CreateBoundListenSocket = _ => Listen(place, settings.HasPortFallback),
        };
        var factory = new SocketTransportFactory(Options.Create(options), NullLoggerFactory.Instance);
        var listener = await factory.BindAsync(place, cancel).ConfigureAwait(false);
        var server = new RespServer(settings, group, clock, log, listener, tls, password);
        server.Supervise("the Redis listener", server.AcceptAsync);
        server.Supervise("the check of Redis clients", server.WatchAsync);
        server.Supervise("the protection of the Redis port", server.ProtectAsync);
        return server;
    }

    /// <summary>Sends the messages that a log entry has published to this node's subscribers.</summary>
    public void Publish(System.Collections.Immutable.ImmutableArray<Kv.Publication> publications) =>
        Hub.Publish(publications);

    /// <summary>Closes the port and every connection.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
            return;
        await _stop.CancelAsync().ConfigureAwait(false);
        await _listener.UnbindAsync().ConfigureAwait(false);
        foreach (var connection in Connections)
            connection.Abort();
        await Task.WhenAll(_loops).ConfigureAwait(false);
        await _listener.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>Registers a connection to be resumed when memory reserved for large replies is released.</summary>
    internal void AwaitReserve(Connection connection) => _waiting.Enqueue(connection);

    private void ResumeWaitingConnections()
    {
        for (var count = _waiting.Count; count > 0 && _waiting.TryDequeue(out var connection); count--)
            connection.Retry();
    }

    internal void LogError(Exception e, string what) => _log?.Error(e, what);

    /// <summary>Creates a listening socket with TCP keepalive, so that connections detect dead peers.</summary>
    private static Socket Listen(DefaultEndPoint place, bool fallsBack)
    {
        var socket = place.Listen(fallsBack);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        return socket;
    }

    private void Supervise(string name, Func<Task> loop) =>
        _loops.Add(BackgroundLoop.RunAsync(name, loop, LogError, _stop.Token));

    private async Task AcceptAsync()
    {
        while (await _listener.AcceptAsync(_stop.Token).ConfigureAwait(false) is { } accepted)
            _ = ServeAsync(accepted);
    }

    private async Task ServeAsync(ConnectionContext accepted)
    {
        using var lease = Settings.Connections.Admit(
            CallerCredentials.HostOf(((IPEndPoint)accepted.RemoteEndPoint!).Address)
        );
        try
        {
            if (lease is null)
                return;
            var tls = _tls ?? await ChooseTlsAsync(accepted, lease).ConfigureAwait(false);
            if (tls is null)
                await ServePlainAsync(accepted, lease).ConfigureAwait(false);
            else if (await OpenAsync(tls, accepted).ConfigureAwait(false) is { } stream)
            {
                await ServeAsync(accepted, stream, lease).ConfigureAwait(false);
                await stream.EndAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e)
            when (e
                    is OperationCanceledException
                        or IOException
                        or SocketException
                        or AuthenticationException
                        or TimeoutException
            )
        {
            // The client has disconnected, or its TLS handshake failed.
        }
        catch (Exception e)
        {
            LogError(e, "a Redis connection failed");
        }
        finally
        {
            await accepted.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns TLS with the node's certificate if the client begins with a handshake, or else null.</summary>
    private async Task<RespTls?> ChooseTlsAsync(ConnectionContext accepted, ConnectionBudget.Lease lease)
    {
        if (lease.Rejection is not null || Settings.NodeCertificate() is not { } certificate)
            return null;

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(Settings.HandshakeTimeout);
        try
        {
            var isSecure = await TlsRecords
                .StartsWithHandshakeAsync(accepted.Transport.Input, limit.Token)
                .ConfigureAwait(false);
            return isSecure ? new RespTls(certificate.OptionsFor, Settings.HandshakeTimeout) : null;
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            return null; // A pool of plain connections may be silent for any length of time.
        }
    }

    /// <summary>Serves a client without TLS. One on another machine is served only while that is allowed.</summary>
    private async Task ServePlainAsync(ConnectionContext accepted, ConnectionBudget.Lease lease)
    {
        var network = Settings.Network;
        var client = ((IPEndPoint)accepted.RemoteEndPoint!).Address;
        var isExempt = network.IsExempt(client, ((IPEndPoint)accepted.LocalEndPoint!).Address);
        var isReady = network.Ready.IsCompleted;
        var changed = isExempt ? CancellationToken.None : network.PlainChanged;
        if (!isExempt && !network.AllowsPlain)
        {
            await RejectAsync(accepted.Transport, isReady ? NeedsTls : RespErrors.Unavailable).ConfigureAwait(false);
            return;
        }

        using var registration = changed.Register(accepted.Abort);
        await ServeAsync(accepted, accepted.Transport, lease).ConfigureAwait(false);
    }

    private async Task RejectAsync(IDuplexPipe pipe, string error)
    {
        Interlocked.Increment(ref _rejected);
        new RespWriter(pipe.Output).Error(error);
        await pipe.Output.FlushAsync(_stop.Token).ConfigureAwait(false);
    }

    /// <summary>Performs the TLS handshake. Returns null if the connection limit has been reached.</summary>
    private async Task<RespTlsStream?> OpenAsync(RespTls tls, ConnectionContext accepted)
    {
        try
        {
            return Interlocked.Increment(ref _pendingHandshakes) + _connections.Count <= Settings.MaxClients
                ? await tls.OpenAsync(accepted.Transport, _stop.Token).ConfigureAwait(false)
                : null;
        }
        finally
        {
            Interlocked.Decrement(ref _pendingHandshakes);
        }
    }

    private async Task ServeAsync(ConnectionContext accepted, IDuplexPipe pipe, ConnectionBudget.Lease lease)
    {
        var connection = new Connection(
            this,
            pipe,
            Interlocked.Increment(ref _lastConnectionId),
            accepted.RemoteEndPoint,
            accepted.LocalEndPoint,
            () => accepted.Abort()
        );
        try
        {
            if (CheckAdmission(accepted.RemoteEndPoint, lease) is { } refusal)
            {
                await RejectAsync(pipe, refusal).ConfigureAwait(false);
                return;
            }
            _connections[connection.Session.Id] = connection;
            await connection.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            _connections.TryRemove(connection.Session.Id, out _);
        }
    }

    private string? CheckAdmission(EndPoint? remote, ConnectionBudget.Lease lease) =>
        _connections.Count >= Settings.MaxClients || lease.Rejection is not null ? "ERR max number of clients reached"
        : Password.AllowsConnection(remote) ? null
        : Password.IsRequiredOfAll ? "DENIED every client needs a password, but this node has none (eos.resp.password)"
        : "DENIED this node has no password (eos.resp.password), so it accepts only local clients (eos.resp.open)";

    private async Task ProtectAsync()
    {
        await Settings.Network.RedisProtected.WaitAsync(_stop.Token).ConfigureAwait(false);
        if (Password.RequireOfAll())
        {
            foreach (var connection in Connections)
                connection.Abort();
        }
        Settings.SaveProtection();
    }

    /// <summary>Periodically disconnects idle clients, and all subscribers if this member is not the leader.</summary>
    private async Task WatchAsync()
    {
        using var timer = new PollTimer(Settings.CheckInterval);
        while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
        {
            var isIdle = Clients == 0 && Settings.CheckInterval < IdleCheckInterval;
            timer.Interval = isIdle ? IdleCheckInterval : Settings.CheckInterval;
            Statistics.RollInterval();
            if (Group.View is { Leads: false } view)
                foreach (var subscriber in Hub.GetSubscribers())
                    subscriber.CloseWithError(view.Redirection);
            if (Settings.IdleTimeout == TimeSpan.Zero)
                continue;
            foreach (var connection in Connections)
                if (
                    connection.Backlog == 0
                    && connection.Session is { Subscriptions: 0, IsMonitor: false }
                    && Environment.TickCount64 - connection.LastActive > Settings.IdleTimeout.TotalMilliseconds
                )
                    connection.Abort();
        }
    }
}
