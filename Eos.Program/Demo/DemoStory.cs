using System.Diagnostics;
using System.IO.Enumeration;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>Runs the demo steps, which show that files survive a killed node and a lost disk.</summary>
internal sealed class DemoStory(
    LocalInstance instance,
    DemoClient client,
    DemoOutput output,
    string folder,
    CancellationToken cancel
)
{
    public const int NodeCount = 3;

    private const string Root = "/eos/dev/demo/",
        First = Root + "first/",
        Second = Root + "second/";

    private static readonly TimeSpan DiskPollInterval = TimeSpan.FromMilliseconds(10),
        HealthPollInterval = TimeSpan.FromMilliseconds(250),
        Timeout = TimeSpan.FromMinutes(5);

    private readonly string _source = Path.Combine(folder, "files") + "/";

    /// <returns>The number of files that were stored and verified.</returns>
    public async Task<int> RunAsync(string? checkout)
    {
        var files = DemoFiles.CopyTo(_source, checkout);
        output.Step(
            $"Store {files.SmallCount} {files.Origin} and one file of {files.LargeBytes / 1e6:0} MB, with two replicas each"
        );
        await StoreAsync(files.Large);

        output.Step("Store them again, and kill the leader during the upload");
        var victim = await KillLeaderDuringUploadAsync();

        output.Step($"Read the large file over HTTP while {victim.Name} is down");
        await CompareByHttpAsync(instance.Nodes.First(node => node != victim), files.Large);

        output.Step($"Start {victim.Name} again");
        var watch = Stopwatch.StartNew();
        await instance.UpAsync(NodeCount, null).WaitAsync(cancel);
        await WaitUntilHealthyAsync($"{victim.Name} has caught up", watch);

        output.Step("Lose a disk with all its data");
        await LoseDiskAsync();

        output.Step("Read everything back");
        await CompareAsync();
        return 2 * files.Count;
    }

    private async Task StoreAsync(string large)
    {
        await QueryAsync("mkdir", "-p", Root);
        await RunAndPrintAsync("cp", "-r", _source, First);
        await RunAndPrintAsync("ls", "-lh", First);
        var disks = ValuesOf("fsid", await QueryAsync("fileinfo", First + large, "-m")).Distinct().Order().ToList();
        if (disks.Count < 2)
            throw Failed($"{large} does not have two replicas");
        output.Print($"{large} is on disks {string.Join(" and ", disks)}");
    }

    /// <summary>Makes the metadata store's leader the master too, and kills that node during an upload.</summary>
    private async Task<LocalNode> KillLeaderDuringUploadAsync()
    {
        var leader = ValuesOf("ns.qdb.leader", await QueryAsync("ns", "-m")).FirstOrDefault();
        var victim = instance.Nodes.FirstOrDefault(node => node.RemotingAddress == leader)
            ?? throw Failed("the metadata store has no leader");
        await QueryAsync("ns", "master", victim.Name);

        output.Print($"$ eos cp -r {_source} {Second} &");
        var before = StoredBytes();
        var upload = Task.Run(() => QueryAsync("cp", "-r", _source, Second), cancel);
        while (!upload.IsCompleted && StoredBytes() <= before + (before / 50))
            await Task.Delay(DiskPollInterval, cancel);
        if (upload.IsCompleted)
            throw Failed($"the upload ended before the node was killed: {await upload}");

        output.Print($"$ kill -9 {victim.Pid}     # {victim.Name}: master, and leader of the metadata store");
        victim.KillNow();
        var watch = Stopwatch.StartNew();
        output.Print((await upload).TrimEnd().Split('\n')[^1]);
        output.Print($"the upload finished without an error, {watch.Elapsed.TotalSeconds:0} s after the kill");
        return victim;
    }

    private long StoredBytes() =>
        instance.Nodes.Sum(node =>
            new FileSystemEnumerable<long>(
                node.PathOf("fst"),
                (ref entry) => entry.IsDirectory ? 0 : entry.Length,
                new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 }
            ).Sum()
        );

    private async Task CompareByHttpAsync(LocalNode node, string file)
    {
        var url = new Uri($"http://{node.Status?["http"]}{First}{file}");
        output.Print($"GET {url}?authz=TOKEN");
        var token = await QueryAsync("token", "--path", Root, "--tree", "--expires", "1h");
        using var http = DirectHttp.Client(Timeout);
        using var redirect = await http.GetAsync($"{url}?authz={token.Trim()}", cancel);
        var location = redirect.Headers.Location
            ?? throw Failed($"expected an HTTP redirect, but the status is {redirect.StatusCode}");
        var bytes = await http.GetByteArrayAsync(location, cancel);
        var original = await File.ReadAllBytesAsync(_source + file, cancel);
        if (!bytes.SequenceEqual(original))
            throw Failed($"{file} differs from the original when read over HTTP");
        output.Print($"all {bytes.Length} bytes match the original");
    }

    private async Task LoseDiskAsync()
    {
        var disk = instance.Node(3).PathOf("fst/3");
        output.Print($"$ rm -r {disk}/0* {disk}/.eospacks");
        foreach (var data in Directory.GetDirectories(disk, "0*").Concat(Directory.GetDirectories(disk, ".eospacks")))
            Directory.Delete(data, recursive: true);

        var watch = Stopwatch.StartNew();
        await RunAndPrintAsync("fs", "config", "3", "configstatus=draindead");
        await RunAndPrintAsync("health");
        await WaitUntilHealthyAsync("the lost replicas are rebuilt on the other disks", watch);
        if (await QueryAsync("health", "files") != "")
            throw Failed("files are still degraded");
    }

    private async Task CompareAsync()
    {
        var copy = Path.Combine(folder, "back") + "/";
        await RunAndPrintAsync("cp", "-r", Root, copy);
        var originals = DemoFiles.ComputeHashes(_source);
        foreach (var stored in (string[])[First, Second])
        {
            var copies = DemoFiles.ComputeHashes(copy + stored[Root.Length..]);
            if (originals.Except(copies).Concat(copies.Except(originals)).FirstOrDefault() is { } different)
                throw Failed($"a file in {stored} differs: {different}");
        }

        output.Print("the SHA-256 of every file matches its original");
    }

    private async Task WaitUntilHealthyAsync(string outcome, Stopwatch watch)
    {
        var health = await QueryAsync("health");
        while (!health.StartsWith("health: OK\n", StringComparison.Ordinal))
        {
            if (watch.Elapsed > Timeout)
                throw Failed($"the instance has not recovered:\n{health}");
            await Task.Delay(HealthPollInterval, cancel);
            health = await QueryAsync("health");
        }

        output.Print($"after {watch.Elapsed.TotalSeconds:0} s, {outcome}");
        output.Print($"$ eos health\n{health}");
    }

    private async Task RunAndPrintAsync(params string[] args)
    {
        output.Print($"$ eos {string.Join(' ', args)}");
        output.Print(await QueryAsync(args));
    }

    private Task<string> QueryAsync(params string[] args) => client.RunAsync(args, cancel);

    private static IEnumerable<string> ValuesOf(string key, string text) =>
        text.Split(' ', '\n')
            .Where(pair => pair.StartsWith($"{key}=", StringComparison.Ordinal))
            .Select(pair => pair[(key.Length + 1)..]);

    private static EosException Failed(string text) => new(Errno.InputOutput, text);
}
