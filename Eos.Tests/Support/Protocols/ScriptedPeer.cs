using System.Net;
using System.Net.Sockets;

namespace Eos.Tests.Support;

/// <summary>A loopback server that runs a script on each connection, and then leaves it open and silent.</summary>
internal sealed class ScriptedPeer : IAsyncDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource _end = new();
    private readonly List<Socket> _sockets = [];
    private readonly Task _accepting = Task.CompletedTask;

    /// <param name="script">Null for a server with a full queue, which ignores connection attempts.</param>
    public ScriptedPeer(Func<Stream, CancellationToken, Task>? script)
    {
        _listener.ReceiveBufferSize = 4096;
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen(script is null ? 0 : 16);
        if (script is null)
            FillQueue();
        else
            _accepting = AcceptAsync(script);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _sockets.ForEach(socket => socket.Dispose());
        _listener.Dispose();
        _end.Dispose();
    }

    private void FillQueue()
    {
        var filler = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(filler);
        filler.Connect(_listener.LocalEndPoint!);
    }

    private async Task AcceptAsync(Func<Stream, CancellationToken, Task> script)
    {
        while (true)
        {
            var socket = await _listener.AcceptAsync(_end.Token);
            _sockets.Add(socket);
            _ = RunAsync(script, socket);
        }
    }

    /// <summary>A script fails when its client gives up, which is what the tests wait for.</summary>
    private async Task RunAsync(Func<Stream, CancellationToken, Task> script, Socket socket) =>
        await script(new NetworkStream(socket), _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
