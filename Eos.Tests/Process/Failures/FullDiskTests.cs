using System.Net;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests a node whose data disk or metadata disk fills up.</summary>
public sealed class FullDiskTests
{
    private const string Names = "/eos/dev/names";

    [FullDiskFact(NeedsXRootD = true)]
    public async Task An_upload_without_an_announced_size_needs_no_more_space_than_its_size()
    {
        const string program = """
            import os, random, sys, time
            from XRootD import client
            from XRootD.client.flags import OpenFlags as O
            def must(answer):
                assert answer[0].ok, answer[0].message
                return answer[1]
            def store(flags, order):
                file = client.File()
                must(file.open(sys.argv[1], flags))
                for piece in order:
                    must(file.write(random.Random(piece).randbytes(50_000), piece * 50_000))
                must(file.close())
                must(file.open(sys.argv[1]))
                for piece in order:
                    assert must(file.read(piece * 50_000, 50_000)) == random.Random(piece).randbytes(50_000)
                must(file.close())
            store(O.NEW, range(500))
            store(O.DELETE, [0])
            while os.statvfs(sys.argv[2]).f_bavail * 4096 < 30 << 20: time.sleep(0.05)
            store(O.DELETE, [*range(250, 500), *range(249, -1, -1)])
            """;
        using var mount = new TinyMount(32);
        await using var node = new EosProcess { HasTestUser = true };
        Directory.CreateDirectory(node.Data);
        Directory.CreateSymbolicLink(Path.Combine(node.Data, "fst"), mount.Path);
        await node.StartAsync("--set", "eos.fst.headroom=1MiB", "--set", "eos.fst.report-interval=200ms");
        var url = new XRootDTools(node.Status.Values["root"]).Url("/eos/dev/large");

        var outcome = await Child.RunAsync("/usr/bin/python3", ["-c", program, url, mount.Path]);

        Assert.True(outcome.Code == 0, $"{outcome}\n{node.Log}");
    }

    [FullDiskFact]
    public async Task A_backup_that_would_fill_a_data_disk_is_rejected_and_the_previous_one_is_kept()
    {
        using var mount = new TinyMount(32);
        await using var node = new EosProcess { HasTestUser = true };
        Directory.CreateDirectory(node.Data);
        Directory.CreateSymbolicLink(Path.Combine(node.Data, "fst"), mount.Path);
        await node.StartAsync("--set", "eos.fst.headroom=1MiB");
        var backups = Path.Combine(mount.Path, "1", Host.DiskBackups.FolderName);
        (await node.CliAsync("backup")).MustBe(Errno.None, Host.DiskBackups.FolderName);
        var before = Directory.GetFileSystemEntries(backups);

        var filler = mount.Fill();
        await using (var file = File.OpenWrite(filler))
            file.SetLength(file.Length - (1 << 20));
        var refused = await node.CliAsync("backup");

        Assert.NotEqual(0, refused.Code);
        Assert.Contains("free in addition to its headroom", refused.Output + refused.Error);
        Assert.Equal(before, Directory.GetFileSystemEntries(backups));
        File.Delete(filler);
        (await node.CliAsync("backup")).MustBe(Errno.None, Host.DiskBackups.FolderName);
        (await node.CliAsync("backup", "verify")).MustBe(Errno.None, "");
    }

    [FullDiskFact]
    public async Task A_full_metadata_store_rejects_writes_loses_nothing_and_recovers_when_space_is_freed()
    {
        using var mount = new TinyMount(8);
        await using var node = new EosProcess { HasTestUser = true };
        Directory.CreateDirectory(node.Data);
        Directory.CreateSymbolicLink(Path.Combine(node.Data, "qdb"), mount.Path);
        await node.StartAsync("--set", "eos.http.gateway-timeout=3s", "--set", "eos.http.commit-timeout=5s");
        using var http = new HttpFiles();
        var stored = new Dictionary<string, byte[]>();
        async Task<HttpAnswer> Store(string name)
        {
            var bytes = HttpFiles.Bytes(stored.Count, 5000);
            var answer = await http.PutAsync(node.Status.Http, $"/eos/dev/{name}", bytes);
            if (answer.Status == HttpStatusCode.Created)
                stored[name] = bytes;
            return answer;
        }

        for (var i = 0; i < 5; i++)
        {
            var name = $"before{i}";
            await Eventually.Is(
                () => Store(name),
                answer => answer.Status == HttpStatusCode.Created,
                $"{name} is stored"
            );
        }
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab, TimeSpan.FromSeconds(5));
        foreach (
            var args in new string[][]
            {
                ["mkdir", "-p", Names],
                ["touch", "-n", $"{Names}/moved"],
                ["touch", "-n", $"{Names}/removed"],
                ["touch", "-n", $"{Names}/stays"],
            }
        )
            await Eventually.Is(() => line.RunAsync(args), said => said.Code == 0, string.Join(' ', args));
        var filler = mount.Fill();
        // Poll concurrently with the writes, because the node restarts if it cannot renew its session for long.
        var said = Task.WhenAll(
            Eventually.Is(
                () => InfoAsync(node),
                info => info.Contains("+TROUBLE ", StringComparison.Ordinal),
                "raft-info says so"
            ),
            Eventually.Is(
                () => http.HealthAsync(node.Status.Http),
                health => health.StartsWith("503 trouble ", StringComparison.Ordinal),
                "/health says so"
            )
        );
        HttpAnswer refused;
        var tries = 0;
        do refused = await Store($"while{tries}");
        // The files' preallocated space is used up first.
        while (refused.Status == HttpStatusCode.Created && ++tries < 2000);
        Assert.True((int)refused.Status >= 500, $"{refused}\n{node.Log}");
        Assert.NotEqual("", refused.Text);
        string[][] changes =
        [
            ["mkdir", $"{Names}/made"],
            ["file", "rename", $"{Names}/moved", $"{Names}/new"],
            ["rm", $"{Names}/removed"],
        ];
        // There may still be enough space for one of the changes.
        foreach (var told in await Task.WhenAll(changes.Select(args => line.RunAsync(args))))
            Assert.True(
                (Errno)told.Code is Errno.None or Errno.NoSpace or Errno.InputOutput or Errno.NoNetwork,
                $"{told}"
            );
        await said;

