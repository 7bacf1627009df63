using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>A user who works in her home by WebDAV with TLS, and never retries.</summary>
internal sealed class DavUser : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly HttpClient _http;
    private readonly string[] _homes;

    public DavUser(FirstDayNodes nodes, string name, string password)
    {
        var authority = X509CertificateLoader.LoadCertificateFromFile(nodes.AuthorityFile);
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{password}"));
        _http = new(DirectHttp.Handler(Timeout).Trusting(authority)) { Timeout = Timeout };
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", credentials);
        _homes = [.. nodes.DavPorts.Select(port => $"https://127.0.0.1:{port}/eos/dev/home/{name}")];
    }

    /// <summary>Stores the files PREFIX0, PREFIX1 and so on.</summary>
    public Task StoreAsync(string prefix, int count, int size)
    {
        var bytes = RandomNumberGenerator.GetBytes(size);
        return Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 6 }, async (i, _) =>
            await PutAsync(i % _homes.Length, $"{prefix}{i}", bytes)
        );
    }

    public async Task PutAsync(int node, string name, byte[] bytes)
    {
        using var content = new ByteArrayContent(bytes);
        using var response = await _http.PutAsync($"{_homes[node]}/{name}", content);
        response.EnsureSuccessStatusCode();
    }

    public async Task HeadAsync(int node, string name)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, $"{_homes[node]}/{name}");
        using var response = await _http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Reads the first bytes of a file.</summary>
    public async Task ReadAsync(int node, string name, int length)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{_homes[node]}/{name}");
        request.Headers.Range = new RangeHeaderValue(0, length - 1);
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
        await response.EnsureSuccessStatusCode().Content.CopyToAsync(Stream.Null, timeout.Token);
        if (response.Content.Headers.ContentLength != length)
            throw new HttpRequestException($"received {response.Content.Headers.ContentLength} of {length} bytes");
    }

    public void Dispose() => _http.Dispose();
}
