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
    private const string Folder = "Eos.Tests/Golden/node-of-format-";

    private static readonly string Numbers = string.Concat(Enumerable.Range(1, 100_000).Select(n => $"{n}\n"));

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
    public async Task An_older_folder_keeps_its_files_attributes_quota_and_keys_and_uses_packs_after_the_upgrade(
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
        RepositoryFile.MustEqual($"{Folder}1.txt", seen.ToString());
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
        await StoresSmallFilesAsync(node, line, "before", hasPacks: format == 4);
        Assert.Equal($"{Math.Max(format, 3)}\n", await File.ReadAllTextAsync(Path.Combine(node.Data, "format")));
        await FinishUpgradeAsync(node, line);
        await StoresSmallFilesAsync(node, line, "after", hasPacks: true);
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
        await StoresSmallFilesAsync(node, line, "new", hasPacks: true);
        await line.SettlesWithoutDifferencesAsync();
        Assert.Equal("5\n", await File.ReadAllTextAsync(Path.Combine(node.Data, "format")));
    }

    /// <summary>Release 0.5.0 created this instance and was then killed. The credentials are only examples.</summary>
    [Fact]
    public async Task A_folder_of_format_6_keeps_its_snapshots_shares_and_bucket_through_the_upgrade()
    {
        await using var node = new EosProcess();
        await StartOnFolderAsync(node, 6, "--set", "eos.fst.filesystems=3");
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        using var owner = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY", "example-only-secret"));

        await HasSnapshotsAndSharesAsync(line, owner);
        Assert.Equal("6\n", await File.ReadAllTextAsync(Path.Combine(node.Data, "format")));
        await S3User.RefusedAsync("NotImplemented", owner.BlockAsync("site", new() { BlockPublicAcls = true }));

        await FinishUpgradeAsync(node, line);
        await owner.BlockAsync("site", new() { BlockPublicAcls = true });
        await HasSnapshotsAndSharesAsync(line, owner);
        await StoresSmallFilesAsync(node, line, "new", hasPacks: true);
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

    private static async Task FinishUpgradeAsync(EosProcess node, CommandLineInProcess line)
    {
        Assert.Equal(0, (await line.RunAsync(["upgrade", "finish"])).Code);
        await Eventually.True(() => File.ReadAllText(Path.Combine(node.Data, "format")) == "7\n", "it has format 7");
    }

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

    private static async Task<string> MustAsync(EosProcess node, string line) =>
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

    private static async Task StoresSmallFilesAsync(
        EosProcess node,
        CommandLineInProcess line,
        string name,
        bool hasPacks
    )
    {
        await File.WriteAllTextAsync(node.Scratch(name), name);
        Assert.Equal(0, (await line.RunAsync(["cp", node.Scratch(name), $"/eos/dev/{name}"])).Code);
        Assert.Equal(name, (await line.RunAsync(["cat", $"/eos/dev/{name}"])).Output);
        Assert.Equal(
            hasPacks,
            Directory.GetDirectories(node.Data, ".eospacks", SearchOption.AllDirectories).Length > 0
        );
    }

    private static async Task StartOnFolderAsync(EosProcess node, int format, params string[] options)
    {
        await UnpackAsync(format, node.Data);
        // part of the Raft member's id
        var port = (await File.ReadAllTextAsync(Path.Combine(node.Data, "remoting.port"))).Trim();
        await node.StartAsync(["--set", $"akka.remote.dot-netty.tcp.port={port}", .. options]);
    }

    private static async Task UnpackAsync(int format, string to)
    {
        Directory.CreateDirectory(to);
        await using var packed = File.OpenRead(RepositoryFile.Path($"{Folder}{format}.tar.br"));
        await using var tar = new BrotliStream(packed, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, to, overwriteFiles: false);
    }
}
