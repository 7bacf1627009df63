using System.Security.Cryptography;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests that namespace operations over <c>root://</c> behave as on an XRootD server.</summary>
[Collection(XRootDCollection.Name)]
public sealed class XRootDNameTests(OneNode one) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly XRootDTools _tools = new(one.Node.Status.Values["root"]);

    public void Dispose() => _folder.Dispose();

    [XRootDFact]
    public async Task Mv_overwrites_like_POSIX_rename_and_moves_into_a_directory_only_with_a_trailing_slash()
    {
        await StoreAsync("/eos/dev/mv/f", "old");
        await StoreAsync("/eos/dev/mv/full/f.tmp", "new");
        await StoreAsync("/eos/dev/mv/full/stays", "stays");
        await _tools.AskAsync("mkdir", "/eos/dev/mv/empty");
        await one.Node.CliAsync("ln", "/eos/dev/mv/link", "/eos/dev/mv/empty");

        Assert.Equal("", await MoveAsync("full/f.tmp", "f"));
        Assert.Equal("", await MoveAsync("f", "f"));
        Assert.Equal("new", await _tools.AskAsync("cat", "/eos/dev/mv/f"));
        Assert.Equal("[3016]", await MoveAsync("f", "empty"));
        Assert.Equal("[3005]", await MoveAsync("empty", "f"));
        Assert.Equal("[3018]", await MoveAsync("empty", "full"));
        Assert.Equal("", await MoveAsync("f", "link"));
        Assert.Equal("new", await _tools.AskAsync("cat", "/eos/dev/mv/link"));
        Assert.Equal("", await MoveAsync("full", "empty"));
        Assert.Equal("", await MoveAsync("empty", "empty"));
        Assert.Equal("/eos/dev/mv/empty/stays", await _tools.AskAsync("ls", "/eos/dev/mv/empty"));
        Assert.Equal("", await MoveAsync("link", "empty/"));
        Assert.Equal("new", await _tools.AskAsync("cat", "/eos/dev/mv/empty/link"));

        Task<string> MoveAsync(string from, string to) =>
            _tools.AskAsync("mv", $"/eos/dev/mv/{from}", $"/eos/dev/mv/{to}");
    }

    [XRootDFact]
    public async Task Mkdir_gives_the_owner_all_permissions_and_missing_parents_the_same_mode()
    {
        Assert.Equal("", await _tools.AskAsync("mkdir", "-p", "-mr--r-----", "/eos/dev/modes/inner"));

        foreach (var path in new[] { "/eos/dev/modes", "/eos/dev/modes/inner" })
            Assert.Matches("Mode: +[02]740", await _tools.AskAsync("stat", path));
        await StoreAsync("/eos/dev/modes/inner/f", "x");
    }

    [XRootDFact]
    public async Task A_listing_follows_symlinks_so_that_a_tree_with_links_can_be_copied()
    {
        await StoreAsync("/eos/dev/links/d/f", "eleven char");
        foreach (var (name, target) in new[] { ("to-d", "d"), ("to-f", "d/f"), ("broken", "none"), ("loop", "loop") })
            await one.Node.CliAsync("ln", $"/eos/dev/links/{name}", $"/eos/dev/links/{target}");

        Assert.Matches(" 11 .*/to-f", await _tools.AskAsync("ls", "-l", "/eos/dev/links"));
        await _tools.CopyAsync("-r", _tools.Url("/eos/dev/links"), _folder.Path);
        Assert.Equal("eleven char", await File.ReadAllTextAsync(_folder.Of("links/to-d/f")));
        Assert.Equal("eleven char", await File.ReadAllTextAsync(_folder.Of("links/to-f")));
    }

    [XRootDFact]
    public async Task Hard_links_are_regular_files_for_recursive_copies_and_the_console()
    {
        await StoreAsync("/eos/dev/hard/f", "eleven char");
        await using var root = new EosClient(
            ClusterLink.To([one.Node.Status.Remoting], one.Node.Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "here", "test"),
            TimeSpan.FromMinutes(2)
        );
        await root.AskAsync<GatewayProtocol.Done>(
            head => new MountProtocol.MakeHardLink(head, "/eos/dev/hard/f", "/eos/dev/hard/g"),
            default
        );

        await _tools.CopyAsync("-r", _tools.Url("/eos/dev/hard"), _folder.Path);
        Assert.Equal(["f", "g"], Directory.GetFileSystemEntries(_folder.Of("hard")).Select(Path.GetFileName).Order());
        Assert.Equal("eleven char", await File.ReadAllTextAsync(_folder.Of("hard/g")));

        (await one.Node.CliAsync("cp", "-r", "/eos/dev/hard/", _folder.Of("by-cp") + "/")).MustBe(Errno.None, "");
        Assert.Equal(
            ["f:11", "g:11"],
            new DirectoryInfo(_folder.Of("by-cp"))
                .GetFiles("*", SearchOption.AllDirectories)
                .Select(file => $"{file.Name}:{file.Length}")
                .Order()
        );

        (await one.Node.CliAsync("cp", "-r", "/eos/dev/hard/", "/eos/dev/hard-copy/")).MustBe(Errno.None, "");
        using var console = new ConsoleClient($"http://{one.Node.Status.Http}");
        TestUser.LogIn(console.Http);
        foreach (var directory in (string[])["hard", "hard-copy"])
        {
            var listed = (await console.GetAsync($"files?path=/eos/dev/{directory}")).Records;
            Assert.Equal(
                ["f file 11", "g file 11"],
                listed.Select(row => $"{row!["name"]} {row["type"]} {row["size"]}")
            );
            var info = (await console.GetAsync($"files/info?path=/eos/dev/{directory}/g")).Records[0]!;
            Assert.Equal("g 11 ", $"{info["name"]} {info["size"]} {info["target"]}");
        }
    }

    [XRootDFact]
    public async Task The_eos_prefix_parameter_is_prepended_to_the_path()
    {
        await StoreAsync("/store/f?eos.prefix=/eos/dev/site", "prefixed");

        Assert.Equal("prefixed", await _tools.AskAsync("cat", "/eos/dev/site/store/f"));
        Assert.Equal("prefixed", await _tools.AskAsync("cat", "/f?eos.prefix=/eos/dev/site/store/"));
    }

    [XRootDFact]
    public async Task Checksums_that_are_not_stored_are_computed()
    {
        var bytes = HttpFiles.Bytes(1, (5 << 20) + 1);
        await File.WriteAllBytesAsync(_folder.Of("f"), bytes);
        foreach (var type in new[] { "md5", "crc32c", "auto" })
            await _tools.CopyAsync("-f", "-C", type, _folder.Of("f"), _tools.Url("/eos/dev/sums"));

        Assert.Equal(
            $"sha256 {Convert.ToHexStringLower(SHA256.HashData(bytes))}",
            await _tools.AskAsync("query", "checksum", "/eos/dev/sums?cks.type=sha256")
        );
        Assert.Equal("[3012]", await _tools.AskAsync("query", "checksum", "/eos/dev/sums?cks.type=none"));
    }

    private async Task StoreAsync(string path, string content)
    {
        await File.WriteAllTextAsync(_folder.Of("upload"), content);
        await _tools.CopyAsync("-p", _folder.Of("upload"), _tools.Url(path));
    }
}
