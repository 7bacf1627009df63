using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Text;
using Amazon.Runtime;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Checks that a node starts on a data folder written by an earlier version.</summary>
public sealed class EarlierFolderTests
{
    internal static readonly string Numbers = string.Concat(Enumerable.Range(1, 100_000).Select(n => $"{n}\n"));

    private static readonly string[] Commands =
    [
        "find --count /eos/dev/me",
        "attr ls /eos/dev/me/docs",
        "attr ls /eos/dev/me/ns",
        "acl -l /eos/dev/me/docs/gateway",
        "quota ls -m",
        "cat /eos/dev/me/docs/gateway/LossWatch.cs",
    ];

    private static readonly string[] Keys =
    [
        "get plain",
        "get k:77",
        "hget h f300",
        "scard s",
        "hlen h",
        "deque-len q",
    ];

    /// <summary>Each folder was produced by running the next release on the previous folder.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public async Task An_older_folder_keeps_its_files_attributes_quota_and_keys_and_uses_packs_after_the_conversion(
        int format
    )
    {
        await using var node = new EosProcess();
        await StartOnFolderAsync(node, format);

        var seen = new StringBuilder();
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        foreach (var question in Commands)
        {
            var (code, output, error) = await line.RunAsync(question.Split(' '));
            seen.Append($"$ eos {question}\n{output}{error}= {code}\n");
        }
        using var redis = await RespClient.ConnectAsync(int.Parse(node.Status.Values["redis"].Split(':')[^1]));
        foreach (var question in Keys)
            seen.Append($"> {question}\n{await redis.AskAsync(question)}\n");
        RepositoryFile.MustEqual("Eos.Tests/Golden/node-of-format-1.txt", seen.ToString());
        if (format >= 2)
        {
            Assert.Equal(
                "CHANGED by the second release\n",
                (await line.RunAsync(["cat", "/eos/dev/second/changed"])).Output
            );
            Assert.Equal(":5000", await redis.AskAsync("strlen large"));
        }
        if (format == 4)
            await HasFilesOfFormat4Async(line);

        (await line.RunAsync(["token", "--path", "/eos/", "--expires", "4000000000"])).MustBe(
            Errno.AccessDenied,
            "tokens are disabled"
        );
        Assert.Equal("9\n", FormatOf(node));
        await StoresSmallFileInPackAsync(node, line);
        await node.KillAsync();
        using var state = SqliteFile.Open(Path.Combine(node.Data, "qdb/main/state.db"), create: false, TimeSpan.Zero);
        Assert.Equal(3, state.Number("PRAGMA user_version"));
    }

    /// <summary>Release 0.4.0 created this instance and was then killed. The credentials are only examples.</summary>
    [Fact]
    public async Task A_folder_of_format_5_keeps_its_files_users_teams_acls_and_bucket()
    {
        await using var node = new EosProcess();
        await StartOnFolderAsync(node, 5, "--set", "eos.fst.filesystems=3");

        Assert.Equal(Numbers, await MustAsync(node, "cat /eos/dev/lab/g"));
        Assert.Equal(Numbers, await MustAsync(node, "cat /eos/dev/lab/rs/f"));
        Assert.Equal("last\n", await MustAsync(node, "cat /eos/dev/lab/last"));
        Assert.Equal("private\n", await MustAsync(node, "cat /eos/dev/home/user1/link"));
        Assert.StartsWith("path=/eos/dev/lab state=ready ", await MustAsync(node, "tree ls -m"));
        await HasAccountsAsync(node);
        await HasAclsAsync(node);
        await HasVersionedBucketWithPolicyAsync(node);

        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        await StoresSmallFileInPackAsync(node, line);
        await line.SettlesWithoutDifferencesAsync();
        Assert.Equal("9\n", FormatOf(node));
    }

    /// <summary>Release 0.5.0 created this instance and was then killed. The credentials are only examples.</summary>
    [Fact]
    public async Task A_folder_of_format_6_keeps_its_snapshots_shares_and_bucket_through_the_conversion()
    {
        await using var node = new EosProcess();
        await StartOnFolderAsync(node, 6, "--set", "eos.fst.filesystems=3");
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        using var owner = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY", "example-only-secret"));

        await HasSnapshotsAndSharesAsync(line, owner);
        Assert.Equal("9\n", FormatOf(node));
        await owner.BlockAsync("site", new() { BlockPublicAcls = true });
        await StoresSmallFileInPackAsync(node, line);
    }

    [Fact]
    public async Task A_conversion_continues_after_crashes_and_stops_at_format_9_although_the_build_knows_format_10()
    {
        await using var node = new EosProcess();

        // The node stops after it has converted the store, because it can't mark its folder.
        var obstacle = Directory.CreateDirectory(Path.Combine(node.Data, "format" + StableStorage.NewSuffix));
        await Assert.ThrowsAsync<InvalidOperationException>(() => StartOnFolderAsync(node, 4));
        await Eventually.True(
            () => node.Log.Contains("the data folder's format can't be stored"),
            "it names the cause"
        );
        Assert.Contains("converted the instance to format 9", node.Log);
        Assert.Equal("4\n", FormatOf(node));
        obstacle.Delete();

        var interrupted = StartAgainAsync(node);
        await Eventually.True(() => FormatOf(node) != "4\n", "the folder is marked");
        await node.KillAsync();
        await Task.WhenAny(interrupted);

        await StartAgainAsync(node);
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        await HasFilesOfFormat4Async(line);
        await StoresSmallFileInPackAsync(node, line);
        Assert.Contains("state=ready format=9 ", await MustAsync(node, "upgrade status -m"));
    }

    [Fact]
    public async Task A_restored_backup_of_format_4_is_converted_and_takes_its_store_id_from_disks_that_return_later()
    {
        await using var node = new EosProcess();
        await UnpackAsync("node-of-format-4", node.Scratch("backup"));
        await StartOnFolderAsync(node, 4);
        await Eventually.True(() => File.Exists(Path.Combine(node.Data, "fst/1/.eosstore")), "the disk has a store id");
        await node.KillAsync();
        Directory.Delete(Path.Combine(node.Data, "qdb"), recursive: true);
        string[] cluster = ["--set", "eos.qdb.cluster=restored"];
        string[] restore = ["restore", "--from", node.Scratch("backup/qdb/main"), "--data", node.Data];
        (await Child.RunAsync(node.Program, [.. restore, "--member", node.Status.Remoting, .. cluster])).MustBe(
            Errno.None,
            "restored the group"
        );

        await StartAgainAsync(node, [.. cluster, "--roles", "qdb,mgm"]);
        Assert.Contains(" format=9 ", await MustAsync(node, "upgrade status -m"));
        await Eventually.Is(
            () => node.CliAsync("health"),
            health => health.Output.Contains("a restore"),
            "it is paused"
        );
        await node.StopAsync();

        await StartAgainAsync(node, cluster);
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        await HasFilesOfFormat4Async(line);
    }

    /// <summary>Extracts an archive of the golden folder.</summary>
    internal static async Task UnpackAsync(string name, string to)
    {
        Directory.CreateDirectory(to);
        await using var packed = File.OpenRead(RepositoryFile.Path($"Eos.Tests/Golden/{name}.tar.br"));
        await using var tar = new BrotliStream(packed, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, to, overwriteFiles: false);
    }

    private static async Task HasSnapshotsAndSharesAsync(CommandLineInProcess line, S3User owner)
    {
        Task<Outcome> ReadAsAsync(string uid, string path) =>
            line.RunAsync(["-r", uid, uid, "cat", $"/eos/dev/{path}"]);

        foreach (var path in new[] { "home/user1/note", "home/user1/gone/b", "lab/rs/f", "lab/link", "teams/team1/f" })
            Assert.Equal(Numbers, (await ReadAsAsync("0", $".snap/monday/{path}")).Output);
        Assert.Equal("new\n", (await ReadAsAsync("70001", "home/user1/note")).Output);
        Assert.Equal(Numbers, (await ReadAsAsync("70001", "home/user1/renamed/a")).Output);
        (await ReadAsAsync("70001", "home/user1/secret")).MustBe(Errno.AccessDenied, "");
        (await ReadAsAsync("70002", "home/user1/renamed/a")).MustBe(Errno.AccessDenied, "");

        foreach (var (top, round) in new[] { (".snap/monday/", "one"), (".snap/tuesday/", "two"), ("", "three") })
        {
            using var stored = await owner.GetObjectAsync("site", $"{top}d/small");
            using var reader = new StreamReader(stored.ResponseStream);
            Assert.Equal((round, round), (await reader.ReadToEndAsync(), stored.Metadata["round"]));
        }
    }

    internal static string FormatOf(EosProcess node) => File.ReadAllText(Path.Combine(node.Data, "format"));

    private static async Task HasAccountsAsync(EosProcess node)
    {
        Assert.Equal(
            """
            name=user1 uid=70000 state=active teams=team1 home=/eos/dev/home/user1 role=user
            name=user2 uid=70001 state=invited teams=team1 home=/eos/dev/home/user2 role=user
            name=user3 uid=70002 state=disabled teams= home=/eos/dev/home/user3 role=user

            """,
            await MustAsync(node, "user ls -m")
        );
        Assert.Equal(
            "name=team1 gid=70004 members=user1,user2 directory=/eos/dev/teams/team1\n",
            await MustAsync(node, "team ls -m")
        );

        (string, string?)[] user = [("XDG_CONFIG_HOME", node.Scratch("config"))];
        string[] login = ["login", "--user", "user1", $"http://{node.Status.Http}"];
        (await Child.RunAsync("eos-cli.dll", login, user, "example-only-password\n"u8.ToArray())).MustBe(
            Errno.None,
            ""
        );
        (await Child.RunAsync("eos-cli.dll", ["cat", "/eos/dev/home/user1/own"], user)).MustBe(Errno.None, "private");
    }

    private static async Task HasAclsAsync(EosProcess node)
    {
        Task<Outcome> ReadAsAsync(string uid, string path) => node.CliAsync("-r", uid, uid, "cat", path);

        Assert.Contains(
            "sys.posix.acl=\"u:70001:r--,g::---\"",
            await MustAsync(node, "attr ls /eos/dev/home/user1/own")
        );
        Assert.Contains(
            "sys.posix.default=\"u::rwx,g::rwx,o::---\"",
            await MustAsync(node, "attr ls /eos/dev/teams/team1")
        );
        Assert.Equal("g:team1:t\n", await MustAsync(node, "acl -l /eos/dev/teams/team1"));
        (await ReadAsAsync("70000", "/eos/dev/teams/team1/f")).MustBe(Errno.None, "team");
        (await ReadAsAsync("70002", "/eos/dev/teams/team1/f")).MustBe(Errno.AccessDenied, "no permission");
        (await ReadAsAsync("70001", "/eos/dev/home/user1/own")).MustBe(Errno.AccessDenied, "no permission");
    }

    private static async Task HasVersionedBucketWithPolicyAsync(EosProcess node)
    {
        using var owner = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY", "example-only-secret"));
        var versions = new List<string>();
        foreach (var version in (await owner.ListVersionsAsync("site")).Versions)
        {
            using var stored = await owner.GetObjectAsync("site", version.Key, version.VersionId);
            using var reader = new StreamReader(stored.ResponseStream);
            versions.Add($"{version.Key} {version.VersionId} {await reader.ReadToEndAsync()}");
        }

        Assert.Equal(
            ["closed 000000000000000b three", "open/a 000000000000000a two", "open/a 0000000000000009 one"],
            versions
        );

        using var anonymous = DirectHttp.Client(Eventually.Timeout);
        Assert.Equal("two", await anonymous.GetStringAsync($"http://{node.Status.S3}/site/open/a"));
        using var closed = await anonymous.GetAsync($"http://{node.Status.S3}/site/closed");
        Assert.Equal(HttpStatusCode.Forbidden, closed.StatusCode);
    }

    internal static async Task<string> MustAsync(EosProcess node, string line) =>
        (await node.CliAsync(line.Split(' '))).MustBe(Errno.None, "").Output;

    private static async Task HasFilesOfFormat4Async(CommandLineInProcess line)
    {
        async Task<string> CatAsync(string name) => (await line.RunAsync(["cat", $"/eos/dev/third/{name}"])).Output;

        Assert.Equal("packed by the third release\n", await CatAsync("small"));
        Assert.Equal(string.Concat(Enumerable.Range(1, 20000).Select(n => $"{n}\n")), await CatAsync("large"));
        Assert.Equal("second version\n", await CatAsync("letter"));
        var version = (await line.RunAsync(["ls", "/eos/dev/third/.sys.v#.letter"])).Output.Trim();
        Assert.Equal("first version\n", await CatAsync($".sys.v#.letter/{version}"));
    }

    private static async Task StoresSmallFileInPackAsync(EosProcess node, CommandLineInProcess line)
    {
        await File.WriteAllTextAsync(node.Scratch("new"), "new");
        Assert.Equal(0, (await line.RunAsync(["cp", node.Scratch("new"), "/eos/dev/new"])).Code);
        Assert.Equal("new", (await line.RunAsync(["cat", "/eos/dev/new"])).Output);
        Assert.NotEmpty(Directory.GetDirectories(node.Data, ".eospacks", SearchOption.AllDirectories));
    }

    internal static async Task StartOnFolderAsync(EosProcess node, int format, params string[] options)
    {
        await UnpackAsync($"node-of-format-{format}", node.Data);
        await StartAgainAsync(node, options);
    }

    internal static Task StartAgainAsync(EosProcess node, params string[] options)
    {
        // The port is part of the Raft member's id.
        var port = File.ReadAllText(Path.Combine(node.Data, "remoting.port")).Trim();

        // The downtime then always suspends expiry, so that a folder's contents do not depend on today's date.
        string[] suspendExpiry = ["--set", "eos.services.max-downtime=2h"];
        return node.StartAsync(["--set", $"akka.remote.dot-netty.tcp.port={port}", .. suspendExpiry, .. options]);
    }
}
