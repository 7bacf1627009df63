using System.Net;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Http;

namespace Eos.Tests.Properties;

public sealed class UrlProperties : IDisposable
{
    private static readonly string[] Parts =
    [
        "a",
        "Z9",
        "%",
        "%41",
        "%2F",
        "%25",
        "%zz",
        "\\",
        "?",
        "#",
        "+",
        " ",
        "&",
        "=",
        ";",
        ":",
        "@",
        "'",
        "\"",
        "<",
        ">",
        "|",
        "^",
        "`",
        "{",
        "}",
        "[",
        "]",
        "*",
        "!",
        "~",
        ".",
        "...",
        "\t",
        "\n",
        "ü",
        "u\u0308",
        "日本",
        "\u200e",
        "\u202e",
        "😀",
    ];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_path_round_trips_through_its_URL()
    {
        Seeds.ForAll(2000, first: 0, random =>
        {
            var path = "/eos/" + Name(random) + "/" + Name(random);
            var url = HttpUrl.Build("host", 8000, path, "cap=x%2By");
            Assert.Equal(("cap=x%2By", path), (url.AbsoluteUri.Split('?')[1], PathOf(url.AbsoluteUri)));
            Assert.Equal(path, PathOf(url.PathAndQuery));
            Assert.Equal(path, PathOf(HttpUrl.With(url, "more=1").AbsoluteUri));
        });
    }

    /// <summary>
    /// The requested path reaches the gateway unchanged and appears in every redirect, whether to the data port or to
    /// another instance.
    /// </summary>
    [Fact]
    public async Task A_path_survives_every_redirect()
    {
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        await Seeds.ForAllAsync(150, async seed =>
        {
            var name = Name(new Random(seed));
            await AskAsync(HttpMethod.Put, "/eos/dev/" + name);
            await AskAsync(HttpMethod.Get, "/eos/dev/" + name);
            var (url, location) = await AskAsync(HttpMethod.Get, NamespacePort.Routed + name);
            Assert.Equal("http://far.example.org:8080" + url.PathAndQuery, location);
        });

        async Task<(Uri Url, string Location)> AskAsync(HttpMethod method, string path)
        {
            var url = HttpUrl.Build("127.0.0.1", port.Port, path, "authz=a%2Bb%26c");
            using var request = new HttpRequestMessage(method, url);
            if (method == HttpMethod.Put)
                request.Content = new ByteArrayContent([]);
            using var answer = await port.Client.SendAsync(request);
            Assert.True(answer.StatusCode == HttpStatusCode.TemporaryRedirect, $"{method} {url}: {answer.StatusCode}");
            var location = answer.Headers.GetValues("Location").Single();
            Assert.Equal(path, PathOf(location));
            return (url, location);
        }
    }

    /// <summary>Extracts the path as a server does: up to the first question mark, decoded once.</summary>
    private static string PathOf(string url)
    {
        var path = url.Split('?', '#')[0];
        return Uri.UnescapeDataString(path[path.IndexOf("/eos/", StringComparison.Ordinal)..]);
    }

    private static string Name(Random random)
    {
        var name = string.Concat(Enumerable.Range(0, random.Next(1, 8)).Select(_ => Parts[random.Next(Parts.Length)]));
        return name is "." or ".." ? "dots" : name;
    }
}
