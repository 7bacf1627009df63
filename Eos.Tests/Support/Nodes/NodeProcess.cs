using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ChildProcess = System.Diagnostics.Process;

namespace Eos.Tests.Support;

/// <summary>
/// A child process that is controlled by lines on stdin and stdout, and by signals. Disposal kills it. The test
/// assembly's own program also exits when its stdin closes.
/// </summary>
public sealed partial class NodeProcess : IAsyncDisposable
{
    private const int SigContinue = 18;
    private const int SigStop = 19;
    private const int SigKill = 9;
    private const int SigTerminate = 15;

    private readonly ChildProcess _process;
    private readonly List<string> _unread = [];
    private readonly SemaphoreSlim _changed = new(0);
    private readonly ConcurrentQueue<string> _outputLines = new();

    private volatile bool _ended;

    private NodeProcess(string name, ChildProcess process)
    {
        Name = name;
        _process = process;
    }

    public string Name { get; }

    public int Id => _process.Id;

    /// <summary>All lines of stdout and stderr so far.</summary>
    public IReadOnlyCollection<string> OutputLines => _outputLines;

    /// <summary>Starts the test assembly as a program with the given arguments.</summary>
    public static NodeProcess StartSelf(string name, params string[] arguments) => StartSelf(name, [], arguments);

    /// <param name="environment">Extra environment variables for the process.</param>
    public static NodeProcess StartSelf(string name, (string Name, string? Value)[] environment, string[] arguments) =>
        Start(
            name,
            environment,
            Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet",
            [typeof(NodeProcess).Assembly.Location, .. arguments]
        );

    public static NodeProcess Start(string name, string file, params string[] arguments) =>
        Start(name, [], file, arguments);

    private static NodeProcess Start(
        string name,
        (string Name, string? Value)[] environment,
        string file,
        string[] arguments
    )
    {
        var info = new ProcessStartInfo(file, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var (key, value) in environment)
            info.Environment[key] = value;
        var node = new NodeProcess(name, new ChildProcess { StartInfo = info });
        node._process.OutputDataReceived += (_, e) => node.OnOutputLine(e.Data);
        node._process.ErrorDataReceived += (_, e) => node.Note(e.Data);
        node._process.Start();
        node._process.BeginOutputReadLine();
        node._process.BeginErrorReadLine();
        return node;
    }

    /// <summary>Writes a line to the process's stdin.</summary>
    public async Task SendLine(string line)
    {
        await _process.StandardInput.WriteLineAsync(line);
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>
    /// Waits for the first unread output line that matches and consumes it; other lines stay unread. Supports only one
    /// caller at a time.
    /// </summary>
    public async Task<string> WaitForLine(Func<string, bool> wanted, TimeSpan within, string phase)
    {
        using var timeout = new CancellationTokenSource(within);
        while (true)
        {
            var ended = _ended; // Read first, so that the last lines are not missed.
            lock (_unread)
            {
                var at = _unread.FindIndex(l => wanted(l));
                if (at >= 0)
                {
                    var line = _unread[at];
                    _unread.RemoveAt(at);
                    return line;
                }
            }
            if (ended)
                throw new InvalidOperationException($"{phase}: {Name} ended. It said:\n{Transcript()}");
            try
            {
                await _changed.WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException($"{phase}: {Name} did not say it within {within}. It said:\n{Transcript()}");
            }
        }
    }

    /// <summary>Sends a line and waits for a reply that starts with the given prefix.</summary>
    public async Task<string> Ask(string line, string answer, TimeSpan within)
    {
        await SendLine(line);
        return await WaitForLine(l => l.StartsWith(answer, StringComparison.Ordinal), within, line);
    }

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public async Task Kill()
    {
        Signal(SigKill);
        await _process.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public async Task Terminate()
    {
        Signal(SigTerminate);
        await _process.WaitForExitAsync();
    }

    /// <summary>The resident memory of the process, in bytes.</summary>
    public long Memory
    {
        get
        {
            _process.Refresh();
            return _process.HasExited ? 0 : _process.WorkingSet64;
        }
    }

    /// <summary>The user and system CPU time of the process.</summary>
    public TimeSpan CpuTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>Suspends the process with SIGSTOP until <see cref="Continue"/> is called.</summary>
    public void Pause() => Signal(SigStop);

    /// <summary>Resumes the process with SIGCONT.</summary>
    public void Continue() => Signal(SigContinue);

    public string Transcript() => string.Join('\n', _outputLines.TakeLast(200));

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            Signal(SigKill);
            await _process.WaitForExitAsync();
        }
        _process.Dispose();
    }

    private void OnOutputLine(string? line)
    {
        if (line is null)
        {
            _ended = true;
        }
        else
        {
            Note(line);
            lock (_unread)
                _unread.Add(line);
        }
        _changed.Release();
    }

    private void Note(string? line)
    {
        if (line is not null)
            _outputLines.Enqueue(line);
    }

    private void Signal(int signal)
    {
        if (!_process.HasExited)
            _ = SendSignal(_process.Id, signal);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int pid, int signal);
}
