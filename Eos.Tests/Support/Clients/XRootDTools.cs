namespace Eos.Tests.Support;

/// <summary>A test that needs xrdcp and xrdfs: skipped without them.</summary>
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

/// <summary>XRootD's own programs, as users have them, against one node.</summary>
/// <param name="more">What they find in their environment besides.</param>
internal sealed class XRootDTools(string place, params (string, string?)[] more)
{
    /// <summary>They try for two minutes by default.</summary>
    private readonly (string, string?)[] _environment =
    [
        ("XRD_CONNECTIONWINDOW", "30"),
        ("XRD_CONNECTIONRETRY", "2"),
        ("LC_ALL", "C.UTF-8"),
        .. more,
    ];

    /// <summary>Uploads a file, and downloads it, by several connections; the user whose it then is.</summary>
    public static async Task<string> UploadAsync(EosProcess node, string name, params (string, string?)[] environment)
    {
        var tools = new XRootDTools(node.Status.Values["root"], environment);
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

    /// <summary>Copies, and fails the test if that fails.</summary>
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

    /// <summary>What xrdfs prints: its answer, or the number of the server's error in brackets.</summary>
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
