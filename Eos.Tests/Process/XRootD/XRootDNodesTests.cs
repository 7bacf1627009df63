using System.Globalization;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A fixture with three nodes of two filesystems each, for <c>root://</c> clients.</summary>
public sealed class ThreeRootNodes : IAsyncLifetime
{
    internal EosNodes Nodes { get; private set; } = null!;

    /// <summary>The client tools for the first node, which no test kills.</summary>
    internal XRootDTools Tools { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Nodes = await EosNodes.StartedAsync(3, "--set", "eos.fst.filesystems=2");
        Tools = new XRootDTools(Nodes[0].Status.Values["root"]);
    }

    public async Task DisposeAsync() => await Nodes.DisposeAsync();
}

/// <summary>Tests the XRootD client tools against three nodes, some of which are killed.</summary>
public sealed class XRootDNodesTests(ThreeRootNodes three) : IClassFixture<ThreeRootNodes>, IDisposable
{
    /// <summary>Keeps data off the first node, which must not be killed and serves only the namespace.</summary>
    private const string ElsewhereOnly = "eos.excludefsid=1,101";

    private readonly TemporaryFolder _folder = new();

    private EosNodes Nodes => three.Nodes;

    private XRootDTools Tools => three.Tools;

    public void Dispose() => _folder.Dispose();

    [XRootDTheory]
    [InlineData("replica")]
    [InlineData("raid6")]
    [InlineData("rs:4+2")]
    public async Task Every_command_works_with_each_layout(string layout)
    {
        var folder = $"/eos/dev/{layout}";
        await CliAsync("mkdir", folder);
        await CliAsync("chmod", "777", folder);
        await CliAsync("attr", "set", $"sys.forced.layout={layout}", folder);
        await XRootDCommands.RunAllAsync(Tools, folder, _folder);

        var bytes = HttpFiles.Bytes(4, 9_000_001);
        await File.WriteAllBytesAsync(_folder.Of("large"), bytes);
        await Tools.CopyAsync("-C", "adler32", _folder.Of("large"), Tools.Url($"{folder}/large"));
        await Tools.CopyAsync("-C", "adler32", "-S", "3", Tools.Url($"{folder}/large"), _folder.Of("back"));
        Assert.Equal(bytes, await File.ReadAllBytesAsync(_folder.Of("back")));
    }

    [XRootDPeerFact]
    public async Task The_output_of_a_job_reaches_the_second_disk_before_the_close_and_becomes_its_replica()
    {
        const string job = """
            import glob, os, sys, time
            from XRootD import client
            def must(answer):
                assert answer[0].ok, answer[0].message
            def find(pattern):
                paths = [path for node in sys.argv[2:] for path in glob.glob(f"{node}/fst/*/{pattern}")]
                return [path for path in paths if os.path.isfile(path) and os.path.getsize(path) >= len(data)]
            data, file = os.urandom(10 << 20), client.File()
            must(file.open(sys.argv[1], client.flags.OpenFlags.NEW))
            for at in range(0, len(data), 1 << 20):
                must(file.write(data[at : at + (1 << 20)], at))
            must(file.write(b"header", 0))
            deadline = time.monotonic() + 30
            while not find(".eostemp/*") and time.monotonic() < deadline:
                time.sleep(0.1)
            [path] = find(".eostemp/*")
            with open(path, "rb") as copy:
                must(file.close())
                assert not os.path.exists(path) and os.fstat(copy.fileno()).st_nlink == 1
                assert copy.read() == b"header" + data[6:]
            """;
        await CliAsync("mkdir", "/eos/dev/job");
        await CliAsync("chmod", "777", "/eos/dev/job");
        await CliAsync("attr", "set", "sys.forced.layout=replica", "/eos/dev/job");

        var folders = Enumerable.Range(0, 3).Select(node => Nodes[node].Data);
        var outcome = await Child.RunAsync("/usr/bin/python3", ["-c", job, Tools.Url("/eos/dev/job/out"), .. folders]);

        Assert.True(outcome.Code == 0, $"{outcome}");
    }

