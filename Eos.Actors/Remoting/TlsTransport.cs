using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// An Akka.Remote transport that uses mutual TLS (<see cref="Credentials"/>). It replaces Akka's own transport, which
/// terminates its actor system when it rejects a node that it connects to, so that one node with a wrong key would stop
/// all others.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsTransport : Transport
{
    /// <summary>The host name prefix of systems that do not listen.</summary>
    public const string ClientPrefix = "client-";

    private const string Scheme = "tcp";

    /// <summary>
    /// The placeholder port in the address of a system that does not listen. It is never connected to.
    /// </summary>
    private const int NoPort = 1;

    /// <summary>The max number of incoming connections that may be unauthenticated at the same time.</summary>
    private const int MaxUnauthenticated = 256;

    /// <summary>Clients with a retired key are kept for one to two intervals, so <c>key retire</c> can reply.</summary>
    private static readonly TimeSpan RetiredKeyCheckInterval = TimeSpan.FromSeconds(5);

    private readonly TransportSettings _settings;
    private readonly Credentials _credentials;
    private readonly ILoggingAdapter _log;
    private readonly RejectedConnectionLog _rejections;
    private readonly DirectLanes _lanes;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<TlsLink, bool> _links = new(ReferenceEqualityComparer.Instance);
    private Address _local = Address.AllSystems;
    private LinkMetrics? _metrics;
    private Socket? _listener;
    private int _unauthenticated;

    /// <summary>Called by Akka, which finds this class through <c>transport-class</c>.</summary>
    /// <exception cref="ConfigurationException">A setting or the certificate file can't be used.</exception>
    public TlsTransport(ActorSystem system, Config config)
        : this(system, config, Credentials.From(system.Settings.Config, KeyRing.Find(system))) { }

    internal TlsTransport(ActorSystem system, Config config, Credentials credentials)
    {
        System = system;
        Config = config;
        SchemeIdentifier = Scheme;
        _settings = TransportSettings.From(config);
        _credentials = credentials;
        _log = Logging.GetLogger(system, typeof(TlsTransport));
        _lanes = DirectLanes.Find(system);
        _rejections = new RejectedConnectionLog(_log, BootClock.Instance);
    }

    public override long MaximumPayloadBytes => _settings.MaxFrameSize;

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var associations = new TaskCompletionSource<IAssociationEventListener>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        if (_settings.IsClient)
        {
            _local = new Address(Scheme, System.Name, $"{ClientPrefix}{Guid.CreateVersion7():n}", NoPort);
        }
        else
        {
            _listener = await BindAsync().ConfigureAwait(false);
            _local = AddressOf(_listener);
            Supervise("the remoting listener", () => AcceptAsync(_listener, associations.Task));
            Supervise("the check for retired keys", CloseRetiredAsync);
        }
        _metrics = new LinkMetrics($"akka.{_local}");
        return (_local, associations);
    }

    /// <exception cref="InvalidAssociationException">Connecting or authentication failed.</exception>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var place = $"{remoteAddress.Host}:{remoteAddress.Port}";
        if (remoteAddress.Port is null or NoPort)
        {
            // If a client reconnects while Akka still has an endpoint for its old connection, Akka only reads the new
            // one and dials for each response. The client must connect once more.
            _lanes.To(place)?.Break();
            throw new InvalidAssociationException($"{place} can't be reached: it is a client that has disconnected");
        }
        Socket? socket = null;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            limit.CancelAfter(_settings.ConnectTimeout);
            socket = await HostSockets
                .ConnectAsync(remoteAddress.Host, remoteAddress.Port.Value, limit.Token)
                .ConfigureAwait(false);
            limit.CancelAfter(_settings.ConnectTimeout);
            var stream = await _credentials
                .ConnectAsync(
                    new NetworkStream(socket, ownsSocket: true),
                    CallerName.Encode(_local),
                    !_settings.IsClient,
                    limit.Token
                )
                .ConfigureAwait(false);
            if (!_settings.IsClient)
                await RequireCommonLevelAsync(stream, "").ConfigureAwait(false);
            return Track(
                new TlsLink(
                    _local,
                    remoteAddress,
                    stream,
                    socket,
                    _settings.MaxFrameSize,
                    _settings.ConnectTimeout,
                    _metrics!,
                    (from, frame) => _lanes.Receive(place, from, frame)
                ),
                place
            );
        }
        catch (ConnectionRejectedException refused)
        {
            _metrics?.Refused();
            _rejections.Write($"{place}, outgoing", refused.Message);
            throw new InvalidAssociationException($"no connection with {place}: {refused.Message}", refused);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or IOException)
        {
            socket?.Dispose();
            throw new InvalidAssociationException($"{place} can't be reached: {ErrorText.Of(e)}", e);
        }
    }

    /// <summary>Closes all connections after their queued messages are written.</summary>
    public override async Task<bool> Shutdown()
    {
        _listener?.Dispose();
        foreach (var link in _links.Keys)
            link.Disassociate("the actor system is shutting down", _log);
        await Task.WhenAll(_links.Keys.Select(link => link.Closed)).ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        _metrics?.Dispose();
        return true;
    }

    private async Task<Socket> BindAsync()
    {
        var host = _settings.Hostname;
        var ip =
            host is "" or "0.0.0.0" ? IPAddress.Any
            : IPAddress.TryParse(host, out var literal) ? literal
            : (await Dns.GetHostAddressesAsync(host).ConfigureAwait(false))
                .OrderBy(a => a.AddressFamily != AddressFamily.InterNetwork)
                .First();
        var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (ip.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            // Do not set ReuseAddress: .NET then also sets SO_REUSEPORT, and two systems could share the port.
            socket.Bind(new IPEndPoint(ip, _settings.Port));
            socket.Listen(_settings.Backlog);
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new RemoteTransportException($"remoting can't listen at {ip}:{_settings.Port}: {ErrorText.Of(e)}", e);
        }
    }

    private Address AddressOf(Socket listener)
    {
        var host =
            _settings.PublicHostname.Length > 0 ? _settings.PublicHostname
            : _settings.Hostname.Length > 0 ? _settings.Hostname
            : Dns.GetHostName();
        return new Address(
            Scheme,
            System.Name,
            host,
            _settings.PublicPort > 0 ? _settings.PublicPort : ((IPEndPoint)listener.LocalEndPoint!).Port
        );
    }

    private void Supervise(string name, Func<Task> loop) =>
        _ = BackgroundLoop.RunAsync(name, loop, _log.Error, _stopping.Token);

    private async Task AcceptAsync(Socket listener, Task<IAssociationEventListener> associations)
    {
        var engine = await associations.ConfigureAwait(false);
        while (true)
        {
            try
            {
                var socket = await listener.AcceptAsync(_stopping.Token).ConfigureAwait(false);
                _ = HandleIncomingAsync(socket, engine);
            }
            catch (Exception e)
                when (e is ObjectDisposedException or OperationCanceledException
                    || e is SocketException { SocketErrorCode: SocketError.OperationAborted }
                )
            {
                return;
            }
            catch (SocketException e)
            {
                // The caller has already disconnected, or there are too many open files. The next accept may succeed.
                _log.Warning("a connection could not be accepted: {0}", e.Message);
                using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
                await pause.WaitForNextTickAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Authenticates an incoming connection for Akka. Any error closes only this connection.</summary>
    private async Task HandleIncomingAsync(Socket socket, IAssociationEventListener engine)
    {
        var caller = "an unknown address";
        try
        {
            if (Interlocked.Increment(ref _unauthenticated) > MaxUnauthenticated)
                throw new ConnectionRejectedException("too many connections are being opened");
            var remote = (IPEndPoint)socket.RemoteEndPoint!;
            if (remote.Address.IsIPv4MappedToIPv6)
                remote.Address = remote.Address.MapToIPv4();
            caller = remote.Address.ToString();
            socket.NoDelay = true;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            limit.CancelAfter(_settings.ConnectTimeout);
            if (!await IsCompatiblePeerAsync(socket, limit.Token).ConfigureAwait(false))
                return;

            var stream = await _credentials
                .AcceptAsync(new NetworkStream(socket, ownsSocket: true), limit.Token)
                .ConfigureAwait(false);
            var place = CallerName.Read(stream.TargetHostName);
            if (IsNodeAddress(place))
                await RequireCommonLevelAsync(stream, place).ConfigureAwait(false);
            var address = new Address(Scheme, System.Name, remote.Address.ToString(), remote.Port);
            var link = new TlsLink(
                _local,
                address,
                stream,
                socket,
                _settings.MaxFrameSize,
                _settings.ConnectTimeout,
                _metrics!,
                (from, frame) => _lanes.Receive(place, from, frame)
            );
            engine.Notify(new InboundAssociation(Track(link, place)));
        }
        catch (Exception e)
        {
            socket.Dispose();
            if (_stopping.IsCancellationRequested)
                return;
            _metrics?.Refused();
            if (e is ConnectionRejectedException { Caller.Length: > 0 } refused)
                caller = $"{refused.Caller} ({caller})";
            _rejections.Write(
                $"{caller}, incoming",
                e is OperationCanceledException ? "it did not authenticate in time" : e.Message
            );
        }
        finally
        {
            Interlocked.Decrement(ref _unauthenticated);
        }
    }

    private static async Task<bool> IsCompatiblePeerAsync(Socket socket, CancellationToken cancel)
    {
        switch (await EarlierVersion.PeekAsync(socket, cancel).ConfigureAwait(false))
        {
            case EarlierVersion.PreambleKind.Question:
                socket.Dispose();
                return false;
            case EarlierVersion.PreambleKind.EarlierVersion:
                await EarlierVersion.SendRejectionAsync(socket, cancel).ConfigureAwait(false);
                throw new ConnectionRejectedException(
                    "it runs an earlier version of Eos: stop all nodes, then start them with one version"
                );
            default:
                return true;
        }
    }

    private static bool IsNodeAddress(string place) =>
        place.Length > 0 && !place.StartsWith(ClientPrefix, StringComparison.Ordinal);

    private static async Task RequireCommonLevelAsync(SslStream stream, string caller)
    {
        if (MessageLevels.AreAgreed(stream))
            return;
        await stream.DisposeAsync().ConfigureAwait(false);
        throw new ConnectionRejectedException(MessageLevels.Mismatch) { Caller = caller };
    }

    /// <summary>Disconnects clients with retired keys. Nodes stay connected, to keep their sessions.</summary>
    private async Task CloseRetiredAsync()
    {
        using var timer = new PeriodicTimer(RetiredKeyCheckInterval);
        await using var ending = _stopping.Token.Register(timer.Dispose);
        List<TlsLink> retired = [];
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            // Akka must be notified of the close, or it would reply on the old connection when the client reconnects.
            retired.ForEach(link => link.Break());
            retired =
            [
                .. _links.Keys.Where(link => !link.IsBetweenNodes && _credentials.IsRetired(link.PeerCertificate)),
            ];
        }
    }

    /// <param name="place">The peer's <c>host:port</c>, or empty if it is unknown.</param>
    private TlsLink Track(TlsLink link, string place)
    {
        if (place.Length > 0)
            _ = _lanes.TrackAsync(place, link);
        _links[link] = true;
        _ = UntrackWhenClosedAsync(link);
        return link;
    }

    private async Task UntrackWhenClosedAsync(TlsLink link)
    {
        await link.Closed.ConfigureAwait(false);
        _links.TryRemove(link, out _);
    }
}
