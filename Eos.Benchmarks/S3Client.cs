using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>A client of S3 that spends little: it signs its requests, and not their bodies.</summary>
internal sealed class S3Client(int port) : IDisposable
{
    /// <summary>Garage accepts credentials of this form only.</summary>
    public const string KeyId = "GK0123456789abcdef01234567",
        Secret = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    private static readonly ConcurrentDictionary<string, byte[]> KeysOfDays = new();

    private readonly HttpClient _http = DirectHttp.Client(TimeSpan.FromSeconds(60));

    public int Port => port;

    /// <summary>The headers that sign a request.</summary>
    public static (string Name, string Value)[] HeadersOf(int port, string method, string path, string query)
    {
        const string covered = "host;x-amz-content-sha256;x-amz-date",
            unsigned = "UNSIGNED-PAYLOAD";
        var time = SystemClock
            .Instance.Now.ToDateTimeOffset()
            .ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var scope = $"{time[..8]}/us-east-1/s3/aws4_request";
        var headers = $"host:127.0.0.1:{port}\nx-amz-content-sha256:{unsigned}\nx-amz-date:{time}\n";
        var canonical = $"{method}\n{path}\n{query}\n{headers}\n{covered}\n{unsigned}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)));
        var key = KeysOfDays.GetOrAdd(scope, day =>
            day.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{Secret}"), Mac)
        );
        var signature = Convert.ToHexStringLower(Mac(key, $"AWS4-HMAC-SHA256\n{time}\n{scope}\n{hash}"));
        return
        [
            ("x-amz-date", time),
            ("x-amz-content-sha256", unsigned),
            (
                "Authorization",
                $"AWS4-HMAC-SHA256 Credential={KeyId}/{scope}, SignedHeaders={covered}, Signature={signature}"
            ),
        ];

        static byte[] Mac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
    }

    /// <param name="query">Escaped, and in the order of its names.</param>
    /// <exception cref="HttpRequestException">It is refused.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        string query = "",
        HttpContent? body = null
    )
    {
        using var request = new HttpRequestMessage(
            method,
            $"http://127.0.0.1:{port}{path}{(query.Length > 0 ? "?" : "")}{query}"
        )
        {
            Content = body,
        };
        foreach (var (name, value) in HeadersOf(port, method.Method, path, query))
            request.Headers.TryAddWithoutValidation(name, value);
        return (await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).EnsureSuccessStatusCode();
    }

    public async Task PutAsync(string path, byte[] bytes) =>
        (await SendAsync(HttpMethod.Put, path, body: new ByteArrayContent(bytes))).Dispose();

    public async Task GetAsync(string path, long size)
    {
        using var answer = await SendAsync(HttpMethod.Get, path);
        await using var body = await answer.Content.ReadAsStreamAsync();
        await body.CopyToAsync(Stream.Null, 1 << 20);
        if (answer.Content.Headers.ContentLength != size)
            throw new InvalidOperationException($"{path} has {answer.Content.Headers.ContentLength} bytes");
    }

    /// <returns>The number of keys.</returns>
    public async Task<int> ListAsync(string bucket)
    {
        var count = 0;
        for (string? token = ""; token is not null; )
        {
            using var answer = await SendAsync(
                HttpMethod.Get,
                $"/{bucket}",
                $"{(token.Length > 0 ? $"continuation-token={Uri.EscapeDataString(token)}&" : "")}list-type=2"
            );
            var page = await answer.Content.ReadAsStringAsync();
            count += page.AsSpan().Count("<Key>");
            token = page.Split("NextContinuationToken>") is [_, var next, _] ? next[..^2] : null;
        }

        return count;
    }

    public void Dispose() => _http.Dispose();
}
