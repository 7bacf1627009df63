using System.Collections.Concurrent;
using System.Net.Sockets;
using Eos.Kernel;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// Aborts connections whose clients stop reading, because their downloads hold a file, a transfer and memory. Progress
/// is taken from the kernel's count of acknowledged bytes: a write completes only when half of the buffer has drained,
/// which is too coarse for a slow client. TCP keepalive ends idle connections to dead hosts.
/// </summary>
/// <remarks>On systems other than Linux, only the average rate (<c>eos.http.min-rate</c>) is enforced.</remarks>
internal sealed class StalledReaders : IAsyncDisposable
{
    private readonly ConcurrentDictionary<Socket, Watched> _connections = new();
    private readonly TimeSpan _timeout;
    private readonly PeriodicTimer _timer;
    private readonly Task _polling;

    public StalledReaders(TimeSpan timeout, ILogger log)
    {
        _timeout = timeout;
        _timer = new PeriodicTimer(timeout / ClientReadProgress.MaxPolls);
        _polling = BackgroundLoop.RunAsync(
            "the check for stalled readers",
            PollAsync,
            (error, text) => log.LogError(error, "{Text}", text),
            CancellationToken.None
        );
    }

    /// <summary>Monitors a connection for as long as it is served.</summary>
    public Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        return socket is null ? next(connection) : WatchAsync(socket, Abort, () => next(connection));

        void Abort() =>
            connection.Abort(
                new ConnectionAbortedException($"the client has not read any data for {_timeout.TotalSeconds:0} s")
            );
    }

    /// <summary>Monitors a plain socket for as long as it is served.</summary>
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
        await _polling;
    }

    /// <summary>Enables TCP keepalive, which detects a dead host after twice the timeout.</summary>
    private void KeepAlive(Socket socket)
    {
        const int probes = 4;
        const int maxSeconds = short.MaxValue; // the limit on Linux
        var seconds = (int)Math.Clamp(_timeout.TotalSeconds, probes, maxSeconds);
        try
        {
            new TcpKeepAlive(seconds, seconds / probes, probes).ApplyTo(socket);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    private async Task PollAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            foreach (var (socket, watched) in _connections)
            {
                if (TcpProgress.Read(socket) is not { } progress)
                    continue;
                var taken = watched.Progress.After(progress);
                _connections.TryUpdate(socket, watched with { Progress = taken }, watched);
                if (taken.IsStalled)
                    watched.Abort();
            }
        }
    }

    private sealed record Watched(Action Abort, ClientReadProgress Progress);
}

/// <summary>
/// The bytes that a client has acknowledged, and the number of consecutive polls without progress while data was
/// pending.
/// </summary>
internal readonly record struct ClientReadProgress(ulong Acknowledged, int IdlePolls)
{
    public const int MaxPolls = 4;

    public bool IsStalled => IdlePolls >= MaxPolls;

    public ClientReadProgress After(TcpProgress now)
    {
        var isIdle = now.IsWaiting && now.Acknowledged == Acknowledged;
        return new ClientReadProgress(now.Acknowledged, isIdle ? IdlePolls + 1 : 0);
    }
}

/// <summary>The send progress of a TCP connection.</summary>
/// <param name="Acknowledged">The total number of bytes that the peer has acknowledged.</param>
/// <param name="IsWaiting">Whether any data is unsent or unacknowledged.</param>
internal readonly record struct TcpProgress(ulong Acknowledged, bool IsWaiting)
{
    // Option ids and offsets for struct tcp_info (linux/tcp.h), which only grows at its end.
    private const int Tcp = 6,
        Info = 11,
        Unacknowledged = 24,
        BytesAcknowledged = 120,
        NotSent = 144,
        Length = 148;

    /// <summary>Reads TCP_INFO. Returns null if the connection is closed or the kernel lacks the fields.</summary>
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
