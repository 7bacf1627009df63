using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests a node on ext4 with real fscrypt, beside folders of the same disk that are not encrypted.</summary>
public sealed class EncryptedDiskTests : IAsyncLifetime
{
    private const string Secret = "a-known-secret-text";

    private readonly FscryptDisk _disk = new(2048);
    private readonly EosProcess _node = new() { HasTestUser = true };
    private readonly string[] _port = ["--set", $"akka.remote.dot-netty.tcp.port={FreePort.Take(1)[0]}"];

    public Task InitializeAsync()
    {
        Directory.CreateSymbolicLink(_node.Data, _disk.Encrypt("data"));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _disk.Dispose();
    }

    [FscryptFact(NeedsXRootD = true)]
    public async Task The_raw_disk_reveals_no_name_file_draft_or_backup()
    {
        await StartAsync("eos.fst.filesystems=6");
        await MustAsync("encryption require");
        await MustAsync("mkdir /eos/dev/striped");
        await MustAsync("attr set default=raid6 /eos/dev/striped");
        await PutAsync($"/eos/dev/{Secret}", "named");
        await PutAsync("/eos/dev/packed", Secret);
        await PutAsync("/eos/dev/striped/f", string.Concat(Enumerable.Repeat(Secret, 200_000)));
        await PutAsync("/eos/dev/updated", new string('.', 3 << 20));
        await MustAsync("chmod 666 /eos/dev/updated");
        var update = $"""
            from XRootD import client
            from XRootD.client.flags import OpenFlags
            file = client.File()
            assert file.open("root://{_node.Status.Values["root"]}//eos/dev/updated", OpenFlags.UPDATE)[0].ok
            assert file.write(b"{Secret}", 7)[0].ok and file.close()[0].ok
            """;
        (await Child.RunAsync("/usr/bin/python3", ["-c", update])).MustBe(Errno.None, "");
        Assert.Contains(Secret, await MustAsync("cat /eos/dev/updated"));
        await MustAsync($"backup --folder {_disk.Encrypt("backups")}");
        await MustAsync("backup");
        await _node.StopAsync();

        Assert.False(_disk.Reveals(Secret));
        await File.WriteAllTextAsync(_disk.Of("control"), Secret);
        Assert.True(_disk.Reveals(Secret));
    }

    [FscryptFact]
    public async Task Locked_disks_and_folders_are_never_initialized_and_return_with_their_files()
    {
        var (disk, mountPoint) = (_disk.Encrypt("disk"), _disk.Of("mount-point"));
        await StartAsync("eos.fst.filesystems=0", $"eos.node.disks=[\"{disk}\"]");
        await PutAsync("/eos/dev/small", "packed");
        await PutAsync("/eos/dev/large", new string('x', 3 << 20));
        Directory.CreateDirectory(mountPoint);
        await MustAsync($"fs add node1 {mountPoint}");
        await UntilAsync("fs ls -m 2", "stat.active=online");
        await _node.StopAsync();

        _disk.Lock("data");
        var entries = Directory.GetFileSystemEntries(_disk.Of("data"));
        await AssertStartFailsAsync($"the data folder {_node.Data} is locked");
        Assert.Equal(entries, Directory.GetFileSystemEntries(_disk.Of("data")));
        _disk.Unlock("data");

        _disk.Lock("disk");
        Directory.Move(mountPoint, _disk.Of("unmounted"));
        Directory.CreateDirectory(mountPoint);
        await StartAsync("eos.fst.filesystems=0");
        await UntilAsync("health", $"{disk} is locked");
        await UntilAsync("fs status 2", "has no label");
        Assert.Empty(Directory.GetFileSystemEntries(mountPoint));

        _disk.Unlock("disk");
        Directory.Delete(mountPoint);
        Directory.Move(_disk.Of("unmounted"), mountPoint);
        await AssertFilesAreIntactAsync();

        // The kernel keeps the open files of a running node readable.
        _disk.Lock("disk");
        await UntilAsync("health", "is locked");
        _disk.Unlock("disk");
        await AssertFilesAreIntactAsync();

        var empty = _disk.Encrypt("empty");
        _disk.Lock("empty");
        (await RunAsync($"fs add node1 {empty}")).MustBe(Errno.NoDevice, "is locked");
    }

