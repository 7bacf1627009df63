using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Eos.Host.Http;

/// <summary>
/// Ends connections whose clients no longer take what is sent to them: their downloads hold a file, a transfer and
/// memory. A write of the server completes only when half of its buffer is gone, which says little of a slow client;
/// the kernel knows how many bytes the other side has acknowledged. A silent connection is probed by TCP keepalive, so
/// that it ends when the machine at its other end is gone.
/// </summary>
/// <remarks>On other systems than Linux only the average rate (`eos.http.min-rate`) counts.</remarks>
internal sealed class StalledReaders : IAsyncDisposable
{
    private readonly ConcurrentDictionary<Socket, Watched> _connections = new();
    private readonly TimeSpan _timeout;
    private readonly PeriodicTimer _timer;
    private readonly Task _looking;

    public StalledReaders(TimeSpan timeout)
    {
        _timeout = timeout;
        _timer = new PeriodicTimer(timeout / TakenBytes.MaxPolls);
        _looking = LookAsync();
    }

    /// <summary>Watches a connection as long as it is served.</summary>
    public Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        return socket is null ? next(connection) : WatchAsync(socket, Abort, () => next(connection));

        void Abort() =>
            connection.Abort(
                new ConnectionAbortedException($"the client has taken nothing for {_timeout.TotalSeconds:0} s")
            );
    }

    /// <summary>The same for a plain socket.</summary>
    public async Task WatchAsync(Socket socket, Action abort, Func<Task> serve)
    {
        KeepAlive(socket);
        if (OperatingSystem.IsLinux())
            _connections[socket] = new Watched(abort, default);
        try
        {
            await serve();
        }
        finally
        {
            _connections.TryRemove(socket, out _);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _looking;
    }

    /// <summary>A machine that is gone is noticed after twice the timeout.</summary>
    private void KeepAlive(Socket socket)
    {
        const int probes = 4;
        const int maxSeconds = short.MaxValue; // Linux takes no more
        var seconds = (int)Math.Clamp(_timeout.TotalSeconds, probes, maxSeconds);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, seconds / probes);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, probes);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // the connection has ended already
        }
    }

    private async Task LookAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            foreach (var (socket, watched) in _connections)
            {
                if (TcpProgress.Read(socket) is not { } progress)
                    continue;
                var taken = watched.Taken.After(progress);
                _connections.TryUpdate(socket, watched with { Taken = taken }, watched);
                if (taken.IsStalled)
                    watched.Abort();
            }
        }
    }

    private sealed record Watched(Action Abort, TakenBytes Taken);
}

/// <summary>
/// What a client has taken so far, and at how many looks in a row it had taken no more although there was something
/// to take. Pure.
/// </summary>
internal readonly record struct TakenBytes(ulong Acknowledged, int IdleLooks)
{
    public const int MaxPolls = 4;

    public bool IsStalled => IdleLooks >= MaxPolls;

    public TakenBytes After(TcpProgress now)
    {
        var isIdle = now.IsWaiting && now.Acknowledged == Acknowledged;
        return new TakenBytes(now.Acknowledged, isIdle ? IdleLooks + 1 : 0);
    }
}

/// <summary>How far the other side of a TCP connection has taken what was sent.</summary>
/// <param name="Acknowledged">Bytes that it has confirmed since the connection began.</param>
/// <param name="IsWaiting">There are more for it, sent or not.</param>
internal readonly record struct TcpProgress(ulong Acknowledged, bool IsWaiting)
{
    // Linux's struct tcp_info (linux/tcp.h), which only grows at its end
    private const int Tcp = 6,
        Info = 11,
        Unacknowledged = 24,
        BytesAcknowledged = 120,
        NotSent = 144,
        Length = 148;

    /// <summary>Null: the connection is closed, or the kernel does not say.</summary>
    public static TcpProgress? Read(Socket socket)
    {
        Span<byte> info = stackalloc byte[Length];
        try
        {
            if (socket.GetRawSocketOption(Tcp, Info, info) < Length)
                return null;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return null;
        }

        var isWaiting = ReadUInt32(info, Unacknowledged) > 0 || ReadUInt32(info, NotSent) > 0;
        return new TcpProgress(BitConverter.ToUInt64(info[BytesAcknowledged..]), isWaiting);
    }

    private static uint ReadUInt32(ReadOnlySpan<byte> info, int offset) => BitConverter.ToUInt32(info[offset..]);
}
