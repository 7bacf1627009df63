using System.Net;
using System.Text;
using Eos.Fst;
using Eos.Host;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests nodes whose disks are intact but whose metadata was lost, rolled back or replaced.</summary>
public sealed class LostStoreTests : IDisposable
{
    /// <summary>File sizes in bytes that cover both pack items and ordinary replicas.</summary>
    private static readonly int[] Sizes = [0, 1000, 200_000, DiskInspector.UnpackedSize];

    private readonly HttpFiles _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_node_without_metadata_fails_to_start_and_is_restored_from_a_disk_backup_without_secrets()
    {
        await using var node = await EosProcess.StartedAsync();
        await PutAsync(node, "old");
        var secrets = await MakeSecretsAsync(node);
        for (var i = 0; i < 3; i++)
            (await node.CliAsync("backup")).MustBe(Errno.None, DiskBackups.FolderName);
        var backups = BackupsOf(node);
        Assert.Equal(2, backups.Length);
        var stored = await File.ReadAllTextAsync(Path.Combine(backups[1], "state.db"), Encoding.Latin1);
        Assert.DoesNotContain(secrets, stored.Contains);
        await node.KillAsync();

        var bytes = Replicas(node);
        Array.ForEach(Directory.GetFiles(node.Data, "journal.db*"), File.Delete);
        Directory.Delete(QdbOf(node), recursive: true);
        await IsRefusedAsync(node, () => node.StartAsync(), $"The newest backup on these disks is {backups[1]}");
        Assert.False(Directory.Exists(QdbOf(node)));
        Assert.Equal(bytes, Replicas(node));

        string[] cluster = ["--set", "eos.qdb.cluster=two"];
        string[] restore = ["restore", "--from", DiskOf(node), "--data", node.Data, "--member", node.Status.Remoting];
        (await Child.RunAsync(EosProcess.ThisBuild, [.. restore, .. cluster])).MustBe(Errno.None, backups[1]);
        await node.StartAsync(cluster);
        await TestUser.AddAsync(node.CliAsync, [node]); // The backup lacks the user's key.
        await PutAsync(node, "later");
        await ReadsRightAsync(node, "old");
    }

    [Fact]
    public async Task A_backup_on_a_retired_disk_is_recreated_on_another_disk()
    {
        await using var node = await EosProcess.StartedAsync();
        for (var i = 0; i < 4; i++) // Each backup doubles the delay until the next scheduled backup.
            (await node.CliAsync("backup")).MustBe(Errno.None, DiskOf(node));
        var disk = Directory.CreateDirectory(node.Scratch("second")).FullName;
        (await node.CliAsync("fs", "add", node.Name, disk)).MustBe(Errno.None, "");
        (await node.CliAsync("fs", "retire", "1")).MustBe(Errno.None, "");

        await Eventually.Is(() => node.CliAsync("backup", "ls"), ls => ls.Output.Contains(disk), "it is backed up");
        (await node.CliAsync("backup", "verify")).MustBe(Errno.None, disk);
    }

    [Fact]
    public async Task A_rolled_back_store_reuses_no_file_id_and_pauses_deletion()
    {
        await using var node = await EosProcess.StartedAsync();
        await node.KillAsync();
        (await Child.RunAsync("cp", ["-a", QdbOf(node), node.Scratch("old")])).MustBe(Errno.None, "");
        File.Delete(Path.Combine(DiskOf(node), ".eosstore"));
        await node.StartAsync();
        Assert.DoesNotContain("paused", (await node.CliAsync("health")).Output);
        await PutAsync(node, "forgotten");
        await Eventually.True(() => Replicas(node).Count == Sizes.Length, "all are kept");
        await node.KillAsync();
        var bytes = Replicas(node);

        Directory.Delete(QdbOf(node), recursive: true);
        Directory.Move(node.Scratch("old"), QdbOf(node));
        await node.StartAsync();
        await PutAsync(node, "later");

        await ReadsRightAsync(node, "later");
        Assert.Empty(bytes.Except(Replicas(node)));
        Assert.Contains("automatic deletion is paused", (await node.CliAsync("health")).Output);
        (await node.CliAsync("ns", "salvage")).MustBe(Errno.None, $"{Sizes.Length} nameless");
    }

