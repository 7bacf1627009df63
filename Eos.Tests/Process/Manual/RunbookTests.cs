using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Three machines are installed as the manual says, and then have every bad day of the runbook.</summary>
public sealed class RunbookTests : IAsyncLifetime
{
    private const string Runbook = "docs/guides/runbook.md";
    private const int Files = 12;

    private readonly Site _site = new();
    private readonly TemporaryFolder _user = new();
    private readonly HashSet<string> _followed = [];
    private int _copies;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _site.DisposeAsync();
        _user.Dispose();
    }

    [Fact]
    public async Task Each_section_does_what_it_says_and_no_file_with_two_replicas_is_lost()
    {
        await InstallAsync();
        await LoseAllDataFoldersAsync();
        await LoseADiskAsync();
        await LoseANodeAsync();
        await LoseTheMetadataOfOneNodeAsync();
        await LoseAFileAsync();
        await AddAndRetireDisksAsync();

        var key = await File.ReadAllTextAsync(_site["host2"].Of("/var/lib/eos/keytab"));
        await FollowAsync("A key has leaked");
        Assert.NotEqual(key, await File.ReadAllTextAsync(_site["host2"].Of("/var/lib/eos/keytab")));
        await FollowAsync("A new version is out");
        await IsWholeAsync();

        await RestoreABackupAsync();
        await LoseTheMajorityAsync();
        var headings = File.ReadLines(RepositoryFile.Path(Runbook))
            .Where(line => line.StartsWith("## ", StringComparison.Ordinal));
        Assert.Equal(headings.Select(line => line[3..]).Order(), _followed.Order());
    }

    private async Task InstallAsync()
    {
        await _site.FollowAsync("docs/guides/install.md", "Three machines");
        await using (var late = new Machine("host4"))
        {
            var used = await late.EosAsync(
                "server",
                "--data",
                "/var/lib/eos",
                "--init",
                "--join",
                _site.Meanings["TOKEN"]
            );
            Assert.Equal(13, used.Code);
            Assert.False(File.Exists(late.Of("/var/lib/eos/keytab")));
        }

        Directory.CreateDirectory(_user.Of("files"));
        for (var n = 0; n < Files; n++)
            await File.WriteAllTextAsync(_user.Of($"files/{n}"), $"file {n}");
        await _site.EosAsync($"cp -r {_user.Of("files")}/ /eos/dev/files/");
        await IsWholeAsync();
    }

    private async Task LoseAllDataFoldersAsync()
    {
        await _site.EosAsync("backup");
        foreach (var host in (string[])["host1", "host2", "host3"])
        {
            await _site[host].StopAsync();
            Directory.Delete(_site[host].Of("/var/lib/eos"), recursive: true);
        }
        Assert.Contains("no differences", await FollowAsync("Only the data disks are left"), StringComparison.Ordinal);
        await IsWholeAsync();
    }

    private async Task LoseADiskAsync()
    {
        var disk = _site["host3"].Of("/data1/eos");
        Directory.Move(disk, disk + ".dead");
        Directory.CreateDirectory(disk);
        await UntilAsync("health", text => text.Contains("filesystem 3 is broken"));
        await FollowAsync("A disk is dead");
        await Eventually.Is(
            () => Task.FromResult(ReplicasIn(disk)),
            count => count >= ReplicasIn(disk + ".dead"),
            "its files"
        );
        await IsWholeAsync();
    }

    private async Task LoseANodeAsync()
    {
        Assert.Equal(16, (await _site["host1"].EosAsync("node", "replace", "host3")).Code);
        await _site["host3"].LoseAsync();
        await UntilAsync("health", text => text.Contains("filesystem 3 is offline"));
        await FollowAsync("A node is lost");
        await UntilAsync("fs ls -m", text => !text.Contains(" id=3 ") && text.Contains(" id=4 "));
        await IsWholeAsync();
    }

    private async Task LoseTheMetadataOfOneNodeAsync()
    {
        await _site["host3"].StopAsync();
        Directory.Delete(_site["host3"].Of("/var/lib/eos/qdb"), recursive: true);
        await FollowAsync("One node has lost its metadata");
        await IsWholeAsync();
    }

    private async Task LoseAFileAsync()
    {
        _site.Meanings["COPY"] = _user.Of("results");
        await File.WriteAllTextAsync(_user.Of("results"), "the only results");
        await _site.EosAsync($"cp {_user.Of("results")} /eos/dev/results");
        var disks = ((string[])["host1", "host2", "host3"]).Select(host => _site[host].Of("/data1/eos")).ToList();
        await Eventually.True(() => disks.Count(disk => ResultsIn(disk) is not null) == 2, "both replicas are kept");
        foreach (var disk in disks)
            if (ResultsIn(disk) is { } replica)
                DiskInspector.Damage(DiskInspector.Of(disk), replica.File, 0);
        await _site["host1"].EosAsync("file", "verify", "/eos/dev/results", "-checksum");
        await UntilAsync("health", text => text.Contains("1 file is lost"));
        Assert.Contains("/eos/dev/results", await FollowAsync("Files are lost"), StringComparison.Ordinal);
        Assert.Equal("the only results", await _site.EosAsync("cat /eos/dev/results"));
        await IsWholeAsync();
    }

    private async Task AddAndRetireDisksAsync()
    {
        Assert.Contains("on host3 is filesystem 7", await FollowAsync("The disks are full"), StringComparison.Ordinal);
        await _site.EosAsync("fs replace 1 " + _site["host1"].Of("/data3"));
        await UntilAsync("fs ls -m", text => !text.Contains(" id=1 ") && text.Contains(" id=8 "));
        Directory.Delete(_site["host1"].Of("/data1"), recursive: true);
        await IsWholeAsync();
    }

    private async Task RestoreABackupAsync()
    {
        await _site.FollowAsync("docs/guides/backup.md", "Make one now");
        Assert.Contains("OK: the last good backup is ", await _site.EosAsync("health"), StringComparison.Ordinal);
        await _site.EosAsync($"cp {_user.Of("results")} /eos/dev/later");
        Assert.Contains("nameless", await FollowAsync("The metadata must be restored"), StringComparison.Ordinal);
        Assert.Equal(2, (await _site["host1"].EosAsync("ls", "/eos/dev/later")).Code);
        await IsWholeAsync();
    }

    /// <summary>Only the metadata are lost: files need a replica that is left.</summary>
    private async Task LoseTheMajorityAsync()
    {
        await _site.EosAsync("mkdir /eos/dev/last");
        foreach (var host in (string[])["host2", "host3"])
        {
            await _site[host].StopAsync();
            Directory.Delete(_site[host].Of("/var/lib/eos/qdb"), recursive: true);
        }
        await FollowAsync("The majority is lost");
        await _site.EosAsync("stat /eos/dev/last");
        await IsWholeAsync();
    }

    private Task<string> FollowAsync(string heading)
    {
        _followed.Add(heading);
        return _site.FollowAsync(Runbook, heading);
    }

    /// <summary>Three voters, nothing to complain of, and each file as it was stored.</summary>
    private async Task IsWholeAsync()
    {
        await UntilAsync("qdb ls -m", text => text.Split("role=voter state=up-to-date").Length == 3);
        await UntilAsync("health", text => text.StartsWith("health: OK\n", StringComparison.Ordinal));
        var copy = _user.Of($"copy{++_copies}");
        await _site.EosAsync($"cp -r /eos/dev/files/ {copy}/");
        for (var n = 0; n < Files; n++)
            Assert.Equal($"file {n}", await File.ReadAllTextAsync($"{copy}/{n}"));
    }

    private async Task UntilAsync(string command, Func<string, bool> isSo)
    {
        await using var line = _site["host1"].CommandLine();
        await Eventually.Is(async () => (await line.RunAsync(command.Split(' '))).Output, isSo, command);
    }

    private static int ReplicasIn(string disk) => KeptIn(disk).Count();

    private static ReplicaRecord? ResultsIn(string disk) =>
        KeptIn(disk).FirstOrDefault(replica => replica.Size == (ulong)"the only results".Length);

    private static IEnumerable<ReplicaRecord> KeptIn(string disk) =>
        DiskInspector.Of(disk).Survey().SelectMany(folder => folder.Kept);
}
