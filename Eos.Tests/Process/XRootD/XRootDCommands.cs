using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs every <c>xrdfs</c> command on names that contain special characters.</summary>
internal static class XRootDCommands
{
    private const string Content = "hello xrootd\n";

    /// <param name="parent">The working directory. It is created if missing and left empty.</param>
    public static async Task RunAllAsync(XRootDTools tools, string parent, TemporaryFolder scratch)
    {
        var folder = $"{parent}/a b%41#ü";
        var sub = $"{folder}/s b";
        var file = $"{folder}/f%20 #+&ñ'";
        await File.WriteAllTextAsync(scratch.Of("f"), Content);
        await IsAsync("", "mkdir", "-p", "-mrwxr-x---", sub);
        await tools.CopyAsync("-C", "adler32", scratch.Of("f"), tools.Url(file));

        await AskAboutAsync(tools, folder, sub, file);

        await IsAsync("", "chmod", file, "rw-r-----");
        await HasAsync("Mode:   0640", "stat", file);
        await IsAsync("", "xattr", file, "set", "color=red");
        await HasAsync("color=\"red\"", "xattr", file, "get", "color");
        await HasAsync("color=\"red\"", "xattr", file, "list");
        await IsAsync("", "xattr", file, "del", "color");
        await IsAsync("[3027]", "xattr", file, "get", "color");
        Assert.Equal(32, (await tools.AskAsync("prepare", "-s", "-p", "2", file, sub)).Length);
        await IsAsync("[3011]", "prepare", "-s", $"{sub}/none");
        foreach (var option in (string[])["-w", "-c", "-f", "-e"])
            await IsAsync("", "prepare", option, file);
        await IsAsync("", "prepare", "-a", "id", file);

        await tools.CopyAsync(scratch.Of("f"), tools.Url($"{parent}/why%3F?eos.encodepath=1"));
        await HasAsync($"{parent}/why?", "ls", parent);
        await IsAsync(Content.Trim(), "cat", $"/#curl#{parent}/why%3F?eos.encodepath=1");
        await HasAsync("SUCCESS", "rm", $"{parent}/why%3F?eos.encodepath=1");

        await IsAsync("", "truncate", file, "5");
        await IsAsync("hello", "cat", file);
        await IsAsync("", "mv", file, $"{sub}/g h");
        await IsAsync("[3011]", "stat", file);
        await IsAsync("[3018]", "rmdir", folder);
        await HasAsync("SUCCESS", "rm", $"{sub}/g h");
        await IsAsync("", "rmdir", sub);
        await IsAsync("", "rmdir", folder);

        async Task IsAsync(string answer, params string[] args) => Assert.Equal(answer, await tools.AskAsync(args));

        async Task HasAsync(string part, params string[] args) =>
            Assert.Contains(part, await tools.AskAsync(args), StringComparison.Ordinal);
    }

    private static async Task AskAboutAsync(XRootDTools tools, string folder, string sub, string file)
    {
        Assert.Equal($"{file}\n{sub}", await tools.AskAsync("ls", folder));
        Assert.Contains(file, await tools.AskAsync("ls", "-R", folder[..folder.LastIndexOf('/')]));
        Assert.Equal(Content.Trim(), await tools.AskAsync("cat", file));
        Assert.Equal("rootd", await tools.AskAsync("tail", "-c", "6", file));
        Assert.Equal("adler32 23dd04df", await tools.AskAsync("query", "checksum", file));
        Assert.StartsWith("0:adler32,", await tools.AskAsync("query", "config", "chksum"));
        (string Part, string[] Arguments)[] others =
        [
            ("drwxr-x---", ["ls", "-l", folder]),
            ("13 adler32:23dd04df", ["ls", "-C", folder]),
            ("Size:   13", ["stat", file]),
            ("IsDir", ["stat", "-q", "IsDir", folder]),
            ("Nodes with RW space:", ["statvfs", folder]),
            ("Free:", ["spaceinfo", folder]),
            ("oss.free=", ["query", "space", folder]),
            ("pgm=\"eos\"", ["query", "stats", "a"]),
            ("oss.used=13&", ["query", "xattr", file]),
            ("OK", ["query", "opaque", "mgm.pcmd=is_master"]),
            ("checksum: 23dd04df", ["query", "opaquefile", $"{file}?mgm.pcmd=checksum"]),
            ("Server ReadWrite", ["locate", file]),
            ("Server ReadWrite", ["locate", "-d", file]),
        ];
        foreach (var (part, args) in others)
            Assert.Contains(part, await tools.AskAsync(args), StringComparison.Ordinal);
    }
}
