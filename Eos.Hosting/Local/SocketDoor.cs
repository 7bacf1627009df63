using System.ComponentModel;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Local;

/// <summary>A node's Unix socket endpoint for local users. The kernel supplies the caller's identity.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SocketDoor : IAsyncDisposable
{
    private static readonly UnixFileMode ReadWriteForAll = (UnixFileMode)Modes.Parse("666");

    private readonly Socket _listener;
    private readonly ActorSystem _system;
    private readonly ClientConnectionHandler _clients;
    private readonly SocketSettings _settings;
    private readonly CancellationTokenSource _ended = new();
    private readonly SemaphoreSlim _clientSlots;
    private readonly Task _listening;

    private SocketDoor(
        Socket listener,
        ActorSystem system,
        ClientConnectionHandler clients,
        SocketSettings settings,
        string path
    )
    {
        _listener = listener;
        _system = system;
        _clients = clients;
        _settings = settings;
        Path = path;
        _clientSlots = new SemaphoreSlim(settings.MaxClients);
        _listening = BackgroundLoop.RunAsync($"the listener at {path}", ListenAsync, system.Log.Error, _ended.Token);
    }

    public string Path { get; }

    /// <summary>
    /// Opens the socket. Returns null if it is disabled or cannot be created, which is logged; the node runs without
    /// it.
    /// </summary>
    /// <param name="usual">The default path, used when the settings select the data folder.</param>
    /// <param name="key">Returns the key that signs tickets.</param>
    public static SocketDoor? Open(
        ActorSystem system,
        IActorRef gateway,
        SocketSettings settings,
        string usual,
        Func<byte[]> key,
        IClock clock
    ) =>
        Open(
            system,
            new ClientConnectionHandler(system, gateway, TicketKeys.Of(key), settings.TicketLife, clock),
            settings,
            usual
        );

    internal static SocketDoor? Open(
        ActorSystem system,
        ClientConnectionHandler clients,
        SocketSettings settings,
        string defaultValue
    )
    {
        if (settings.Path == SocketSettings.Off || !OperatingSystem.IsLinux())
            return null; // Peer credentials are available only on Linux.
        var path = settings.Path == SocketSettings.InData ? defaultValue : settings.Path;
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: > 0 })
                throw new IOException("the path exists and is not a socket");
            File.Delete(path); // Left by an earlier run; the data folder's lock excludes a second node.
            listener.Bind(new UnixDomainSocketEndPoint(path));
            File.SetUnixFileMode(path, ReadWriteForAll);
            listener.Listen();
            return new SocketDoor(listener, system, clients, settings, path);
        }
        catch (Exception e)
            when (e is SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            listener.Dispose();
            system.Log.Warning("cannot open the Unix socket at {0}: {1}", path, e.Message);
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        _listener.Dispose();
        await _listening;
        File.Delete(Path);
    }

    private async Task ListenAsync()
    {
        while (true)
        {
            await _clientSlots.WaitAsync(_ended.Token).ConfigureAwait(false);
            var socket = await AcceptRetry.AcceptAsync(_listener.AcceptAsync, Warn, _ended.Token).ConfigureAwait(false);
            _ = ServeAsync(socket);
        }

        void Warn(string text) => _system.Log.Warning("cannot accept connections at {0}: {1}", Path, text);
    }

    private async Task ServeAsync(Socket socket)
    {
        try
        {
            using (socket)
            {
                var peer = NodeUser.Identify(socket);
                using var lease = _settings.Connections.Admit(ConnectionBudget.NameOf(CredentialsOf(peer).Identity)!);
                if (lease is null)
                    return;
                await using var stream = new NetworkStream(socket);
                await _clients
                    .RunAsync(stream, CredentialsOf(peer), lease.Rejection, _ended.Token)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception e)
            when (e
                    is OperationCanceledException
                        or SocketException
                        or IOException
                        or InvalidDataException
                        or OverflowException
            )
        {
            _system.Log.Debug("a connection on {0} was closed: {1}", Path, e.Message);
        }
        finally
        {
            _clientSlots.Release();
        }
    }

    private static CallerCredentials CredentialsOf(PeerUser peer) =>
        new("unix", "localhost", new ClientIdentity(Proof.UnixSocket, "") { User = (peer.Uid, peer.Gid) });
}