        File.Delete(filler);
        await Eventually.Is(() => Store("after"), answer => answer.Status == HttpStatusCode.Created, "it works again");
        await Eventually.Is(
            () => InfoAsync(node),
            info =>
                info.StartsWith("[+TERM", StringComparison.Ordinal)
                && !info.Contains("TROUBLE", StringComparison.Ordinal),
            "raft-info is content"
        );
        await Eventually.Is(
            () => http.HealthAsync(node.Status.Http),
            health => health.StartsWith("200 up ", StringComparison.Ordinal),
            "/health is content"
        );
        // An unacknowledged change may have been applied; its retry then fails with EEXIST or ENOENT.
        for (var i = 0; i < changes.Length; i++)
        {
            var args = changes[i];
            var done = i == 0 ? Errno.Exists : Errno.NoEntry;
            await Eventually.Is(
                () => line.RunAsync(args),
                told => told.Code == 0 || told.Code == (int)done,
                string.Join(' ', args)
            );
        }
        await node.KillAsync();
        await node.StartAsync();
        await using var again = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        await Eventually.Is(
            async () => (await again.RunAsync(["ls", Names])).Output,
            names => names == "made\nnew\nstays\n",
            "each name is where it was put"
        );
        foreach (var (name, bytes) in stored)
            Assert.Equal(bytes, await http.ReadAsync(node.Status.Http, $"/eos/dev/{name}"));
    }

    [FullDiskFact]
    public async Task The_metadata_store_continues_on_its_reserve_when_other_files_fill_its_disk()
    {
        using var mount = new TinyMount(48);
        await using var node = new EosProcess { HasTestUser = true };
        Directory.CreateDirectory(node.Data);
        Directory.CreateSymbolicLink(Path.Combine(node.Data, "qdb"), mount.Path);
        await node.StartAsync("--set", "eos.qdb.reserve=3MiB", "--set", "eos.qdb.state.keep.interval=200ms");
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        using var http = new HttpFiles();
        Assert.Equal(0, (await line.RunAsync(["mkdir", "-p", Names])).Code);

        // The node may release its reserve just before the disk is full, and the filler must not take that too.
        var reserve = mount.Files().Single(file => file.EndsWith("reserve", StringComparison.Ordinal));
        var filler = mount.Fill(isDone: () => !File.Exists(Path.Combine(mount.Path, reserve)));
        for (var i = 0; i < 200; i++)
            Assert.Equal(0, (await line.RunAsync(["mkdir", $"{Names}/made{i}"])).Code);
        await Eventually.Is(
            () => http.HealthAsync(node.Status.Http),
            health => health.StartsWith("503 trouble ", StringComparison.Ordinal),
            "/health says so"
        );
        Assert.Contains("free some space", await InfoAsync(node), StringComparison.Ordinal);

        File.Delete(filler);
        await Eventually.Is(
            () => http.HealthAsync(node.Status.Http),
            health => health.StartsWith("200 up ", StringComparison.Ordinal),
            "/health is content"
        );
        Assert.Contains(mount.Files(), file => file.EndsWith("reserve", StringComparison.Ordinal));
    }

    [ThinDiskFact]
    public Task Acknowledged_uploads_survive_on_a_thin_disk_that_was_temporarily_out_of_space() =>
        StoreOnThinDiskAsync(DiskInspector.UnpackedSize);

    [ThinDiskFact]
    public Task Packed_uploads_survive_on_a_thin_disk_that_was_temporarily_out_of_space() =>
        StoreOnThinDiskAsync(300_000);

    private static async Task StoreOnThinDiskAsync(int size)
    {
        using var disk = new ThinDisk(60);
        await using var node = new EosProcess { HasTestUser = true };
        Directory.CreateDirectory(Path.Combine(node.Data, "fst"));
        Directory.CreateSymbolicLink(Path.Combine(node.Data, "fst", "1"), disk.Path);
        await node.StartAsync();
        using var http = new HttpFiles();
        var bytes = HttpFiles.Bytes(1, size);
        var stored = new List<string>();
        async Task<HttpAnswer> Store(string name)
        {
            var answer = await http.PutAsync(node.Status.Http, $"/eos/dev/{name}", bytes);
            if (answer.Status == HttpStatusCode.Created)
                stored.Add(name);
            return answer;
        }

        await Eventually.Is(
            () => Store("before"),
            answer => answer.Status == HttpStatusCode.Created,
            "a file is stored"
        );
        disk.FillBackingStore();
        for (var i = 0; i < 3; i++)
            await Store($"while{i}");
        Assert.Equal(["before"], stored);
        disk.FreeBackingStore();
        await Eventually.Is(
            () => Store("after"),
            answer => answer.Status == HttpStatusCode.Created,
            "a file is stored again"
        );
        await node.KillAsync();
        disk.Remount();
        await node.StartAsync();
        foreach (var name in stored)
            Assert.Equal(bytes, await http.ReadAsync(node.Status.Http, $"/eos/dev/{name}"));
    }

    private static async Task<string> InfoAsync(EosProcess node)
    {
        using var client = await node.ConnectToRedisAsync();
        return await client.AskAsync("raft-info");
    }
}
