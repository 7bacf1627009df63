using System.Net;
using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Updates files by each protocol while disk 1, one of six on three nodes, is full or fails.</summary>
public sealed class FailingUpdateTests
{
    private const string AppendOverRoot = """
        import sys
        from XRootD import client
        from XRootD.client.flags import OpenFlags
        def must(answer):
            assert answer[0].ok, answer[0].message
        for url in sys.argv[2:]:
            file = client.File()
            must(file.open(url, OpenFlags.UPDATE))
            must(file.write(b"line\n", int(sys.argv[1])))
            must(file.sync())
            must(file.close())
        """;

    private const string AppendOnMount = """
        cd "$1"; mkdir m spool; export XDG_STATE_HOME=$PWD/state
        "$2" "$3" mount m --path /eos/dev --spool spool >log 2>&1 </dev/null || { cat log; exit 1; }
        trap 'fusermount3 -uz m' EXIT
        for path in "${@:4}"; do
            echo line | dd of="m/${path#/eos/dev/}" oflag=append conv=notrunc,fsync status=none
        done
        """;

    private static readonly byte[] Old = HttpFiles.Bytes(1, 300_000);
    private static readonly byte[] Line = "line\n"u8.ToArray();
    private static readonly string[] Layouts = ["replica", "raid6"];

    [FuseFact("cc", "/usr/lib/python3/dist-packages/XRootD/__init__.py")]
    public async Task Updates_go_on_without_a_disk_that_is_full_or_fails_its_syncs()
    {
        using var faults = await SyncFaults.CreateAsync();
        using var sick = new TinyMount(128);
        using var others = new TinyMount(128); // Placement would avoid a disk that is much smaller than the rest.
        await using var nodes = EosNodes.Create(
            3,
            _ => faults.Environment,
            ["--set", "eos.fst.filesystems=2", "--set", "eos.fst.headroom=1MiB"]
        );
        await StartAsync(nodes, sick, others);
        var files = new List<string[]>();
        for (var i = 0; i < 6; i++)
            files.Add([await StoreAsync(nodes, Layouts[0]), await StoreAsync(nodes, Layouts[1])]);

        var filler = sick.Fill();
        await AppendOverHttpAsync(nodes[0], files[0]);

        // A root:// handle gets another disk for its draft only once the full one has reported its state.
        await Eventually.Is(
            () => nodes[0].CliAsync("fs", "status", "1"),
            status => Regex.IsMatch(status.Output, @"stat\.statfs\.freebytes\W+\d{1,6}\b"),
            "disk 1 has reported less free space than its headroom"
        );
        await AppendOverRootAsync(nodes[0], files[1]);
        await AppendOnMountAsync(nodes[0], files[2]);
        File.Delete(filler);

        faults.Fail(Errno.InputOutput, sick.Path);
        await AppendOverRootAsync(nodes[0], files[3]);
        await AppendOnMountAsync(nodes[0], files[4]);
        await AppendOverHttpAsync(nodes[0], files[5]);

        using var http = new HttpFiles();
        foreach (var path in files.SelectMany(paths => paths))
            Assert.Equal(Old.Concat(Line), await http.ReadAsync(nodes[0].Status.Http, path));
    }

    private static async Task StartAsync(EosNodes nodes, TinyMount sick, TinyMount others)
    {
        foreach (var (index, node) in nodes.All.Index())
        {
            var folder = Directory.CreateDirectory(Path.Combine(others.Path, $"node{index}"));
            Directory.CreateSymbolicLink(Path.Combine(node.Data, "fst"), folder.FullName);
        }
        Directory.CreateSymbolicLink(Path.Combine(nodes[0].Data, "fst", "1"), sick.Path);
        await nodes.StartAsync(0, 1, 2);
        await nodes.AddTestUserAsync();
        await Eventually.Is(
            () => nodes[0].CliAsync("fs", "ls"),
            listing => Regex.Count(listing.Output, "booted.*online") == 6,
            "all disks are online"
        );

        foreach (var layout in Layouts)
        {
            foreach (var command in (string[])["mkdir", "chmod 777", $"attr set default={layout}"])
                Assert.Equal(0, (await nodes[0].CliAsync([.. command.Split(' '), $"/eos/dev/{layout}"])).Code);
        }
    }

    /// <summary>Stores files until one has a copy on disk 1, and returns its path.</summary>
    private static async Task<string> StoreAsync(EosNodes nodes, string layout)
    {
        using var http = new HttpFiles();
        var path = $"/eos/dev/{layout}/{Guid.NewGuid()}";
        await Eventually.Is(
            async () =>
            {
                await http.PutAsync(nodes[0].Status.Http, path, Old);
                return await nodes[0].CliAsync("fileinfo", "-m", path);
            },
            info => Regex.IsMatch(info.Output, @" fsid=1\b"),
            "a file has a copy on disk 1"
        );
        Assert.Equal(0, (await nodes[0].CliAsync("chmod", "666", path)).Code);
        return path;
    }

    private static async Task AppendOverHttpAsync(EosProcess node, string[] paths)
    {
        using var http = new HttpFiles();
        foreach (var path in paths)
            await Eventually.Is(
                () => http.PatchAsync(node.Status.Http, path, (Old.Length, Line)),
                answer => answer.Status == HttpStatusCode.NoContent,
                "the update is stored"
            );
    }

    private static async Task AppendOverRootAsync(EosProcess node, string[] paths)
    {
        var tools = new XRootDTools(node.Status.Values["root"]);
        var urls = paths.Select(path => tools.Url(path));
        var outcome = await Child.RunAsync("/usr/bin/python3", ["-c", AppendOverRoot, $"{Old.Length}", .. urls]);
        Assert.True(outcome.Code == 0, $"{outcome}\n{node.Log}");
    }

    private static async Task AppendOnMountAsync(EosProcess node, string[] paths)
    {
        using var folder = new TemporaryFolder();
        var outcome = await Child.RunAsync(
            "bash",
            ["-ec", AppendOnMount, "append", folder.Path, StartScript.Dotnet, Child.PathOf("eos.dll"), .. paths],
            node.Client
        );
        Assert.True(outcome.Code == 0, $"{outcome}\n{node.Log}");
    }
}
