using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A node starts on the data folder that an earlier version has left.</summary>
public sealed class EarlierFolderTests
{
    private const string Folder = "Eos.Tests/Golden/node-of-format-";

    private static readonly string[] Questions =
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

    /// <summary>Each folder is the one before it, after the next release has run on it.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public async Task An_earlier_folder_has_its_files_attributes_quota_and_keys_and_gets_packs_on_command(int format)
    {
        await using var node = new EosProcess();
        await UnpackAsync(format, node.Data);
        var port = (await File.ReadAllTextAsync(Path.Combine(node.Data, "remoting.port"))).Trim(); // the member's name
        await node.StartAsync("--set", $"akka.remote.dot-netty.tcp.port={port}");

        var seen = new StringBuilder();
        await using var line = new CommandLineInProcess([node.Status.Remoting], node.Keytab);
        foreach (var question in Questions)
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
            "switched off"
        );
        await StoresSmallFilesAsync(node, line, "before", hasPacks: format == 4);
        Assert.Equal($"{Math.Max(format, 3)}\n", await File.ReadAllTextAsync(Path.Combine(node.Data, "format")));
        Assert.Equal(0, (await line.RunAsync(["upgrade", "finish"])).Code);
        await Eventually.True(() => File.ReadAllText(Path.Combine(node.Data, "format")) == "5\n", "it has format 5");
        await StoresSmallFilesAsync(node, line, "after", hasPacks: true);
        await node.KillAsync();
        using var state = SqliteFile.Open(Path.Combine(node.Data, "qdb/main/state.db"), create: false, TimeSpan.Zero);
        Assert.Equal(3, state.Number("PRAGMA user_version"));
    }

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

    private static async Task UnpackAsync(int format, string to)
    {
        Directory.CreateDirectory(to);
        await using var packed = File.OpenRead(RepositoryFile.Path($"{Folder}{format}.tar.br"));
        await using var tar = new BrotliStream(packed, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, to, overwriteFiles: false);
    }
}
