using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// A qdb node in its own process, which can be killed, paused and restarted on the same folder and ports.
/// </summary>
internal sealed class QdbProcess(string name, string folder, int redis, IReadOnlyList<string> args) : IAsyncDisposable
{
    private readonly List<IReadOnlyCollection<string>> _runs = [];
    private NodeProcess? _process;

    public string Name => name;

    public string Folder => folder;

    /// <summary>The port of the node's Redis endpoint.</summary>
    public int Redis => redis;

    public bool Up => _process is not null;

    public bool Paused { get; private set; }

    public int Pid => _process!.Id;

    /// <summary>The machine for silent faults, or null outside of a chaos run that has them.</summary>
    public LoopbackMachine? Machine { get; init; }

    /// <summary>The Redis password in the node's keytab, or null if it has none.</summary>
    private string? Password =>
        Path.Combine(folder, "keytab") is var keytab && File.Exists(keytab)
            ? Eos.Client.Keytab.Read(keytab).GetString("eos.resp.password")
            : null;

    public void Start()
    {
        if (Up)
            return;
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        string[] arguments = [Child.PathOf("Eos.Host.dll"), "--data", folder, "--name", name, .. args];
        _process = Machine is null
            ? NodeProcess.Start(name, dotnet, arguments)
            : NodeProcess.Start(name, LoopbackMachine.Launcher, Machine.ArgumentsToRun([dotnet, .. arguments]));
        _runs.Add(_process.OutputLines);
    }

    /// <summary>Kills the process with SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (_process is not { } process)
            return;
        await process.Kill();
        await process.DisposeAsync();
        _process = null;
        Paused = false;
    }

    /// <summary>Sends SIGTERM and waits for a clean exit.</summary>
    public async Task StopAsync()
    {
        if (_process is not { } process)
            return;
        await process.Terminate();
        await process.DisposeAsync();
        _process = null;
    }

    /// <summary>The memory used by the process, in bytes, or 0 if it is not running.</summary>
    public long Memory => _process?.Memory ?? 0;

    /// <summary>The CPU time used by the process.</summary>
    public TimeSpan ProcessorTime => _process?.CpuTime ?? TimeSpan.Zero;

    /// <summary>Pauses the process with SIGSTOP.</summary>
    public void Pause()
    {
        _process?.Pause();
        Paused = Up;
    }

    public void Continue()
    {
        _process?.Continue();
        Paused = false;
    }

    /// <summary>Sends one command to this node only. Returns an empty string on a timeout or error.</summary>
    public async Task<string> AskAsync(string command, TimeSpan within)
    {
        try
        {
            using var client = await RespClient.ConnectAsync(redis).WaitAsync(within);
            if (Password is { } password)
                await client.AskAsync($"auth {password}").WaitAsync(within);
            return await client.AskAsync(command).WaitAsync(within);
        }
        catch (Exception e)
            when (e is System.Net.Sockets.SocketException or TimeoutException or OperationCanceledException)
        {
            return "";
        }
    }

    /// <summary>Returns one field of <c>raft-info</c>, or an empty string if it is missing.</summary>
    public Task<string> InfoAsync(string what) => LineAsync("raft-info", what);

    /// <summary>Returns the index of the last applied entry and the state digest at that index.</summary>
    public async Task<(string Applied, string Digest)> DigestAsync()
    {
        var info = await AskAsync("quarkdb-info", TimeSpan.FromSeconds(2));
        return (LineOf(info, "STATE-APPLIED"), LineOf(info, "STATE-DIGEST"));
    }

    private async Task<string> LineAsync(string command, string what) =>
        LineOf(await AskAsync(command, TimeSpan.FromSeconds(2)), what);

    private static string LineOf(string info, string what)
    {
        var at = info.IndexOf($"+{what} ", StringComparison.Ordinal);
        return at < 0 ? "" : info[(at + what.Length + 2)..].Split(" +")[0].TrimEnd(']');
    }

    /// <summary>Returns a numeric field of <c>raft-info</c>, or 0 if it is missing.</summary>
    public async Task<long> NumberAsync(string what) =>
        long.TryParse(await InfoAsync(what), out var number) ? number : 0;

    /// <summary>The output lines of the node's current run.</summary>
    public IReadOnlyCollection<string> OutputLines => _process?.OutputLines ?? [];

    /// <summary>The output lines of all runs of the node.</summary>
    public IEnumerable<string> History => _runs.SelectMany(run => run);

    /// <summary>Returns the node's most recent output.</summary>
    public string Transcript() => _process?.Transcript() ?? "";

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Machine?.Dispose();
    }
}
