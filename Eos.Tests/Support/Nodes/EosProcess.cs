using System.Diagnostics;

namespace Eos.Tests.Support;

/// <summary>
/// A real node in a process of its own, on a temporary folder and free ports; killed and deleted in the end.
/// </summary>
internal sealed class EosProcess(string name = "node1") : IAsyncDisposable
{
    public const string ThisBuild = "Eos.Host.dll";

    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(90);
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _log = [];
    private System.Diagnostics.Process? _process;
    private CommandLineInProcess? _line;

    public string Data => Path.Combine(_folder.Path, name);
    public string Name => name;
    public string Keytab => Path.Combine(Data, "keytab");
    public NodeStatus Status { get; private set; } = new(new Dictionary<string, string>());

    /// <summary>What its process gets besides the environment of the tests.</summary>
    public (string Name, string? Value)[] Environment { get; init; } = [];

    /// <summary>What its next start runs: the name of a dll beside the tests, or the path of another.</summary>
    public string Program { get; set; } = ThisBuild;

    public int Pid => _process!.Id;

    /// <summary>Files for a test to use, beside the node's.</summary>
    public string Scratch(string file) => Path.Combine(_folder.Path, file);

    public static async Task<EosProcess> StartedAsync(params string[] more)
    {
        var node = new EosProcess();
        await node.StartAsync(more);
        return node;
    }

    /// <summary>Starts the node on its folder and returns when it serves.</summary>
    public async Task StartAsync(params string[] more)
    {
        await CloseLineAsync();
        Directory.CreateDirectory(Data);
        var status = Path.Combine(Data, "node.status");
        File.Delete(status);
        var up = new TaskCompletionSource<NodeStatus>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watcher = new FileSystemWatcher(Data, "node.status") { EnableRaisingEvents = true };
        void Look()
        {
            if (NodeStatus.Read(status) is { } found)
                up.TrySetResult(found);
        }
        watcher.Created += (_, _) => Look();
        watcher.Changed += (_, _) => Look();
        watcher.Renamed += (_, _) => Look();
        // No key is set twice, because releases differ in which one counts.
        string[] keys =
        [
            "akka.remote.dot-netty.tcp.port",
            "eos.http.mgm-port",
            "eos.http.fst-port",
            "eos.resp.port",
            "eos.root.port",
            "eos.root.fst-port",
            "eos.dav.port",
            "eos.s3.port",
        ];
        var ports = keys.Where(key => !more.Any(arg => arg.StartsWith($"{key}=", StringComparison.Ordinal)))
            .SelectMany(key => new[] { "--set", $"{key}=0" });
        _process = Child.Start(Program, ["--data", Data, "--name", name, .. ports, .. more], Environment);
        _process.EnableRaisingEvents = true;
        _process.Exited += (_, _) =>
            up.TrySetException(new InvalidOperationException($"the node ended with {_process.ExitCode}\n{Log}"));
        _process.OutputDataReceived += Keep;
        _process.ErrorDataReceived += Keep;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _process.StandardInput.Close();
        Look();
        try
        {
            Status = await up.Task.WaitAsync(StartLimit);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"the node did not serve within {StartLimit}\n{Log}");
        }
    }

    /// <summary>kill -9.</summary>
    public async Task KillAsync()
    {
        _process!.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>SIGSTOP: it does nothing until <see cref="ContinueAsync"/>.</summary>
    public Task PauseAsync() => Child.RunAsync("/bin/sh", ["-c", $"kill -STOP {Pid}"]);

    /// <summary>SIGCONT.</summary>
    public Task ContinueAsync() => Child.RunAsync("/bin/sh", ["-c", $"kill -CONT {Pid}"]);

    /// <summary>Asks it to end, as `./eos down` does; the exit code.</summary>
    public async Task<int> StopAsync()
    {
        await Child.RunAsync("/bin/sh", ["-c", $"kill -TERM {Pid}"]);
        await _process!.WaitForExitAsync().WaitAsync(StartLimit);
        return _process.ExitCode;
    }

    /// <summary>Runs a command of the client, with the key of this node, in this process.</summary>
    public Task<Outcome> CliAsync(params string[] args) =>
        (_line ??= new CommandLineInProcess([Status.Remoting], Keytab)).RunAsync(args);

    /// <summary>The same by the program of the client, which takes a second to start.</summary>
    public Task<Outcome> ProgramAsync(params string[] args) => Child.RunAsync("eos-cli.dll", args, Client);

    public (string, string?)[] Client =>
        [("EOS_MGM_URL", Status.Remoting), ("EOS_KEYTAB", Keytab), ("EOS_TIMEOUT", "60")];

    public async ValueTask DisposeAsync()
    {
        await CloseLineAsync();
        if (_process is { HasExited: false })
            await KillAsync();
        _process?.Dispose();
        _folder.Dispose();
    }

    public string Log => LastLines(60);

    /// <summary>Of its log, through all its runs.</summary>
    public string LastLines(int count)
    {
        lock (_log)
            return string.Join('\n', _log.TakeLast(count));
    }

    /// <summary>A connection to an earlier run would first have to notice that it is gone.</summary>
    private async Task CloseLineAsync()
    {
        if (_line is { } line)
            await line.DisposeAsync();
        _line = null;
    }

    private void Keep(object sender, DataReceivedEventArgs e)
    {
        if (e.Data is null)
            return;
        lock (_log)
            _log.Add(e.Data);
    }
}
