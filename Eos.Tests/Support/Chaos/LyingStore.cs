using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Eos.Tests.Support.Chaos;

/// <summary>The kind of fault that a <see cref="LyingStore"/> has.</summary>
internal enum Lie
{
    None = 0,

    /// <summary>Occasionally acknowledges a write without storing it.</summary>
    ForgetsWrites = 1,

    /// <summary>Occasionally returns the previous value.</summary>
    ReadsThePast = 2,

    /// <summary>Occasionally returns the same counter value twice.</summary>
    CountsTwice = 3,

    /// <summary>
    /// Occasionally fails a write, which may or may not be applied. This is valid and must not be reported.
    /// </summary>
    DoesNotKnow = 4,
}

/// <summary>A deliberately faulty in-memory Redis server, used to show that the harness detects violations.</summary>
internal sealed class LyingStore : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<Socket, bool> _open = new();
    private readonly Dictionary<string, (string? Value, string? Before)> _values = [];
    private readonly Lock _gate = new();
    private readonly Lie _lie;
    private readonly Random _random = new(7);

    public LyingStore(Lie lie)
    {
        _lie = lie;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose()
    {
        _listener.Stop();
        foreach (var socket in _open.Keys)
            socket.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptSocketAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The listener was stopped at the end of the test.
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        _open[socket] = true;
        try
        {
            using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true), Encoding.Latin1);
            while (await CommandAsync(reader) is { } args)
                await socket.SendAsync(Encoding.Latin1.GetBytes(Answer(args)));
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            // The client disconnected.
        }
        _open.TryRemove(socket, out _);
    }

    private static async Task<string[]?> CommandAsync(StreamReader reader)
    {
        if (await reader.ReadLineAsync() is not { } head)
            return null;
        var args = new string[int.Parse(head.AsSpan(1))];
        for (var i = 0; i < args.Length; i++)
        {
            await reader.ReadLineAsync();
            args[i] = await reader.ReadLineAsync() ?? throw new IOException("half a command");
        }
        return args;
    }

    private string Answer(string[] args)
    {
        lock (_gate)
        {
            var lies = _random.Next(100) == 0;
            var key = args[0] is "HSET" or "HGET" ? $"{args[1]}/{args[2]}" : args[1];
            var (value, before) = _values.GetValueOrDefault(key);
            switch (args[0])
            {
                case "GET" or "HGET":
                    var told = lies && _lie == Lie.ReadsThePast ? before : value;
                    return told is null ? "$-1\r\n" : $"${told.Length}\r\n{told}\r\n";
                case "INCR":
                    var next = (int.Parse(value ?? "0") + (lies && _lie == Lie.CountsTwice ? 0 : 1)).ToString();
                    _values[key] = (next, value);
                    return $":{next}\r\n";
                default:
                    var forgets =
                        lies && (_lie == Lie.ForgetsWrites || _lie == Lie.DoesNotKnow && _random.Next(2) == 0);
                    if (!forgets)
                        _values[key] = (args[^1], value);
                    return lies && _lie == Lie.DoesNotKnow ? "-ERR unavailable\r\n"
                        : args[0] == "SET" ? "+OK\r\n"
                        : ":1\r\n";
            }
        }
    }
}
