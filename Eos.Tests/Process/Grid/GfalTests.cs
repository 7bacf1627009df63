using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class GfalFactAttribute : FactAttribute
{
    public GfalFactAttribute() =>
        Skip = Child.Missing(
            "needs the Debian packages gfal2-util-scripts, gfal2-plugin-xrootd and gfal2-plugin-file",
            "gfal-copy"
        );
}

/// <summary>Tests the gfal2 tools, which FTS and Rucio build on, against one node over <c>root://</c>.</summary>
[Collection(XRootDCollection.Name)]
public sealed class GfalTests(OneNode one) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [GfalFact]
    public async Task Files_are_uploaded_copied_between_servers_and_downloaded_with_checksums()
    {
        var bytes = HttpFiles.Bytes(1, (3 << 20) + 1);
        await File.WriteAllBytesAsync(_folder.Of("f"), bytes);

        await RunAsync("copy", "-p", "-K", "adler32", Local("f"), Url("copies/new/f"));
        Assert.Equal(17, (await TryAsync("copy", Local("f"), Url("copies/new/f"))).Code); // EEXIST
        await RunAsync("copy", "-f", "-K", "md5", Local("f"), Url("copies/new/f"));
        await RunAsync("copy", "-K", "adler32", Url("copies/new/f"), Url("copies/g"));
        await RunAsync("copy", "-K", "adler32", Url("copies/g"), Local("back"));

        Assert.Equal(bytes, await File.ReadAllBytesAsync(_folder.Of("back")));
    }

    [GfalFact]
    public async Task Files_and_directories_are_created_listed_renamed_and_removed()
    {
        await File.WriteAllTextAsync(_folder.Of("f"), "hello xrootd\n");
        await RunAsync("mkdir", "-p", Url("names/d"));
        Assert.Equal(17, (await TryAsync("mkdir", Url("names/d"))).Code); // EEXIST
        await RunAsync("copy", Local("f"), Url("names/f.tmp"));
        await RunAsync("copy", Local("f"), Url("names/f"));

        await RunAsync("rename", Url("names/f.tmp"), Url("names/f"));
        Assert.Matches(@"^d.* d\s+-.* 13 .* f$", await RunAsync("ls", "-l", Url("names")));
        Assert.Matches(@"Size: 13\s+regular file", await RunAsync("stat", Url("names/f")));
        Assert.EndsWith(" 23dd04df", await RunAsync("sum", Url("names/f"), "ADLER32"));

        await RunAsync("rm", "-r", Url("names"));
        Assert.Equal(2, (await TryAsync("stat", Url("names"))).Code); // ENOENT
    }

    private string Url(string path) => $"root://{one.Node.Status.Values["root"]}//eos/dev/{path}";

    private string Local(string name) => $"file://{_folder.Of(name)}";

    /// <summary>Runs a gfal2 tool with Debian's Python instead of the first Python on the path.</summary>
    private static Task<Outcome> TryAsync(string command, params string[] args) =>
        Child.RunAsync($"gfal-{command}", args, [("GFAL_PYTHONBIN", "/usr/bin/python3")]);

    private static async Task<string> RunAsync(string command, params string[] args)
    {
        var outcome = await TryAsync(command, args);
        Assert.True(outcome.Code == 0, $"gfal-{command} {string.Join(' ', args)}: {outcome}");
        return outcome.Output.Trim();
    }
}