    [XRootDFact]
    public async Task A_thousand_files_are_uploaded_once_each_while_the_master_is_killed()
    {
        const int files = 1000,
            master = 1;
        Directory.CreateDirectory(_folder.Of("many"));
        for (var i = 0; i < files; i++)
            await File.WriteAllTextAsync(_folder.Of($"many/f{i}"), $"{i}");
        await CliAsync("ns", "master", Nodes[master].Name);

        // Retries are needed: if the connection breaks after `close` is sent, the client cannot determine the result.
        string[] options = ["-r", "--parallel", "4", "--retry", "3"];
        var copying = Tools.TryCopyAsync([.. options, _folder.Of("many"), Tools.Url("/eos/dev/")]);
        await Eventually.Is(() => CountAsync("/eos/dev/many"), stored => stored >= files / 10, "files arrive");
        await Nodes[master].KillAsync();
        Assert.False(copying.IsCompleted);
        await Nodes.StartAsync(master); // As a service manager would.
        var outcome = await copying;

        Assert.True(outcome.Code == 0, $"{outcome}");
        Assert.Equal(files, await CountAsync("/eos/dev/many"));
        Directory.CreateDirectory(_folder.Of("back"));
        await Tools.CopyAsync("-r", "--parallel", "4", Tools.Url("/eos/dev/many"), _folder.Of("back"));
        for (var i = 0; i < files; i++)
            Assert.Equal($"{i}", await File.ReadAllTextAsync(_folder.Of($"back/many/f{i}")));
    }

    [XRootDFact]
    public async Task A_download_continues_from_another_replica_when_its_server_is_killed()
    {
        var bytes = HttpFiles.Bytes(1, 30_000_000);
        await File.WriteAllBytesAsync(_folder.Of("large"), bytes);
        await Tools.CopyAsync(_folder.Of("large"), Tools.Url($"/eos/dev/large?{ElsewhereOnly}"));
        await NoTransferAsync();
        var reading = Tools.TryCopyAsync(Tools.Url("/eos/dev/large?eos.iobw=5"), _folder.Of("back"));
        var server = await ServerOfTransferAsync();
        await Nodes[server].KillAsync();
        Assert.False(reading.IsCompleted);
        var outcome = await reading;
        Assert.True(outcome.Code == 0, $"{outcome}");
        Assert.Equal(bytes, await File.ReadAllBytesAsync(_folder.Of("back")));

        await NobodyIsSentToAsync(server);
        await Nodes.StartAsync(server);
    }

    [XRootDFact]
    public async Task An_upload_whose_server_is_killed_changes_nothing_and_the_next_one_succeeds()
    {
        await File.WriteAllTextAsync(_folder.Of("old"), "as it was");
        await Tools.CopyAsync(_folder.Of("old"), Tools.Url($"/eos/dev/changed?{ElsewhereOnly}"));
        await File.WriteAllBytesAsync(_folder.Of("new"), HttpFiles.Bytes(2, 30_000_000));
        var shortTimeout = new XRootDTools(Nodes[0].Status.Values["root"], ("XRD_CONNECTIONWINDOW", "2"));
        var slow = $"/eos/dev/changed?{ElsewhereOnly}&eos.layout.nstripes=1&eos.iobw=2";
        await NoTransferAsync();
        var writing = shortTimeout.TryCopyAsync("-f", _folder.Of("new"), Tools.Url(slow));
        var server = await ServerOfTransferAsync();
        await Nodes[server].KillAsync();
        Assert.NotEqual(0, (await writing).Code);
        Assert.Equal("as it was", await Tools.AskAsync("cat", "/eos/dev/changed"));

        await Tools.CopyAsync("-f", _folder.Of("new"), Tools.Url("/eos/dev/changed"));
        await Tools.CopyAsync(Tools.Url("/eos/dev/changed"), _folder.Of("back"));
        Assert.Equal(await File.ReadAllBytesAsync(_folder.Of("new")), await File.ReadAllBytesAsync(_folder.Of("back")));
        await Nodes.StartAsync(server);
    }