    [Fact]
    public async Task A_disk_only_node_stores_backups_of_a_member_and_rejects_another_metadata_store()
    {
        await using var member = new EosProcess { HasTestUser = true };
        await using var disks = new EosProcess("node2");
        string[] memberOptions =
        [
            "--roles",
            "qdb,mgm",
            "--set",
            $"akka.remote.dot-netty.tcp.port={FreePort.Take(1)[0]}",
            "--set",
            "eos.backup.interval=1s",
        ];
        await member.StartAsync(memberOptions);
        Directory.CreateDirectory(disks.Data);
        File.Copy(member.Keytab, disks.Keytab);
        string[] diskOptions = ["--roles", "fst", "--member", member.Status.Remoting];
        await disks.StartAsync(diskOptions);
        await Eventually.True(() => BackupsOf(disks).Length == 2, "two backups of the member have come");
        await disks.KillAsync();
        await member.KillAsync();

        Directory.Delete(member.Data, recursive: true);
        Directory.CreateDirectory(member.Data);
        File.Copy(disks.Keytab, member.Keytab);
        await member.StartAsync(memberOptions);
        await IsRefusedAsync(disks, () => disks.StartAsync(diskOptions), "store belongs to another instance");
        Assert.Contains(BackupsOf(disks)[^1], disks.Log);
    }

    private static async Task IsRefusedAsync(EosProcess node, Func<Task> start, string text)
    {
        var ended = await Assert.ThrowsAsync<InvalidOperationException>(start);
        Assert.StartsWith($"the node ended with {(int)Errno.NoDevice}", ended.Message);
        await Eventually.Is(() => Task.FromResult(node.Log), log => log.Contains(text), text);
    }

    /// <summary>Creates secrets and returns their values as stored in a <c>backup --folder</c> backup.</summary>
    private static async Task<string[]> MakeSecretsAsync(EosProcess node)
    {
        string[] commands =
        [
            "s3 key add",
            "password new laptop --user daemon",
            "vid set map -https key:shared-secret vuid:48 vgid:48",
            "config save with-secrets",
            "node token",
            "key rotate",
            $"backup --folder {node.Scratch("whole")}",
        ];
        foreach (var command in commands)
            (await node.CliAsync(command.Split(' '))).MustBe(Errno.None, "");

        var file = Path.Combine(Directory.GetDirectories(node.Scratch("whole")).Single(), "state.db");
        using var state = SqliteFile.Open(file, create: false, TimeSpan.Zero);
        var rows = StateMaintenance.All(state, () => false).ToList();
        return
        [
            "shared-secret",
            LongestTokenOf("capability.keys"),
            ValueOf("roster.rotation").Split(' ')[^1],
            LongestTokenOf("s3-key/"),
            LongestTokenOf("instance/v/password:"),
            ValueOf("join/"),
        ];

        string ValueOf(string key) =>
            SystemKeys.Text(rows.Single(row => SystemKeys.Text(row.Key.Span).StartsWith("sc" + key)).Value.Span);

        string LongestTokenOf(string key) => ValueOf(key).Split(' ', '\n').MaxBy(text => text.Length)!;
    }

    private async Task PutAsync(EosProcess node, string name)
    {
        foreach (var size in Sizes)
        {
            var put = await _http.PutAsync(node.Status.Http, $"/eos/dev/{name}{size}", ContentOf(name, size));
            Assert.Equal(HttpStatusCode.Created, put.Status);
        }
    }

    private async Task ReadsRightAsync(EosProcess node, string name)
    {
        foreach (var size in Sizes)
            Assert.Equal(ContentOf(name, size), await _http.ReadAsync(node.Status.Http, $"/eos/dev/{name}{size}"));
    }

    private static byte[] ContentOf(string name, int size) => HttpFiles.Bytes(name.Length, size);

    private static string QdbOf(EosProcess node) => Path.Combine(node.Data, "qdb");

    private static string DiskOf(EosProcess node) => Directory.GetDirectories(Path.Combine(node.Data, "fst")).Single();

    private static string[] BackupsOf(EosProcess node) =>
        [.. BackupFolder.ListAll(Path.Combine(DiskOf(node), DiskBackups.FolderName)).Select(backup => backup.Folder)];

    private static Dictionary<FileId, string> Replicas(EosProcess node)
    {
        var root = DiskOf(node);
        var kept = DiskInspector.Of(root).Survey().SelectMany(folder => folder.Kept);
        return kept.ToDictionary(copy => copy.File, copy => HttpFiles.Sum(DiskInspector.BytesOf(root, copy.File)!));
    }
}
