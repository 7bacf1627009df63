using System.Globalization;
using System.Net.Sockets;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// A Redis protocol client that sends one request at a time to the current leader and records the results. A -MOVED
/// reply means that nothing happened. After an error, a timeout or a lost connection, the outcome is unknown.
/// </summary>
internal sealed class HistoryClient(History history, IReadOnlyList<int> ports, HistoryClient.Work work) : IDisposable
{
    /// <summary>
    /// The workload: the number of keys of each kind, the pause between operations, and the response timeout.
    /// </summary>
    public sealed record Work(int Keys, TimeSpan Pause, TimeSpan Timeout, double Writes = 0.5);

    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(5);
    private readonly Random _random = new(history.NextSeed());
    private RespClient? _connection;
    private int _port = ports[history.NextSeed() % ports.Count];

    public async Task RunAsync(CancellationToken end)
    {
        using var pace = new PeriodicTimer(work.Pause > TimeSpan.Zero ? work.Pause : TimeSpan.FromMilliseconds(1));
        while (!end.IsCancellationRequested)
        {
            await RunOneAsync();
            if (work.Pause > TimeSpan.Zero && !end.IsCancellationRequested)
                await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    /// <summary>Runs one random operation on a random key.</summary>
    private Task RunOneAsync()
    {
        var key = _random.Next(work.Keys);
        var writes = _random.NextDouble() < work.Writes;
        return _random.Next(5) switch
        {
            0 => CountAsync($"chaos:c{key}"),
            1 or 2 when writes => WriteAsync($"chaos:h{key}/f", v => $"HSET chaos:h{key} f {v}"),
            1 or 2 => ReadAsync($"chaos:h{key}/f", $"HGET chaos:h{key} f"),
            _ when writes => WriteAsync($"chaos:r{key}", v => $"SET chaos:r{key} {v}"),
            _ => ReadAsync($"chaos:r{key}", $"GET chaos:r{key}"),
        };
    }

    private async Task WriteAsync(string key, Func<long, string> command)
    {
        var value = history.NextValue();
        var start = History.Now;
        switch (await AskAsync(command(value)))
        {
            case CommandOutcome.Nothing:
                break;
            case CommandOutcome.Answer { Text: "+OK" or ":1" or ":0" }:
                history.Wrote(key, value, start);
                break;
            default:
                history.MayHaveWritten(key, value, start);
                break;
        }
    }

    private async Task ReadAsync(string key, string command)
    {
        var start = History.Now;
        if (await AskAsync(command) is CommandOutcome.Answer { Text: var text } && (text == "nil" || text[0] == '$'))
            history.Read(key, text == "nil" ? 0 : long.Parse(text.AsSpan(1), CultureInfo.InvariantCulture), start);
    }

    private async Task CountAsync(string key)
    {
        var start = History.Now;
        switch (await AskAsync($"INCR {key}"))
        {
            case CommandOutcome.Nothing:
                break;
            case CommandOutcome.Answer { Text: [':', .. var number] }:
                history.Counted(key, long.Parse(number, CultureInfo.InvariantCulture), start);
                break;
            default:
                history.MayHaveCounted(key, start);
                break;
        }
    }

    /// <summary>
    /// Reads every register from the current node, which must be the leader. Returns false if a read fails.
    /// </summary>
    public async Task<bool> ReadAllAsync()
    {
        for (var key = 0; key < work.Keys; key++)
        {
            var before = history.Acknowledged;
            await ReadAsync($"chaos:h{key}/f", $"HGET chaos:h{key} f");
            await ReadAsync($"chaos:r{key}", $"GET chaos:r{key}");
            if (history.Acknowledged < before + 2)
                return false;
        }
        return true;
    }

    private abstract record CommandOutcome
    {
        /// <summary>The operation has not taken effect and never will.</summary>
        public sealed record Nothing : CommandOutcome;

        public sealed record Unknown : CommandOutcome;

        public sealed record Answer(string Text) : CommandOutcome;
    }

    private async Task<CommandOutcome> AskAsync(string command)
    {
        try
        {
            _connection ??= await RespClient.ConnectAsync(_port).WaitAsync(work.Timeout);
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            await SwitchNodeAsync(ports[_random.Next(ports.Count)]);
            return new CommandOutcome.Nothing();
        }
        try
        {
            var answer = await _connection.AskAsync(command).WaitAsync(work.Timeout);
            if (answer.StartsWith("-MOVED", StringComparison.Ordinal))
            {
                await SwitchNodeAsync(
                    int.Parse(answer.AsSpan(answer.LastIndexOf(':') + 1), CultureInfo.InvariantCulture)
                );
                return new CommandOutcome.Nothing();
            }
            if (answer[0] is not ('-' or '<'))
                return new CommandOutcome.Answer(answer);
        }
        catch (Exception e)
            when (e is SocketException or TimeoutException or ObjectDisposedException or OperationCanceledException)
        {
            // The connection was lost or timed out, so the outcome is unknown.
        }
        await SwitchNodeAsync(ports[_random.Next(ports.Count)]);
        return new CommandOutcome.Unknown();
    }

    private async Task SwitchNodeAsync(int port)
    {
        _connection?.Dispose();
        _connection = null;
        _port = port;
        using var pause = new PeriodicTimer(Retry);
        await pause.WaitForNextTickAsync();
    }

    public void Dispose() => _connection?.Dispose();
}