    [XRootDFact]
    public async Task An_upload_completes_if_its_server_restarts_in_time()
    {
        var bytes = HttpFiles.Bytes(3, 50_000_000);
        await File.WriteAllBytesAsync(_folder.Of("f"), bytes);
        // The client tries once in each window, and must keep trying for as long as a node may take to start.
        var retrying = new XRootDTools(
            Nodes[0].Status.Values["root"],
            ("XRD_CONNECTIONWINDOW", "4"),
            ("XRD_CONNECTIONRETRY", "30")
        );
        var writing = retrying.TryCopyAsync(
            "-C",
            "adler32",
            _folder.Of("f"),
            Tools.Url($"/eos/dev/resumed?{ElsewhereOnly}&eos.layout.nstripes=2&eos.iobw=8")
        );
        // By 12 MB, the client has discarded its first 8 MiB chunk.
        var server = await Eventually.Is(() => Task.FromResult(HeadWith(12_000_000, bytes)), i => i > 0, "bytes come");
        await Nodes[server].KillAsync();
        Assert.False(writing.IsCompleted);
        await Nodes.StartAsync(server);
        var outcome = await writing;
        Assert.True(outcome.Code == 0, $"{outcome}");
        await Tools.CopyAsync(Tools.Url("/eos/dev/resumed"), _folder.Of("back"));
        Assert.Equal(bytes, await File.ReadAllBytesAsync(_folder.Of("back")));
    }

    /// <summary>Asserts that no client is redirected to the dead server, by checking their debug output.</summary>
    private async Task NobodyIsSentToAsync(int server)
    {
        await File.WriteAllTextAsync(_folder.Of("small"), "small");
        for (var i = 0; i < 6; i++)
        {
            var up = await Tools.TryCopyAsync("-d", "3", _folder.Of("small"), Tools.Url($"/eos/dev/beside{i}"));
            var down = await Tools.TryCopyAsync("-d", "3", "-f", Tools.Url("/eos/dev/large"), _folder.Of("back"));
            Assert.Equal((0, 0), (up.Code, down.Code));
            Assert.Contains(Nodes[0].Status.Values["root"], up.Error, StringComparison.Ordinal);
            Assert.DoesNotContain(
                Nodes[server].Status.Values["rootfst"],
                up.Error + down.Error,
                StringComparison.Ordinal
            );
        }
    }

    /// <summary>Waits until exactly one node has a large file open, and returns its index.</summary>
    private async Task<int> ServerOfTransferAsync() =>
        (await Eventually.Is(ServersOfTransfers, found => found.Length == 1, "one node has a large file open"))[0];

    /// <summary>Returns the index of the upload's head once it has more than <c>count</c> bytes, or -1.</summary>
    private int HeadWith(int count, byte[] bytes) =>
        Nodes
            .All.ToList()
            .FindIndex(node =>
                new DirectoryInfo(node.Data)
                    .GetFiles("*.part", SearchOption.AllDirectories)
                    .GroupBy(file => file.Name)
                    .Where(bytesAndNote => bytesAndNote.Count() == 2)
                    .SelectMany(files => files)
                    .Any(file =>
                        file.Length > count
                        && File.ReadAllBytes(file.FullName).AsSpan().StartsWith(bytes.AsSpan(0, count))
                    )
            );

    private Task NoTransferAsync() =>
        Eventually.Is(ServersOfTransfers, found => found.Length == 0, "no node has a large file open");

    private Task<int[]> ServersOfTransfers() =>
        Task.FromResult(Enumerable.Range(0, Nodes.All.Count).Where(i => HasLargeFileOpen(Nodes[i])).ToArray());

    private static bool HasLargeFileOpen(EosProcess node)
    {
        var filesystems = Path.Combine(node.Data, "fst") + "/";
        return new DirectoryInfo($"/proc/{node.Pid}/fd")
            .EnumerateFileSystemInfos()
            .Select(handle => handle.LinkTarget)
            .Any(path =>
                path?.StartsWith(filesystems, StringComparison.Ordinal) == true
                && new FileInfo(path) is { Exists: true, Length: > 1_000_000 }
            );
    }

    private async Task<int> CountAsync(string path)
    {
        var found = await CliAsync("find", "-f", "--count", path);
        return int.Parse(found.Split("nfiles=")[1].Split(' ')[0], CultureInfo.InvariantCulture);
    }

    private async Task<string> CliAsync(params string[] args)
    {
        var outcome = await Nodes.CliAsync(args);
        Assert.True(outcome.Code == 0, $"eos {string.Join(' ', args)}: {outcome}");
        return outcome.Output;
    }
}
