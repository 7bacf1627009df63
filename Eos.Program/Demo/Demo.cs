using System.Diagnostics;
using System.IO.Enumeration;
using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>`eos demo`: three nodes keep files through a killed node, a lost disk and a restart.</summary>
internal sealed class Demo(Home home, string folder, CancellationToken cancel)
{
    private const string First = "/eos/dev/demo/repository/",
        Second = "/eos/dev/demo/copies/";

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50),
        Timeout = TimeSpan.FromMinutes(5);

    private readonly LocalInstance _instance = ThisProgram.InstanceIn(Path.Combine(folder, "data"), anyPorts: true);
    private readonly string _source = Path.Combine(folder, "source") + "/";
    private int _files;

    /// <summary>Stops the nodes and removes all files, however it ends.</summary>
    public static async Task<int> RunAsync(Home home, IReadOnlyList<string> args)
    {
        _ = new OwnOptions(home, "demo", args, 0);
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        var folder = Directory.CreateTempSubdirectory("eos-demo.").FullName;
        var demo = new Demo(home, folder, stop.Token);
        try
        {
            await demo.ShowAsync();
            return 0;
        }
        catch (Exception e) when (e is OperationCanceledException or EosException && stop.IsCancellationRequested)
        {
            return 130;
        }
        catch (Exception e) when (e is EosException or IOException or HttpRequestException)
        {
            foreach (var node in demo._instance.Nodes.Where(node => File.Exists(node.Log)))
                Console.Error.WriteLine(
                    string.Join('\n', File.ReadLines(node.Log).TakeLast(5).Prepend($"==> {node.Log}"))
                );
            Console.Error.WriteLine($"demo: FAILED: {e.Message}");
            return 1;
        }
        finally
        {
            await demo._instance.DownAsync();
            Directory.Delete(folder, recursive: true);
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    private async Task ShowAsync()
    {
        var watch = Stopwatch.StartNew();
        Step($"the files to store: {(home.Checkout is null ? "random bytes" : "this repository's own")}");
        _files = DemoFiles.CopyTo(_source, home.Checkout);
        Say($"{_files} files in {_source}");

        Step($"start an instance of three nodes in {_instance.Data}");
        Directory.CreateDirectory(_instance.Data);
        await UpAsync();

        Step("make a directory tree and store every file, with two replicas on different nodes");
        await RunAsync("mkdir", "-p", Second);
        await RunAsync("cp", "-r", _source, First);

        Step("look at it");
        await RunAsync("ls", "-lF", First);
        await RunAsync("fileinfo", First + DemoFiles.Sample);
        await RunAsync("space", "ls");
        if (ValuesOf("fsid", await AskAsync("fileinfo", First + DemoFiles.Sample, "-m")).Distinct().Count() < 2)
            throw Failed($"{DemoFiles.Sample} has not two replicas on different nodes");

        Step("kill -9 the node that leads the group and is master, in the middle of writing");
        await KillAsync();

        Step("start it again, and wait until it has what it missed");
        await UpAsync();
        await UntilAsync("a member does not catch up", async () =>
            ValuesOf("state", await AskAsync("qdb", "ls", "-m")).Count(state => state == "up-to-date") == 3
        );
        await RunAsync("qdb", "ls");
        await RunAsync("ns", "master");

        Step("read each file back, the first copies and those written meanwhile, and compare checksums");
        await CompareAsync(First, "first");
        await CompareAsync(Second, "second");
        await CompareByHttpAsync();

        Step("lose a disk with all its bytes: the instance makes its copies again");
        await HealAsync();

        Step("stop all nodes, start them, read again");
        await _instance.DownAsync();
        await UpAsync();
        await CompareAsync(Second, "third");

        Step("remove it again");
        await RunAsync("rm", "-r", "/eos/dev/demo");
        Console.WriteLine(
            $"\ndemo: stored {_files} files twice, with two replicas each, killed one of three nodes meanwhile, lost a disk, and read all of them back unchanged; {watch.Elapsed.TotalSeconds:0} s"
        );
    }

    private async Task UpAsync()
    {
        await _instance.UpAsync(3, null).WaitAsync(cancel);
        foreach (var node in _instance.Nodes)
            Say(node.Describe());
    }

    /// <summary>
    /// Makes the leader master and kills it while a client stores files, which must end without an error.
    /// </summary>
    private async Task KillAsync()
    {
        var leader = ValuesOf("ns.qdb.leader", await AskAsync("ns", "-m")).FirstOrDefault();
        var victim = _instance.Nodes.FirstOrDefault(node => node.Place == leader) ?? throw Failed("no node leads");
        await RunAsync("ns", "master", victim.Name);
        Say($"$ eos cp -r {_source} {Second} &");
        var first = StoredBytes();
        var writer = AskAsync("cp", "-r", _source, Second);
        while (!writer.IsCompleted && StoredBytes() <= first + (first / 50))
            await Task.Delay(Look, cancel);
        if (writer.IsCompleted)
            throw Failed($"the client was done before the node was killed: {await writer}");

        Say($"$ kill -9 {victim.Pid}     # {victim.Name}");
        victim.KillNow();
        var watch = Stopwatch.StartNew();
        Say((await writer).TrimEnd().Split('\n')[^1]);
        Say($"the client finished without an error, {watch.Elapsed.TotalSeconds:0} s after the kill");
    }

    private long StoredBytes() =>
        _instance.Nodes.Sum(node =>
            new FileSystemEnumerable<long>(
                node.Of("fst"),
                (ref entry) => entry.IsDirectory ? 0 : entry.Length,
                new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 }
            ).Sum()
        );

    private async Task HealAsync()
    {
        Say("$ rm -r node3/fst/3/0* node3/fst/3/.eospacks");
        var disk = _instance.Node(3).Of("fst/3");
        foreach (
            var replicas in Directory.GetDirectories(disk, "0*").Concat(Directory.GetDirectories(disk, ".eospacks"))
        )
            Directory.Delete(replicas, recursive: true);
        await RunAsync("fs", "config", "3", "configstatus=draindead");
        await RunAsync("health");
        await UntilAsync("the copies of the lost disk were not made again", async () =>
            (await AskAsync("health")).StartsWith("health: OK\n", StringComparison.Ordinal)
        );
        await RunAsync("service", "ls");
        await RunAsync("health");
        if (await AskAsync("health", "files") != "")
            throw Failed("files are still degraded");
    }

    private async Task CompareAsync(string stored, string name)
    {
        var copy = Path.Combine(folder, name) + "/";
        await RunAsync("cp", "-r", stored, copy);
        var (originals, copies) = (DemoFiles.Sums(_source), DemoFiles.Sums(copy));
        if (originals.Except(copies).Concat(copies.Except(originals)).FirstOrDefault() is { } different)
            throw Failed($"bytes differ: {different}");
        Say($"sha256 of all {copies.Count} files is that of the originals");
    }

    private async Task CompareByHttpAsync()
    {
        var url = new Uri($"http://{_instance.Node(1).Status?["http"]}{First}{DemoFiles.Sample}");
        Say($"GET {url}");
        using var http = DirectHttp.Client(Timeout);
        using var redirect = await http.GetAsync(url, cancel);
        var bytes = await http.GetByteArrayAsync(
            redirect.Headers.Location ?? throw Failed($"HTTP says {redirect.StatusCode}"),
            cancel
        );
        var original = await File.ReadAllBytesAsync(_source + DemoFiles.Sample, cancel);
        if (!bytes.SequenceEqual(original))
            throw Failed("HTTP gives other bytes");
        Say("the same bytes by HTTP");
    }

    private async Task UntilAsync(string failure, Func<Task<bool>> isDone)
    {
        for (var watch = Stopwatch.StartNew(); !await isDone(); await Task.Delay(TimeSpan.FromSeconds(1), cancel))
            if (watch.Elapsed > Timeout)
                throw Failed(failure);
    }

    private async Task RunAsync(params string[] args)
    {
        Say($"$ eos {string.Join(' ', args)}");
        Console.Write(await AskAsync(args));
    }

    /// <summary>What a command prints, in a process of its own as a user would run it.</summary>
    private async Task<string> AskAsync(params string[] args)
    {
        var start = new ProcessStartInfo(ThisProgram.Arguments[0], [.. ThisProgram.Arguments.Skip(1), "-b", .. args])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var variable in (string[])["EOS_MGM_URL", "EOS_KEYTAB", "EOS_SOCKET", "EOSAUTHZ", "EOSUSER"])
            start.Environment.Remove(variable);
        start.Environment["EOS_DATA"] = _instance.Data;
        using var client = Process.Start(start)!;
        await using var ending = cancel.Register(client.Kill);
        var texts = await Task.WhenAll(
            client.StandardOutput.ReadToEndAsync(cancel),
            client.StandardError.ReadToEndAsync(cancel)
        );
        await client.WaitForExitAsync(cancel);
        return client.ExitCode == 0
            ? texts[0].Length > 0 || args[0] != "cp"
                ? texts[0]
                : texts[1]
            : throw Failed($"eos {args[0]} has exited with {client.ExitCode}: {texts[1].Trim()}");
    }

    private static IEnumerable<string> ValuesOf(string key, string text) =>
        text.Split(' ', '\n')
            .Where(arg => arg.StartsWith($"{key}=", StringComparison.Ordinal))
            .Select(arg => arg[(key.Length + 1)..]);

    private static void Step(string text) => Console.WriteLine($"\n-- {text}");

    private static void Say(string text) => Console.WriteLine($"   {text}");

    private static EosException Failed(string text) => new(Errno.InputOutput, text);
}
