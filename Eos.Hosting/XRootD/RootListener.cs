using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>Serves a connection and aborts it if the client stops reading.</summary>
internal delegate Task WatchConnection(Socket socket, Action abort, Func<Task> serve);

/// <summary>
/// Accepts XRootD connections on a port. It uses sockets directly, because a web server's pipes add a copy and a thread
/// switch in each direction.
/// </summary>
internal sealed class RootListener
{
    private readonly ConcurrentDictionary<Socket, Task> _connections = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _aborting = new();
    private readonly RootPort _port;
    private readonly ConnectionBudget _budget;
    private readonly WatchConnection _watch;
    private readonly Task _accepting;

    public RootListener(Socket socket, RootPort port, ConnectionBudget budget, WatchConnection watch)
    {
        _budget = new ConnectionBudget(port.Settings.MaxConnections, parent: budget);
        _port = port;
        _watch = watch;
        Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        _accepting = Task.Run(() => AcceptAsync(socket));
    }

    public int Port { get; }

    /// <summary>Closes the port and lets running requests finish until the timeout expires.</summary>
    public async Task StopAsync(CancellationToken timeout)
    {
        await _stopping.CancelAsync();
        await _accepting;
        await Task.WhenAll(_connections.Values)
            .WaitAsync(timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _aborting.CancelAsync();
    }

    private async Task AcceptAsync(Socket socket)
    {
        using var listening = socket;
        await BackgroundLoop.RunAsync("the root:// listener", AdmitAllAsync, LogError, _stopping.Token);

        async Task AdmitAllAsync()
        {
            while (true)
                Admit(await AcceptRetry.AcceptAsync(listening.AcceptAsync, Warn, _stopping.Token));
        }

        void LogError(Exception error, string text) => _port.Log.LogError(error, "{Text}", text);

        void Warn(string text) => _port.Log.LogWarning("root://: cannot accept connections: {Text}", text);
    }

    private void Admit(Socket socket)
    {
        var max = _port.Settings.MaxConnections;
        if (_connections.Count >= max)
        {
            _port.Log.LogWarning("root://: rejected a connection because the limit of {Max} is reached", max);
            socket.Dispose();
            return;
        }
        if (_budget.Admit(CallerCredentials.HostOf(((IPEndPoint)socket.RemoteEndPoint!).Address)) is not { } lease)
        {
            socket.Dispose();
            return;
        }
        var serving = _connections[socket] = Task.Run(() => ServeAsync(socket, lease));
        serving.ContinueWith(_ => _connections.TryRemove(socket, out var _), TaskScheduler.Default);
    }

    private async Task ServeAsync(Socket socket, ConnectionBudget.Lease lease)
    {
        try
        {
            socket.NoDelay = true;
            var connection = new RootConnection(_port, socket, lease);
            await using var aborts = _aborting.Token.Register(connection.Abort);
            await _watch(socket, connection.Abort, () => connection.RunAsync(_stopping.Token));
        }
        catch (Exception fault)
        {
            _port.Log.LogError(fault, "a root:// connection failed");
        }
        finally
        {
            socket.Dispose();
            lease.Dispose();
        }
    }
}
