using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Eos.Tests.Support;

/// <summary>A TCP relay on loopback that a test can cut, stall or inject bytes into.</summary>
public sealed class Relay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<TcpClient, bool> _open = new();
    private TcpClient? _lastUp;
    private volatile TaskCompletionSource _flowing = Done();
    private int _target;
    private long _passed;
    private long _stallAt = long.MaxValue;
    private int _held;

    public Relay()
    {
        _listener.Start();
        _ = Accept();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The total number of relayed connections.</summary>
    public int Connections { get; private set; }

    /// <summary>The number of open sockets, two per connection.</summary>
    public int Open => _open.Count;

    public void To(int port) => _target = port;

    /// <summary>Closes all connections. New ones are still accepted.</summary>
    public void Cut()
    {
        foreach (var client in _open.Keys)
            Drop(client);
    }

    /// <summary>Blocks all traffic until <see cref="Resume"/> is called.</summary>
    public void Stall() => _flowing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Resume() => _flowing.TrySetResult();

    /// <summary>Forwards the given number of chunks, then stalls until <see cref="Resume"/> is called.</summary>
    public void StallAfter(int pieces) => Volatile.Write(ref _stallAt, Interlocked.Read(ref _passed) + pieces);

    /// <summary>Waits until the stalled relay is holding back a chunk.</summary>
    public Task Holds() => Eventually.True(() => Volatile.Read(ref _held) > 0, "the relay holds a piece");

    /// <summary>
    /// Waits until the given number of further chunks has passed in either direction. On an idle connection, these are
    /// heartbeats.
    /// </summary>
    public Task Passes(int pieces)
    {
        var goal = Interlocked.Read(ref _passed) + pieces;
        return Eventually.True(() => Interlocked.Read(ref _passed) >= goal, $"{pieces} pieces pass the relay");
    }

    /// <summary>Sends bytes to the target on the latest connection, as if from its client.</summary>
    public void Inject(byte[] bytes) => _lastUp!.GetStream().Write(bytes);

    private static TaskCompletionSource Done()
    {
        var done = new TaskCompletionSource();
        done.SetResult();
        return done;
    }

    private async Task Accept()
    {
        try
        {
            while (true)
            {
                var down = await _listener.AcceptTcpClientAsync();
                var up = new TcpClient();
                if (!await Reaches(up))
                {
                    down.Close();
                    continue;
                }
                Connections++;
                _lastUp = up;
                _open[up] = _open[down] = true;
                _ = Copy(down, up);
                _ = Copy(up, down);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The relay was disposed.
        }
    }

    /// <summary>Connects to the target. Returns false if it is not listening, such as during a restart.</summary>
    private async Task<bool> Reaches(TcpClient up)
    {
        try
        {
            await up.ConnectAsync(IPAddress.Loopback, _target);
            return true;
        }
        catch (SocketException)
        {
            up.Dispose();
            return false;
        }
    }

    private async Task Copy(TcpClient from, TcpClient to)
    {
        try
        {
            var buffer = new byte[64 * 1024];
            while (true)
            {
                var n = await from.GetStream().ReadAsync(buffer);
                if (n == 0)
                    break;
                if (Interlocked.Read(ref _passed) >= Interlocked.Read(ref _stallAt))
                {
                    Volatile.Write(ref _stallAt, long.MaxValue);
                    Stall();
                }
                if (!_flowing.Task.IsCompleted)
                    Interlocked.Increment(ref _held);
                await _flowing.Task;
                await to.GetStream().WriteAsync(buffer.AsMemory(0, n));
                Interlocked.Increment(ref _passed);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
            // One side closed. Both are dropped below.
        }
        Drop(from);
        Drop(to);
    }

    private void Drop(TcpClient client)
    {
        _open.TryRemove(client, out _);
        client.Close();
    }

    public void Dispose()
    {
        _listener.Stop();
        Cut();
    }
}
