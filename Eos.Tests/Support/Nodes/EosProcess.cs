using System.Diagnostics;
using System.Net;
using Eos.Kernel;
using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support;

/// <summary>
/// A real node in its own process, with a temporary folder and free ports. Disposal kills it and deletes the folder.
/// </summary>
internal sealed class EosProcess(string name = "node1") : IAsyncDisposable
{
    public const string ThisBuild = "Eos.Host.dll";

    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(90);
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _log = [];
    private System.Diagnostics.Process? _process;
    private CommandLineInProcess? _cli;
    private bool _hasStarted;

    public string Data => Path.Combine(_folder.Path, name);
    public string Name => name;
    public string Keytab => Path.Combine(Data, "keytab");
    public NodeStatus Status { get; private set; } = new(new Dictionary<string, string>());

    /// <summary>Extra environment variables for the node process.</summary>
    public (string Name, string? Value)[] Environment { get; init; } = [];

    /// <summary>Whether the first start adds the <see cref="TestUser"/>. Otherwise the instance is untouched.</summary>
    public bool HasTestUser { get; init; }

    /// <summary>The program for the next start: the name of a DLL next to the tests, or a path.</summary>
    public string Program { get; set; } = ThisBuild;

    public int Pid => _process!.Id;

    /// <summary>The machine for silent faults, or null outside of a chaos run that has them.</summary>
    public LoopbackMachine? Machine { get; private set; }

    /// <summary>Returns the path of a scratch file next to the node's data folder.</summary>
    public string Scratch(string file) => Path.Combine(_folder.Path, file);

    /// <summary>Starts a new instance with the <see cref="TestUser"/>.</summary>
    public static async Task<EosProcess> StartedAsync(params string[] more)
    {
        var node = new EosProcess { HasTestUser = true };
        await node.StartAsync(more);
        return node;
    }

    /// <summary>Starts the node on its data folder and waits until it is up.</summary>
    public async Task StartAsync(params string[] more)
    {
        await StartProcessAsync(HasTestUser ? [.. TestUser.NodeArguments, .. more] : more);
        if (HasTestUser && !_hasStarted)
            await TestUser.AddAsync(CliAsync, [this]);
        _hasStarted = true;
    }

    /// <summary>Serves clients without credentials, for tests that have them as their subject.</summary>
    public async Task AllowAnonymousAsync() => (await CliAsync("vid", "anonymous", "on")).MustBe(Errno.None, "");

    /// <summary>Connects to the Redis port, and logs in if the keytab has a password.</summary>
    public async Task<RespClient> ConnectToRedisAsync()
    {
        var redis = await RespClient.ConnectAsync(IPEndPoint.Parse(Status.Values["redis"]).Port);
        if (RedisPassword is { } password)
            Assert.Equal("+OK", await redis.AskAsync($"auth {password}"));
        return redis;
    }

    public string? RedisPassword => Eos.Client.Keytab.Read(Keytab).GetString("eos.resp.password");

    private async Task StartProcessAsync(string[] more)
    {
        await CloseCliAsync();
        Directory.CreateDirectory(Data);
        Machine ??= LoopbackMachine.InstallIfPossible(Data);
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
        // No key is set twice, because releases differ in which value wins.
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
        string[] args = ["--data", Data, "--name", name, .. ports, .. more];
        _process = Machine is null
            ? Child.Start(Program, args, Environment)
            : Child.Start(
                LoopbackMachine.Launcher,
                Machine.ArgumentsToRun(["dotnet", Child.PathOf(Program), .. args]),
                Environment
            );
        _process.EnableRaisingEvents = true;
        _process.Exited += (_, _) =>
            up.TrySetException(new InvalidOperationException($"the node ended with {_process.ExitCode}\n{Log}"));
        _process.OutputDataReceived += AppendToLog;
        _process.ErrorDataReceived += AppendToLog;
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

    /// <summary>Kills the node with SIGKILL.</summary>
    public async Task KillAsync()
    {
        _process!.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>Suspends the node with SIGSTOP until <see cref="ContinueAsync"/> is called.</summary>
    public Task PauseAsync() => Child.RunAsync("/bin/sh", ["-c", $"kill -STOP {Pid}"]);

    /// <summary>Resumes the node with SIGCONT.</summary>
    public Task ContinueAsync() => Child.RunAsync("/bin/sh", ["-c", $"kill -CONT {Pid}"]);

    /// <summary>Stops the node with SIGTERM, as <c>./eos down</c> does, and returns its exit code.</summary>
    public async Task<int> StopAsync()
    {
        await Child.RunAsync("/bin/sh", ["-c", $"kill -TERM {Pid}"]);
        await _process!.WaitForExitAsync().WaitAsync(StartLimit);
        return _process.ExitCode;
    }

    /// <summary>Runs a CLI command in this process, with the node's keytab.</summary>
    public Task<Outcome> CliAsync(params string[] args) => CliAsync(args, CancellationToken.None);

    public Task<Outcome> CliAsync(string[] args, CancellationToken cancel) =>
        (_cli ??= new CommandLineInProcess([Status.Remoting], Keytab)).RunAsync(args, "", cancel);

    /// <summary>Runs a CLI command in a child process, which takes a second to start.</summary>
    public Task<Outcome> ProgramAsync(params string[] args) => Child.RunAsync("eos-cli.dll", args, Client);

    public (string, string?)[] Client =>
        [("EOS_MGM_URL", Status.Remoting), ("EOS_KEYTAB", Keytab), ("EOS_TIMEOUT", "60")];

    public async ValueTask DisposeAsync()
    {
        await CloseCliAsync();
        if (_process is { HasExited: false })
            await KillAsync();
        _process?.Dispose();
        Machine?.Dispose();
        _folder.Dispose();
    }

    public string Log => LastLines(60);

    /// <summary>Returns the last lines of the node's log, across restarts.</summary>
    public string LastLines(int count)
    {
        lock (_log)
            return string.Join('\n', _log.TakeLast(count));
    }

    /// <summary>Closes the CLI connection, which would be slow to notice that the old process has exited.</summary>
    private async Task CloseCliAsync()
    {
        if (_cli is { } line)
            await line.DisposeAsync();
        _cli = null;
    }

    private void AppendToLog(object sender, DataReceivedEventArgs e)
    {
        if (e.Data is null)
            return;
        lock (_log)
            _log.Add(e.Data);
    }
}
