using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Support;

/// <summary>A node's HTTP response: the status, the errno header and the body as text.</summary>
internal sealed record HttpAnswer(HttpStatusCode Status, string? Errno, string Text);

/// <summary>A file in a JSON directory listing.</summary>
internal sealed record ListedFile(string Name, FileId Id, long Size, string Checksum);

/// <summary>
/// Accesses a node's files over HTTP, as the <see cref="TestUser"/>. Redirects are followed manually, so that a body is
/// sent only once.
/// </summary>
internal sealed class HttpFiles : IDisposable
{
    private readonly HttpClient _client = TestUser.LogIn(
        new(DirectHttp.Handler(TimeSpan.FromSeconds(30))) { Timeout = TimeSpan.FromMinutes(10) }
    );

    /// <summary>Returns pseudo-random bytes determined by a seed.</summary>
    public static byte[] Bytes(int seed, int length)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    public static string Sum(byte[] bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    /// <summary>Sends a PUT to the namespace port and follows the redirect.</summary>
    /// <param name="announced">Whether to send a Content-Length rather than use chunked encoding.</param>
    public async Task<HttpAnswer> PutAsync(
        string node,
        string path,
        Func<HttpContent> body,
        bool announced = true,
        bool onlyNew = false
    )
    {
        using var first = await SendAsync($"http://{node}{path}", body, announced, onlyNew);
        if (first.StatusCode != HttpStatusCode.TemporaryRedirect)
            return await Read(first);
        using var second = await SendAsync(first.Headers.Location!.ToString(), body, announced, onlyNew);
        return await Read(second);
    }

    public Task<HttpAnswer> PutAsync(
        string node,
        string path,
        byte[] bytes,
        bool announced = true,
        bool onlyNew = false
    ) => PutAsync(node, path, () => new ByteArrayContent(bytes), announced, onlyNew);

    /// <summary>Writes pieces of a file at their offsets in a single update, and returns the status.</summary>
    public async Task<HttpStatusCode> ChangeAsync(
        string node,
        string path,
        params (long Offset, byte[] Bytes)[] pieces
    ) => (await PatchAsync(node, path, pieces)).Status;

    /// <summary>Writes pieces of a file at their offsets in a single update, and returns the whole response.</summary>
    public async Task<HttpAnswer> PatchAsync(string node, string path, params (long Offset, byte[] Bytes)[] pieces)
    {
        var body = new MemoryStream();
        foreach (var (offset, bytes) in pieces)
            await UpdateFrames.WriteAsync(body, offset, bytes, default);
        var url = new Uri($"http://{node}{path}");
        while (true)
        {
            using var request = new HttpRequestMessage(HttpMethod.Patch, url)
            {
                Content = new ByteArrayContent(body.ToArray()),
            };
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(UpdateFrames.MediaType);
            using var answer = await _client.SendAsync(request);
            if (answer.StatusCode != HttpStatusCode.TemporaryRedirect)
                return await Read(answer);
            url = answer.Headers.Location!;
        }
    }

    /// <summary>Requests a whole file and follows the redirect.</summary>
    public async Task<HttpResponseMessage> GetAsync(string node, string path)
    {
        using var first = await _client.GetAsync($"http://{node}{path}");
        Assert.Equal(HttpStatusCode.TemporaryRedirect, first.StatusCode);
        return await _client.GetAsync(first.Headers.Location!, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Returns the path and query of the data port URL to which a GET is redirected.</summary>
    public async Task<string> RedirectAsync(string node, string path)
    {
        using var first = await _client.GetAsync($"http://{node}{path}");
        return first.Headers.Location!.PathAndQuery;
    }

    public async Task<byte[]> ReadAsync(string node, string path)
    {
        using var answer = await GetAsync(node, path);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        return await answer.Content.ReadAsByteArrayAsync();
    }

    public async Task<HttpAnswer> DeleteAsync(string node, string path) =>
        await Read(await _client.DeleteAsync($"http://{node}{path}"));

    /// <summary>Lists the files in a directory.</summary>
    public async Task<IReadOnlyList<ListedFile>> ListAsync(string node, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{node}{path}/")
        {
            Headers = { { "Accept", "application/json" } },
        };
        using var answer = await _client.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        return
        [
            .. json
                .RootElement.EnumerateArray()
                .Where(e => e.GetProperty("type").GetString() == "file")
                .Select(e => new ListedFile(
                    e.GetProperty("name").GetString()!,
                    new FileId(e.GetProperty("id").GetUInt64()),
                    e.GetProperty("size").GetInt64(),
                    e.GetProperty("checksum").GetString()!
                )),
        ];
    }

    /// <summary>Returns the status code, the node state and the qdb state that <c>/health</c> reports.</summary>
    public async Task<string> HealthAsync(string node)
    {
        using var answer = await _client.GetAsync($"http://{node}/health");
        using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        return $"{(int)answer.StatusCode} {json.RootElement.GetProperty("state").GetString()} {(json.RootElement.GetProperty("parts").TryGetProperty("qdb", out var qdb) ? qdb.GetString() : "")}";
    }

    public void Dispose() => _client.Dispose();

    private async Task<HttpResponseMessage> SendAsync(string url, Func<HttpContent> body, bool announced, bool onlyNew)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, url) { Content = body() };
        request.Headers.ExpectContinue = true;
        if (!announced)
            request.Headers.TransferEncodingChunked = true;
        if (onlyNew)
            request.Headers.TryAddWithoutValidation("If-None-Match", "*");
        return await _client.SendAsync(request);
    }

    private static async Task<HttpAnswer> Read(HttpResponseMessage answer) =>
        new(
            answer.StatusCode,
            answer.Headers.TryGetValues(Eos.Fst.FstProtocol.ErrnoHeader, out var errno) ? errno.Single() : null,
            await answer.Content.ReadAsStringAsync()
        );
}
