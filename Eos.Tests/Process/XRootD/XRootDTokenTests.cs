using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests that a token in the URL query gives the XRootD tools access to a private directory.</summary>
[Collection(XRootDCollection.Name)]
public sealed class XRootDTokenTests(OneNode one) : IAsyncLifetime
{
    private const string Closed = "/eos/dev/closed";

    private readonly TemporaryFolder _folder = new();
    private readonly XRootDTools _tools = new(one.Node.Status.Values["root"]);
    private string _token = "";

    public async Task InitializeAsync()
    {
        await one.Node.CliAsync("mkdir", "-p", Closed);
        await one.Node.CliAsync("chmod", "700", Closed);
        await one.Node.CliAsync("space", "config", "default", "space.token.generation=1");
        await one.Node.CliAsync("network", "copies", "on", "127.0.0.0/8", "::1");
        var issued = await one.Node.CliAsync(
            $"token --path {Closed}/ --permission rwx --tree --expires 4000000000".Split(' ')
        );
        _token = Regex.Match(issued.Output, @"zteos64:\S+").Value;
        await File.WriteAllTextAsync(_folder.Of("f"), "secret");
    }

    public Task DisposeAsync()
    {
        _folder.Dispose();
        return Task.CompletedTask;
    }

    [XRootDFact]
    public async Task A_token_may_have_the_Bearer_prefix_of_an_HTTP_header()
    {
        await _tools.CopyAsync(_folder.Of("f"), _tools.Url($"{Closed}/bearer?authz=Bearer%20{_token}"));

        var escaped = Uri.EscapeDataString($"Bearer {_token}");
        Assert.Equal("secret", await _tools.AskAsync("cat", $"{Closed}/bearer?authz={escaped}"));
        using var http = OwnHttp.Client($"http://{one.Node.Status.Values["http"]}");
        Assert.Equal("secret", await http.GetStringAsync($"{Closed}/bearer?authz={escaped}"));
        Assert.Equal("[3010]", await _tools.AskAsync("stat", $"{Closed}/bearer"));
    }

    [XRootDFact]
    public async Task Checksums_are_compared_after_uploads_downloads_and_third_party_copies()
    {
        var first = _tools.Url($"{Closed}/first?authz={_token}");
        var second = _tools.Url($"/second?eos.prefix={Closed}&authz={_token}");

        await _tools.CopyAsync("-C", "adler32", _folder.Of("f"), first);
        await _tools.CopyAsync("-C", "adler32", "--tpc", "only", first, second);
        await _tools.CopyAsync("-C", "md5", second, _folder.Of("back"));

        Assert.Equal("secret", await File.ReadAllTextAsync(_folder.Of("back")));
        Assert.Equal("[3010]", await _tools.AskAsync("query", "checksum", $"{Closed}/first"));
    }

    [XRootDFact]
    public async Task The_token_for_mv_may_follow_either_path()
    {
        await _tools.CopyAsync(_folder.Of("f"), _tools.Url($"{Closed}/a?authz={_token}"));

        Assert.Equal("", await _tools.AskAsync("mv", $"{Closed}/a?authz={_token}", $"{Closed}/b"));
        Assert.Equal("", await _tools.AskAsync("mv", $"{Closed}/b", $"{Closed}/c?authz={_token}"));
    }

    [XRootDFact]
    public async Task A_tree_is_uploaded_with_a_token()
    {
        Directory.CreateDirectory(_folder.Of("tree/a b"));
        await File.WriteAllTextAsync(_folder.Of("tree/f"), "upper");
        await File.WriteAllTextAsync(_folder.Of("tree/a b/f"), "lower");

        await _tools.CopyAsync("-r", _folder.Of("tree"), _tools.Url($"{Closed}/?authz={_token}"));

        Assert.Equal("upper", await _tools.AskAsync("cat", $"{Closed}/tree/f?authz={_token}"));
        Assert.Equal("lower", await _tools.AskAsync("cat", $"{Closed}/tree/a b/f?authz={_token}"));
    }
}
