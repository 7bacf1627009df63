using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the guides to install three machines, then repair, back up, upgrade and grow them.</summary>
public sealed class RunbookTests : IAsyncLifetime
{
    private const int Files = 12;

    private readonly Site _site = new();
    private readonly TemporaryFolder _user = new();
    private int _copies;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _site.DisposeAsync();
        _user.Dispose();
    }

    [Fact]
    public async Task Every_section_works_as_documented_and_no_file_with_two_replicas_is_lost()
    {
        await InstallAsync();
        await LoseAllDataFoldersAsync();
        await LoseADiskAsync();
        await LoseANodeAsync();
        await LoseTheMetadataOfOneNodeAsync();
        await LoseAFileAsync();
        await AddAndRetireDisksAsync();
        await AddAndRetireANodeAsync();

        var key = await File.ReadAllTextAsync(_site["host2"].Of("/var/lib/eos/keytab"));
        await _site.FollowAsync(Guide.Runbook, "A key has leaked");
        Assert.NotEqual(key, await File.ReadAllTextAsync(_site["host2"].Of("/var/lib/eos/keytab")));
        await UpgradeAsync();

        await RestoreABackupAsync();
        await LoseTheMajorityAsync();
    }

    private async Task InstallAsync()
    {
        await _site.FollowAsync(Guide.FirstDay, "Set up the instance");
        await using (var late = new Machine("host4"))
        {
            var used = await late.EosAsync(
                "server",
                "--data",
                "/var/lib/eos",
                "--init",
                "--join",
                _site.Placeholders["TOKEN"]
            );
            Assert.Equal(13, used.Code);
            Assert.False(File.Exists(late.Of("/var/lib/eos/keytab")));
        }

        Directory.CreateDirectory(_user.Of("files"));
        for (var n = 0; n < Files; n++)
            await File.WriteAllTextAsync(_user.Of($"files/{n}"), $"file {n}");
        await _site.EosAsync($"cp -r {_user.Of("files")}/ /eos/dev/files/");
        await AssertHealthyAsync();
        Assert.Matches("(?s)leader.*( online.*){3}", await _site.FollowAsync(Guide.Install, "Check the installation"));
        Assert.Matches("ok +disk", await _site.FollowAsync(Guide.Install, "Troubleshooting"));
    }

    private async Task LoseAllDataFoldersAsync()
    {
        await _site.EosAsync("backup");
        await _site.EosAsync("user rm cem");
        await _site.EosAsync("user add dora");
        var lost = await _site.EosAsync("user show dora");
        foreach (var host in (string[])["host1", "host2", "host3"])
        {
            await _site[host].StopAsync();
            Directory.Delete(_site[host].Of("/var/lib/eos"), recursive: true);
        }
        Assert.Contains(
            "no differences",
            await _site.FollowAsync(Guide.Runbook, "Only the data disks are left"),
            StringComparison.Ordinal
        );
        await AssertHealthyAsync();

        foreach (var machine in _site.Machines)
            await AssertServesTlsAsync(machine);
        Assert.Matches("state: +disabled", await _site.EosAsync("user show cem"));
        Assert.Matches(@"http://127\.0\.0\.1:\d+/console/#invitation=", await _site.EosAsync("user add emil"));
        Assert.NotEqual(UidIn(lost), UidIn(await _site.EosAsync("user show emil")));

        static string UidIn(string shown) => shown.Split('\n').Single(line => line.StartsWith("uid:"));
    }

    private async Task AssertServesTlsAsync(Machine machine)
    {
        var pem = await File.ReadAllTextAsync(_site["host1"].Of("/var/lib/eos/authority.pem"));
        using var authority = X509Certificate2.CreateFromPem(pem);
        using var handler = DirectHttp.Handler(Eventually.Timeout).Trusting(authority);
        using var http = new HttpClient(handler);
        using var response = await http.GetAsync($"https://127.0.0.1:{machine.TlsPort}/health");
        response.EnsureSuccessStatusCode();
    }

    private async Task LoseADiskAsync()
    {
        var disk = _site["host3"].Of("/srv/eos");
        Directory.Move(disk, disk + ".dead");
        Directory.CreateDirectory(disk);
        await UntilAsync("health", text => text.Contains("filesystem 3 is broken"));
        await _site.FollowAsync(Guide.Runbook, "A disk is dead");
        await Eventually.Is(
            () => Task.FromResult(ReplicasIn(disk)),
            count => count >= ReplicasIn(disk + ".dead"),
            "its files"
        );
        await AssertHealthyAsync();
    }

    private async Task LoseANodeAsync()
    {
        Assert.Equal(16, (await _site["host1"].EosAsync("node", "replace", "host3")).Code);
        await _site["host3"].LoseAsync();
        await UntilAsync("health", text => text.Contains("filesystem 3 is offline"));
        await _site.FollowAsync(Guide.Runbook, "A node is lost");
        await UntilAsync("fs ls -m", text => !text.Contains(" id=3 ") && text.Contains(" id=4 "));
        await AssertHealthyAsync();
    }

    private async Task LoseTheMetadataOfOneNodeAsync()
    {
        await _site["host3"].StopAsync();
        Directory.Delete(_site["host3"].Of("/var/lib/eos/qdb"), recursive: true);
        await _site.FollowAsync(Guide.Runbook, "One node has lost its metadata");
        await AssertHealthyAsync();
    }

    private async Task LoseAFileAsync()
    {
        _site.Placeholders["COPY"] = _user.Of("results");
        await File.WriteAllTextAsync(_user.Of("results"), "the only results");
        await _site.EosAsync($"cp {_user.Of("results")} /eos/dev/results");
        await _site.EosAsync("snapshot create /eos/dev with-results");
        var disks = ((string[])["host1", "host2", "host3"]).Select(host => _site[host].Of("/srv/eos")).ToList();
        await Eventually.True(() => disks.Count(disk => ResultsIn(disk) is not null) == 2, "both replicas are kept");
        foreach (var disk in disks)
            if (ResultsIn(disk) is { } replica)
                DiskInspector.Damage(DiskInspector.Of(disk), replica.File, 0);
        await _site["host1"].EosAsync("file", "verify", "/eos/dev/results", "-checksum");
        await UntilAsync("health", text => text.Contains("1 file is lost"));
        Assert.Contains(
            "/eos/dev/results",
            await _site.FollowAsync(Guide.Runbook, "Files are lost"),
            StringComparison.Ordinal
        );
        Assert.Equal("the only results", await _site.EosAsync("cat /eos/dev/results"));
        await RemoveLostFileOfSnapshotAsync();
        await AssertHealthyAsync();
    }

    private async Task RemoveLostFileOfSnapshotAsync()
    {
        await UntilAsync("health files lost", text => Regex.IsMatch(text, @"/proc/snapshots/.*\.snap/.*/results"));
        await _site.EosAsync($"rm {Regex.Match(await _site.EosAsync("health files lost"), @"/eos/dev/proc/\S+")}");
    }

    private async Task AddAndRetireDisksAsync()
    {
        Assert.Contains(
            "on host3 is filesystem 7",
            await _site.FollowAsync(Guide.Runbook, "The disks are full"),
            StringComparison.Ordinal
        );
        _site.Placeholders["FSID"] = "1";
        await _site.FollowAsync(Guide.Grow, "Replace a disk");
        var added = await _site.FollowAsync(Guide.Grow, "Add a disk", line => line.Replace("/data2", "/data3"));
        Assert.Contains("on host2 is filesystem 9", added, StringComparison.Ordinal);
        await UntilAsync("fs ls -m", text => !text.Contains(" id=1 ") && text.Contains(" id=8 "));
        Directory.Delete(_site["host1"].Of("/srv/eos"), recursive: true);
        await AssertHealthyAsync();
    }

    private async Task RestoreABackupAsync()
    {
        await _site.FollowAsync(Guide.Backup, "Make a backup now");
        Assert.Matches(
            "OK: the last good metadata backup is ",
            await _site.FollowAsync(Guide.Backup, "Check the backups")
        );
        await _site.EosAsync($"cp {_user.Of("results")} /eos/dev/later");
        Assert.Contains(
            "nameless",
            await _site.FollowAsync(Guide.Runbook, "The metadata must be restored"),
            StringComparison.Ordinal
        );
        Assert.Equal(2, (await _site["host1"].EosAsync("ls", "/eos/dev/later")).Code);
        await RemoveLostFileOfSnapshotAsync();
        await AssertHealthyAsync();
    }

    /// <summary>Deletes two nodes' metadata but not their disks, since files need a surviving replica.</summary>
    private async Task LoseTheMajorityAsync()
    {
        await _site.EosAsync("mkdir /eos/dev/last");
        foreach (var host in (string[])["host2", "host3"])
        {
            await _site[host].StopAsync();
            Directory.Delete(_site[host].Of("/var/lib/eos/qdb"), recursive: true);
        }
        await _site.FollowAsync(Guide.Runbook, "The majority is lost");
        await _site.EosAsync("stat /eos/dev/last");
        await AssertHealthyAsync();
    }

    private async Task AddAndRetireANodeAsync()
    {
        _site.AddMachine("host4");
        Assert.Matches("host4", await _site.FollowAsync(Guide.Grow, "Add a node"));
        await UntilAsync("fs ls -m", text => text.Contains(" id=10 "));
        await _site.EosAsync($"cp {_user.Of("results")} /eos/dev/single?eos.layout.nstripes=1");
        await _site.EosAsync("config replicas 2");
        await UntilAsync("fileinfo -m /eos/dev/single", text => text.Contains(" nrep=2 "));

        _site.Placeholders["FSID"] = "10";
        await _site.FollowAsync(Guide.Grow, "Retire a disk");
        await UntilAsync("fs ls -m", text => text.Contains(" id=9 ") && !text.Contains(" id=10 "));
        await _site.FollowAsync(Guide.Grow, "Retire a node");
        await _site.RemoveMachineAsync("host4");
        Assert.DoesNotMatch("host4", await _site.EosAsync("qdb ls"));
        await AssertHealthyAsync();
    }

    /// <summary>Upgrades to the same package; <see cref="UpgradeTests"/> covers mixed versions.</summary>
    private async Task UpgradeAsync()
    {
        await _site.FollowAsync(Guide.Upgrade, "Before you upgrade");
        await _site.FollowAsync(Guide.Upgrade, "Upgrade each node");
        Assert.Matches("host2 .* up ", await _site.FollowAsync(Guide.Upgrade, "Check the versions"));
        await _site.FollowAsync(Guide.Upgrade, "Finish the upgrade");
        await AssertHealthyAsync();
    }

    /// <summary>Asserts that there are three voters, health is OK, and every file has its original contents.</summary>
    private async Task AssertHealthyAsync()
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