    [FscryptFact]
    public async Task The_requirement_keeps_data_off_unencrypted_disks_and_folders()
    {
        var plain = Directory.CreateDirectory(_disk.Of("plain")).FullName;
        string[] onDisk = ["eos.fst.filesystems=0", $"eos.node.disks=[\"{plain}\"]"];
        await StartAsync(onDisk);
        await PutAsync("/eos/dev/old", "from before");
        await MustAsync("config save before");
        Assert.Matches(@"data folder +fscrypt\n.*filesystem 1 +none", await MustAsync("encryption status"));
        (await RunAsync("encryption require")).MustBe(Errno.Busy, $"not encrypted: filesystem 1 ({plain}) on node1.");

        await RestartAsync([.. onDisk, $"eos.node.encrypted-paths=[\"{plain}\"]"]);
        await MustAsync("encryption require");
        var other = Directory.CreateDirectory(_disk.Of("other")).FullName;
        (await RunAsync($"fs add node1 {other}")).MustBe(Errno.NotPermitted, "is not encrypted");
        (await RunAsync($"backup --folder {_disk.Of("backups")}")).MustBe(Errno.InputOutput, "is not encrypted");
        Assert.Empty(Directory.GetFileSystemEntries(other));
        Assert.False(Path.Exists(_disk.Of("backups")));
        await MustAsync("config reset");
        await MustAsync("config load before");

        await RestartAsync(onDisk);
        await UntilAsync("health", "filesystem 1 is not encrypted, and therefore read-only");
        await File.WriteAllTextAsync(_node.Scratch("new"), Secret);
        Assert.NotEqual(0, (await RunAsync($"cp {_node.Scratch("new")} /eos/dev/new")).Code);
        await MustAsync($"fs replace 1 {_disk.Encrypt("disk")}");
        await UntilAsync("encryption status", "2 of 2 disks and folders are encrypted");
        Assert.Equal("from before", await MustAsync("cat /eos/dev/old"));
        await PutAsync("/eos/dev/new", Secret);

        // An empty mount point must not be labeled in place of the encrypted disk.
        Directory.Move(_disk.Of("disk"), _disk.Of("unmounted"));
        Directory.CreateDirectory(_disk.Of("disk"));
        await UntilAsync("fs ls -m 2", "stat.active=offline");
        (await RunAsync("fs replace 2")).MustBe(Errno.NoDevice, "");
        Assert.Empty(Directory.GetFileSystemEntries(_disk.Of("disk")));
        await _node.StopAsync();
        Assert.False(_disk.Reveals(Secret));

        File.Delete(_node.Data);
        Directory.CreateSymbolicLink(_node.Data, _disk.Of("copy"));
        TinyMount.Must(TinyMount.Run("cp", "-a", _disk.Of("data"), _disk.Of("copy")));
        await AssertStartFailsAsync($"the data folder {_node.Data} is not encrypted", onDisk[0]);
        File.Delete(Path.Combine(_node.Data, "encryption"));
        await AssertStartFailsAsync($"the data folder {_node.Data} is not encrypted", onDisk[0]);
    }

    private async Task AssertFilesAreIntactAsync()
    {
        await UntilAsync("health", "health: OK");
        Assert.Equal("packed", await MustAsync("cat /eos/dev/small"));
        Assert.Equal(3 << 20, (await MustAsync("cat /eos/dev/large")).Length);
    }

    private async Task AssertStartFailsAsync(string error, params string[] settings)
    {
        var before = _node.LastLines(int.MaxValue).Length;
        await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(settings));
        await Eventually.True(() => _node.LastLines(int.MaxValue)[before..].Contains(error), error);
    }

    private Task StartAsync(params string[] settings)
    {
        string[] all =
        [
            "eos.fst.report-interval=500ms",
            "eos.fst.headroom=1M",
            "eos.services.interval=1s",
            .. settings,
        ];
        return _node.StartAsync([.. _port, .. all.SelectMany(setting => new[] { "--set", setting })]);
    }

    private async Task RestartAsync(string[] settings)
    {
        await _node.StopAsync();
        await StartAsync(settings);
    }

    private async Task PutAsync(string path, string text)
    {
        await File.WriteAllTextAsync(_node.Scratch("upload"), text);
        await MustAsync($"cp {_node.Scratch("upload")} {path}");
    }

    private Task<Outcome> UntilAsync(string line, string text) =>
        Eventually.Is(() => RunAsync(line), outcome => outcome.Output.Contains(text), $"'{line}' prints '{text}'");

    private async Task<string> MustAsync(string line) => (await RunAsync(line)).MustBe(Errno.None, "").Output;

    private Task<Outcome> RunAsync(string line) => _node.CliAsync(line.Split(' '));
}
