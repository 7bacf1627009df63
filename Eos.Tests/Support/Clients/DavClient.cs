using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>The response to a WebDAV request.</summary>
internal sealed record DavAnswer(int Status, string Body, ILookup<string, string> Headers)
{
    public XElement Xml => XElement.Parse(Body);

    /// <summary>The <c>If</c> header that submits this response's lock token.</summary>
    public string If => $"If: ({Headers["Lock-Token"].Single()})";

    public IEnumerable<string> Values(string name) => Xml.Descendants(XName.Get(name, "DAV:")).Select(one => one.Value);
}

/// <summary>
/// Sends single WebDAV requests for paths under <c>/eos/dev</c>, as the <see cref="TestUser"/> unless a request has
/// another key. Does not follow redirects.
/// </summary>
internal sealed class DavClient(string place) : IDisposable
{
    private readonly HttpClient _http = TestUser.LogIn(DirectHttp.Client(TimeSpan.FromSeconds(60)));

    /// <param name="headers">Headers in the form <c>Name: value</c>.</param>
    public async Task<DavAnswer> SendAsync(string method, string path, string? body = null, params string[] headers)
    {
        using var request = new HttpRequestMessage(
            new HttpMethod(method),
            $"http://{place}/eos/dev/{HttpUrl.Escape(path)}"
        );
        request.Content = body is null ? null : new StringContent(body);
        foreach (var header in headers.Select(line => line.Split(": ", 2)))
            Assert.True(request.Headers.TryAddWithoutValidation(header[0], header[1]));
        using var answer = await _http.SendAsync(request).WaitAsync(TimeSpan.FromSeconds(120));
        return new DavAnswer(
            (int)answer.StatusCode,
            await answer.Content.ReadAsStringAsync(),
            answer.Headers.NonValidated.ToLookup(
                one => one.Key,
                one => $"{one.Value}",
                StringComparer.OrdinalIgnoreCase
            )
        );
    }

    /// <summary>Sends a request and asserts that the response has the given status.</summary>
    public async Task<DavAnswer> MustAsync(
        int status,
        string method,
        string path,
        string? body = null,
        params string[] headers
    )
    {
        var answer = await SendAsync(method, path, body, headers);
        Assert.True(answer.Status == status, $"{method} {path}: {answer.Status}, not {status}: {answer.Body}");
        return answer;
    }

    public Task<DavAnswer> LockAsync(int status, string path, params string[] headers) =>
        MustAsync(
            status,
            "LOCK",
            path,
            "<lockinfo xmlns='DAV:'><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>",
            headers
        );

    public async Task<string> ReadAsync(string path) => (await MustAsync(200, "GET", path)).Body;

    /// <summary>Returns the names in a directory, with a trailing slash for subdirectories.</summary>
    public async Task<IEnumerable<string>> ListAsync(string path) =>
        (await MustAsync(207, "PROPFIND", path, null, "Depth: 1"))
            .Xml.Elements()
            .Skip(1)
            .Select(response =>
                Uri.UnescapeDataString(response.Elements().First().Value)[$"/eos/dev/{path}/".Length..]
            );

    public void Dispose() => _http.Dispose();
}
