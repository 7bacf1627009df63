using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests each path rule by each protocol that takes paths. No redirect is followed.</summary>
public sealed class PathRuleTests(NodeWithCertificate one) : IClassFixture<NodeWithCertificate>
{
    private const int Open = 3010,
        Stat = 3017;

    private EosProcess Node => one.Node;

    /// <remarks>PORT is the node's own HTTP port, because the endpoints of routes are probed.</remarks>
    [Theory]
    [InlineData("map link /store/ /eos/dev/", "map unlink /store/", "/store/", "ok", "ok")]
    [InlineData("route link /eos/far/ 127.0.0.1:7:PORT", "route unlink /eos/far/", "/eos/far/f", "away", "away")]
    [InlineData("route link /far/ 127.0.0.1:7:PORT", "route unlink /far/", "/far/f", "away", "away")]
    [InlineData("access set redirect 127.0.0.1:7:0:PORT r", "access rm redirect r", "/eos/dev/", "away", "away")]
    [InlineData("access set redirect 127.0.0.1:7 r", "access rm redirect r", "/eos/dev/", "away", "421")]
    [InlineData("access set redirect 127.0.0.1:7:0:PORT ENOENT", "access rm redirect ENOENT", "/no/f", "away", "away")]
    [InlineData("access set redirect 127.0.0.1:7 ENOENT", "access rm redirect ENOENT", "/eos/dev/f", "away", "404")]
    public async Task A_rule_applies_to_every_protocol_and_keeps_TLS(
        string rule,
        string undo,
        string path,
        string byXRootD,
        string byHttp
    )
    {
        var port = PortOf("http");
        await MustAsync(rule.Replace("PORT", $"{port}"));
        try
        {
            await Eventually.Is(() => StatAsync(path, isSecure: false), got => got == byXRootD, "the rule applies");
            Assert.Equal(byXRootD, await StatAsync(path, isSecure: true));
            foreach (var (scheme, name) in new[] { ("http", "http"), ("http", "dav"), ("https", "davs") })
            foreach (var method in new[] { "GET", "HEAD", "PROPFIND" })
            {
                var expected = byHttp == "away" ? $"{scheme}://127.0.0.1:{port}{path}?eos.app=a" : byHttp;
                var url = $"{scheme}://localhost:{PortOf(name)}{path}?eos.app=a";
                await Eventually.Is(
                    () => SendAsync(method, url),
                    got => got == expected,
                    $"{method} {url}: {expected}"
                );
            }
        }
        finally
        {
            await MustAsync(undo);
        }
    }

    [Fact]
    public async Task A_mapped_path_takes_changes_while_missing_files_are_redirected()
    {
        using var empty = new TemporaryFolder();
        await MustAsync("mkdir /eos/dev/mapped");
        await MustAsync("chmod 777 /eos/dev/mapped");
        await MustAsync("map link /mapped/ /eos/dev/mapped/");
        await MustAsync($"access set redirect 127.0.0.1:7:0:{PortOf("http")} ENOENT");
        var url = $"https://localhost:{PortOf("davs")}/mapped";
        try
        {
            await Eventually.Is(() => StatAsync("/mapped/f", isSecure: false), got => got == "away", "it applies");

            Assert.Equal("ok", await SendAsync("PUT", $"{url}/f"));
            Assert.Equal("ok", await SendAsync("GET", $"{url}/f"));
            Assert.Equal("ok", await SendAsync("MOVE", $"{url}/f", ("Destination", "/mapped/g")));
            Assert.Equal("404", await SendAsync("MOVE", $"{url}/f", ("Destination", "/mapped/h")));
            Assert.Equal("409", await SendAsync("PUT", $"{url}/a/b/f"));
            Assert.Equal("ok", await SendAsync("PUT", $"{url}/a/b/f", ("User-Agent", "python-requests/2.32.3")));
            Assert.Equal("ok", await StatAsync("/eos/dev/mapped/a/b/f", isSecure: false));
            await MustAsync($"-r 2001 2001 sync {empty.Path} /eos/dev/mapped/copy");
        }
        finally
        {
            await MustAsync("access rm redirect ENOENT");
        }
    }

    [Theory]
    [InlineData(false, "root://")]
    [InlineData(true, "roots://")]
    public async Task The_redirect_that_corrects_a_recursive_copy_keeps_TLS(bool isSecure, string scheme)
    {
        using var client = await RootClient.LoggedInAsync(PortOf("root"), isSecure: isSecure);

        var answer = await client.AskAsync(Open, "0000 0010", "/eos/dev?authz=zteos64:abc/tree/f");

        Assert.Equal(RootAnswer.Redirect, answer.Status);
        Assert.StartsWith(scheme, answer.Message, StringComparison.Ordinal);
    }

    private int PortOf(string protocol) => new Uri($"tcp://{Node.Status.Values[protocol]}").Port;

    private async Task MustAsync(string line) => (await Node.CliAsync(line.Split(' '))).MustBe(Errno.None, "");

    private async Task<string> StatAsync(string path, bool isSecure)
    {
        using var client = await RootClient.LoggedInAsync(PortOf("root"), isSecure: isSecure);
        var answer = await client.AskAsync(Stat, "", path);
        return answer.Status switch
        {
            RootAnswer.Ok => "ok",
            RootAnswer.Redirect when (answer.Message, answer.Number) == ("127.0.0.1", 7) => "away",
            _ => answer.WholeMessage,
        };
    }

    /// <returns>The target of a redirect, "ok", or the status of an error.</returns>
    private async Task<string> SendAsync(string method, string url, params (string Name, string Value)[] headers)
    {
        var handler = DirectHttp.Handler(Eventually.Timeout);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
            new SourceAuthorities(one.Authorities).IsTrusted(shown, sent, errors);
        using var http = TestUser.LogIn(new HttpClient(handler));
        using var request = new HttpRequestMessage(new HttpMethod(method), url);
        request.Content = method == "PUT" ? new ByteArrayContent([1, 2, 3]) : null;
        if (method == "PROPFIND")
            request.Headers.Add("Depth", "1");
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);

        using var answer = await http.SendAsync(request);
        return answer.Headers.Location?.OriginalString
            ?? (answer.IsSuccessStatusCode ? "ok" : $"{(int)answer.StatusCode}");
    }
}
