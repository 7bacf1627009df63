namespace Eos.Tests.Support;

/// <summary>A test that is skipped unless xrdcp and xrdfs are installed.</summary>
public sealed class XRootDFactAttribute : FactAttribute
{
    public XRootDFactAttribute() => Skip = Missing;

    internal static string? Missing =>
        Child.Missing("needs xrdcp and xrdfs (Debian package xrootd-client)", "xrdcp", "xrdfs");
}

/// <inheritdoc cref="XRootDFactAttribute"/>
public sealed class XRootDTheoryAttribute : TheoryAttribute
{
    public XRootDTheoryAttribute() => Skip = XRootDFactAttribute.Missing;
}

/// <summary>Runs the standard XRootD client programs against one node, as the <see cref="TestUser"/>.</summary>
/// <param name="more">Extra environment variables.</param>
internal sealed class XRootDTools(string place, params (string, string?)[] more)
{
    /// <summary>The programs' environment. It limits connection retries, which last two minutes by default.</summary>
    private readonly (string, string?)[] _environment =
    [
        ("XRD_CONNECTIONWINDOW", "30"),
        ("XRD_CONNECTIONRETRY", "2"),
        ("LC_ALL", "C.UTF-8"),
        .. more,
    ];

    /// <summary>Uploads and downloads a file over several connections, and returns the file's owner.</summary>
    /// <param name="environment">The credentials, which replace those of the test user.</param>
    public static async Task<string> UploadAsync(EosProcess node, string name, params (string, string?)[] environment)
    {
        var tools = new XRootDTools(node.Status.Values["root"], [(TestUser.SssVariable, null), .. environment]);
        Assert.Equal(0, (await node.CliAsync("mkdir", "-p", "/eos/dev/everybody")).Code);
        Assert.Equal(0, (await node.CliAsync("chmod", "777", "/eos/dev/everybody")).Code);
        var path = $"/eos/dev/everybody/{name}";
        var file = node.Scratch(name);
        await File.WriteAllBytesAsync(file, HttpFiles.Bytes(1, 3 << 20));
        await tools.CopyAsync("-S", "2", file, tools.Url(path));
        await tools.CopyAsync("-S", "2", tools.Url(path), file + ".back");
        Assert.Equal(await File.ReadAllBytesAsync(file), await File.ReadAllBytesAsync(file + ".back"));
        var list = await node.CliAsync("ls", "-l", path);
        return list.Output.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2];
    }

    public string Url(string path) => $"root://{place}/{path}";

    /// <summary>Runs xrdcp and asserts that it succeeds.</summary>
    public async Task CopyAsync(params string[] args)
    {
        var outcome = await Child.RunAsync("xrdcp", ["--nopbar", .. args], _environment);
        Assert.True(
            outcome.Code == 0,
            $"xrdcp {string.Join(' ', args)}: {outcome.Code}\n{outcome.Output}{outcome.Error}"
        );
    }

    public Task<Outcome> TryCopyAsync(params string[] args) =>
        Child.RunAsync("xrdcp", ["--nopbar", .. args], _environment);

    /// <summary>Runs xrdfs and returns its output or, on failure, the server's error number in brackets.</summary>
    public async Task<string> AskAsync(params string[] args)
    {
        var outcome = await Child.RunAsync("xrdfs", [place, .. args], _environment);
        if (outcome.Code == 0)
            return outcome.Output.Trim();
        var text = outcome.Output + outcome.Error;
        var number = text.LastIndexOf('[');
        return number < 0 ? text : text[number..(text.IndexOf(']', number) + 1)];
    }
}
