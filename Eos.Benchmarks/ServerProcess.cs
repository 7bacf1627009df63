using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Eos.Benchmarks;

/// <summary>A server process that a benchmark starts, with its memory and CPU usage.</summary>
internal sealed class ServerProcess : IAsyncDisposable
{
    private static readonly ConcurrentDictionary<int, bool> AssignedPorts = [];

    private readonly Process _process;

    private ServerProcess(Process process) => _process = process;

    public int Id => _process.Id;

    public long ResidentBytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>The user and system CPU time that the process has used so far.</summary>
    public TimeSpan CpuTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>The CPU time used so far by each component of an Eos node, in microseconds.</summary>
    private IReadOnlyDictionary<string, double> CpuByComponent => ThreadTimes.Of(_process.Id, CpuTime);

    /// <summary>Starts a program through the shell and redirects its output to a log file.</summary>
    public static ServerProcess Start(string program, string folder, string log, params string[] arguments)
    {
        Directory.CreateDirectory(folder);
        var args = string.Join(' ', new[] { program }.Concat(arguments).Select(a => $"'{a}'"));
        var start = new ProcessStartInfo("sh", ["-c", $"exec {args} > '{Path.Combine(folder, log)}' 2>&1"])
        {
            WorkingDirectory = folder,
        };
        return new ServerProcess(Process.Start(start)!);
    }

    public static bool Exists(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Any(folder => File.Exists(Path.Combine(folder, program)));

    /// <summary>Returns each port only once, because the server that got it may not be listening yet.</summary>
    public static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(l => l.Start());
        var ports = listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port).ToArray();
        listeners.ForEach(l => l.Stop());
        return [.. ports.Select(port => AssignedPorts.TryAdd(port, true) ? port : FreePorts(1)[0])];
    }

    /// <summary>Polls a condition until it is true, and times out after two minutes.</summary>
    public static async Task UntilAsync(Func<Task<bool>> question, string what)
    {
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await question())
        {
            if (clock.Elapsed > TimeSpan.FromMinutes(2))
                throw new TimeoutException($"timed out after two minutes waiting for {what}");
            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>Runs redis-benchmark and parses its CSV output.</summary>
    public static async Task<LoadResult> RedisBenchmarkAsync(
        int port,
        IReadOnlyList<string> arguments,
        int requests,
        IReadOnlyList<ServerProcess> servers
    )
    {
        var before = servers.Select(s => s.CpuByComponent).ToList();
        var lines = (await RunAsync("redis-benchmark", ["-p", $"{port}", .. arguments])).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
        var row = lines.LastOrDefault(l => l.StartsWith('"') && !l.StartsWith("\"test\"", StringComparison.Ordinal))
            ?? throw new InvalidOperationException(string.Join('\n', lines));
        var figures = row.Split("\",\"")[^7..]
            .Select(f => double.Parse(f.Trim('"'), CultureInfo.InvariantCulture))
            .ToArray();
        var parts = servers
            .Select((s, i) => s.CpuByComponent.ToDictionary(p => p.Key, p => (p.Value - before[i][p.Key]) / requests))
            .ToList();
        return new LoadResult(figures[0], figures[3], figures[5], [.. parts.Select(p => p.Values.Sum())])
        {
            CpuByComponent = parts,
        };
    }

    public static async Task<string> RunAsync(string program, params IEnumerable<string> arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        process.ErrorDataReceived += (_, _) => { };
        process.BeginErrorReadLine();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output;
    }

    public Task KillAsync()
    {
        _process.Kill();
        return _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }
}
