using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>A low-overhead S3 client that signs requests but not their bodies.</summary>
internal sealed class S3Client(int port) : IDisposable
{
    /// <summary>The access key. Garage accepts only credentials in this format.</summary>
    public const string KeyId = "GK0123456789abcdef01234567",
        Secret = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    private static readonly ConcurrentDictionary<string, byte[]> SigningKeysByScope = new();

    private readonly HttpClient _http = DirectHttp.Client(TimeSpan.FromSeconds(60));

    public int Port => port;

    /// <summary>Returns the Signature Version 4 headers for a request.</summary>
    /// <param name="more">Additional headers to sign, with lowercase names.</param>
    public static (string Name, string Value)[] HeadersOf(
        int port,
        string method,
        string path,
        string query,
        params (string Name, string Value)[] more
    )
    {
        const string unsigned = "UNSIGNED-PAYLOAD";
        var time = SystemClock
            .Instance.Now.ToDateTimeOffset()
            .ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var scope = $"{time[..8]}/us-east-1/s3/aws4_request";
        (string Name, string Value)[] signed = [("x-amz-content-sha256", unsigned), ("x-amz-date", time), .. more];
        Array.Sort(signed, (one, other) => string.CompareOrdinal(one.Name, other.Name));
        var covered = $"host;{string.Join(';', signed.Select(one => one.Name))}";
        var headers = $"host:127.0.0.1:{port}\n{string.Concat(signed.Select(one => $"{one.Name}:{one.Value}\n"))}";
        var canonical = $"{method}\n{path}\n{query}\n{headers}\n{covered}\n{unsigned}";
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)));
        var key = SigningKeysByScope.GetOrAdd(scope, day =>
            day.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{Secret}"), Mac)
        );
        var signature = Convert.ToHexStringLower(Mac(key, $"AWS4-HMAC-SHA256\n{time}\n{scope}\n{hash}"));
        return
        [
            .. signed,
            (
                "Authorization",
                $"AWS4-HMAC-SHA256 Credential={KeyId}/{scope}, SignedHeaders={covered}, Signature={signature}"
            ),
        ];

        static byte[] Mac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
    }

    /// <param name="query">The query string, escaped and sorted by parameter name.</param>
    /// <exception cref="HttpRequestException">The request failed.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        string query = "",
        HttpContent? body = null,
        (string Name, string Value)[]? headers = null
    )
    {
        using var request = new HttpRequestMessage(
            method,
            $"http://127.0.0.1:{port}{path}{(query.Length > 0 ? "?" : "")}{query}"
        )
        {
            Content = body,
        };
        foreach (var (name, value) in HeadersOf(port, method.Method, path, query, headers ?? []))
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
            throw new InvalidOperationException(
                $"{path} has {answer.Content.Headers.ContentLength} bytes instead of {size}"
            );
    }

    /// <summary>Copies an object and replaces its metadata, so the target may be the source itself.</summary>
    public async Task CopyAsync(string source, string path)
    {
        using var answer = await SendAsync(
            HttpMethod.Put,
            path,
            headers:
            [
                ("x-amz-copy-source", source),
                ("x-amz-metadata-directive", "REPLACE"),
                ("x-amz-meta-id", $"{Guid.NewGuid()}"),
            ]
        );
        var text = await answer.Content.ReadAsStringAsync();
        if (!text.Contains("<CopyObjectResult", StringComparison.Ordinal))
            throw new InvalidOperationException(text);
    }

    /// <summary>Lists a bucket and returns the number of keys and common prefixes.</summary>
    public async Task<int> ListAsync(string bucket, bool hasDelimiter = false)
    {
        var count = 0;
        for (string? token = ""; token is not null; )
        {
            using var answer = await SendAsync(
                HttpMethod.Get,
                $"/{bucket}",
                $"{(token.Length > 0 ? $"continuation-token={Uri.EscapeDataString(token)}&" : "")}"
                    + $"{(hasDelimiter ? "delimiter=%2F&" : "")}list-type=2"
            );
            var page = await answer.Content.ReadAsStringAsync();
            count += page.AsSpan().Count("<Key>") + page.AsSpan().Count("<CommonPrefixes>");
            token = page.Split("NextContinuationToken>") is [_, var next, _] ? next[..^2] : null;
        }

        return count;
    }

    public void Dispose() => _http.Dispose();
}
