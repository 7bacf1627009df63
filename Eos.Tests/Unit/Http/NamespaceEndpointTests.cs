using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Eos.Fst;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Http;

public sealed class NamespaceEndpointTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFolder _files = new();
    private NamespacePort _port = null!;

    public async Task InitializeAsync() => _port = await NamespacePort.StartAsync(_folder.Path);

    public async Task DisposeAsync()
    {
        await _port.DisposeAsync();
        _folder.Dispose();
        _files.Dispose();
    }

    [CurlTheory]
    [InlineData(0, "x")]
    [InlineData(100, "a b%20c?é#")]
    [InlineData(5_000_000, "large")]
    public async Task Curl_stores_and_fetches_a_file(int length, string name)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        File.WriteAllBytes(_files.Of("in"), bytes);
        var url = $"{_port.Url}/eos/dev/{Uri.EscapeDataString(name)}";
        Assert.Contains("201", await CurlAsync("-s", "-f", "-T", _files.Of("in"), "-L", url, "-w", "%{http_code}"));
        await CurlAsync("-s", "-f", "-L", url, "-o", _files.Of("out"));
        Assert.Equal(bytes, File.ReadAllBytes(_files.Of("out")));
    }

    [CurlFact]
    public async Task Curl_sends_a_large_body_once()
    {
        File.WriteAllBytes(_files.Of("in"), new byte[3_000_000]);
        var sent = await CurlAsync(
            "-s",
            "-f",
            "-T",
            _files.Of("in"),
            "-L",
            $"{_port.Url}/eos/dev/x",
            "-w",
            "%{size_upload} %{num_redirects}",
            "-o",
            "/dev/null"
        );
        Assert.Equal("3000000 1", sent);
    }

    [Theory]
    [InlineData(0, false, 1)]
    [InlineData(64 << 10, false, 1)]
    [InlineData(4096, true, 3)]
    [InlineData(100_000, false, 3)]
    public async Task A_redirect_keeps_the_connection_open_unless_a_large_or_unsent_body_is_pending(
        int size,
        bool waits,
        int connections
    )
    {
        var made = 0;
        using var handler = Kernel.DirectHttp.Handler(Eventually.Timeout);
        handler.PlaintextStreamFilter = (context, _) =>
        {
            made++;
            return ValueTask.FromResult(context.PlaintextStream);
        };
        using var http = new HttpClient(handler);
        http.DefaultRequestHeaders.ExpectContinue = waits;
        for (var i = 0; i < 3; i++)
        {
            using var answer = await http.PutAsync($"{_port.Url}/eos/dev/x{i}", new ByteArrayContent(new byte[size]));
            Assert.Equal(HttpStatusCode.TemporaryRedirect, answer.StatusCode);
        }

        Assert.Equal(connections, made);
    }

    [Fact]
    public async Task The_checksum_and_size_from_the_client_are_passed_to_the_data_port()
    {
        using var answer = await _port.Client.PutAsync(
            "/eos/dev/x?eos.checksum=091e01de&eos.targetsize=9&foo=bar",
            new ByteArrayContent([])
        );
        Assert.Equal(HttpStatusCode.TemporaryRedirect, answer.StatusCode);
        var location = answer.Headers.Location!.ToString();
        Assert.StartsWith($"http://127.0.0.1:{_port.Data.Port}/eos/dev/x?cap=", location);
        Assert.EndsWith("&eos.checksum=091e01de&eos.targetsize=9", location);
        using var wrong = await _port.Data.Client.PutAsync(location, new ByteArrayContent("12345678X"u8.ToArray()));
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        Assert.Empty(_folder.Files());
    }

    [Fact]
    public async Task Double_slashes_in_a_path_are_treated_as_one()
    {
        _port.Gateway.File("/eos/dev/f", 5);
        using var raw = await RawHttp.ConnectAsync(_port.Port);
        await raw.SendAsync("HEAD //eos//dev/f HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 200 ", await raw.ReadAsync());
    }

    [Theory]
    [InlineData("files.example.org", "files.example.org")]
    [InlineData("files.example.org:8000", "files.example.org")]
    [InlineData("[fd00::1]:8000", "[fd00::1]")]
    [InlineData("", "127.0.0.1")]
    public async Task A_redirect_to_a_local_data_port_uses_the_host_name_from_the_request(string asked, string host)
    {
        using var raw = await RawHttp.ConnectAsync(_port.Port);
        await raw.SendAsync($"PUT /eos/dev/x HTTP/1.1\r\nHost: {asked}\r\nContent-Length: 0\r\n\r\n");
        Assert.Contains(
            $"\r\nLocation: http://{host}:{_port.Data.Port}/eos/dev/x?cap=",
            await raw.ReadAsync("\r\n\r\n")
        );
    }

    [Theory]
    [InlineData("GET", "/eos/dev/missing", 404, "2")]
    [InlineData("HEAD", "/eos/dev/missing", 404, "2")]
    [InlineData("DELETE", "/eos/dev/missing", 404, "2")]
    [InlineData("PUT", "/eos/dev/denied", 403, "13")]
    [InlineData("PUT", "/eos/dev/", 409, "21")]
    [InlineData("MKCOL", "/eos/dev", 405, "17")]
    [InlineData("REPORT", "/eos/dev/x", 501, "95")]
    [InlineData("PATCH", "/eos/dev/x", 400, "22")]
    [InlineData("PUT", "/eos/dev/x?eos.checksumtype=rot13", 400, "22")]
    [InlineData("GET", "/eos/dev/missing?cks.type=rot13", 404, "2")]
    [InlineData("PUT", "/eos/dev/M%E4rz", 400, "22")]
    [InlineData("DELETE", "/eos/dev/a%2Fb", 400, "22")]
    [InlineData("PUT", "/eos/dev/x?eos.lfn=/eos/dev/M%E4rz", 400, "22")]
    [InlineData("GET", "/elsewhere", 404, "2")]
    public async Task An_error_response_has_a_status_an_errno_and_a_message(
        string method,
        string path,
        int status,
        string errno
    )
    {
        using var answer = await _port.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), path));
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal(errno, answer.Headers.GetValues(FstProtocol.ErrnoHeader).Single());
        if (method != "HEAD")
            Assert.Matches($"^error: .* \\(errc={errno}\\) \\(.*\\)\n$", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_directory_is_listed_as_text_and_as_JSON_over_all_its_pages()
    {
        for (var i = 0; i < 10; i++)
            _port.Gateway.File($"/eos/dev/f{i}", 5);
        _port.Gateway.Directory("/eos/dev/sub\"dir");
        Assert.Equal(
            "f0\nf1\nf2\nf3\nf4\nf5\nf6\nf7\nf8\nf9\nsub\"dir/\n",
            await _port.Client.GetStringAsync("/eos/dev/")
        );
        using var request = new HttpRequestMessage(HttpMethod.Get, "/eos/dev");
        request.Headers.Accept.ParseAdd("application/json");
        using var answer = await _port.Client.SendAsync(request);
        var entries = JsonDocument
            .Parse(await answer.Content.ReadAsStringAsync())
            .RootElement.EnumerateArray()
            .ToArray();
        Assert.Equal(11, entries.Length);
        Assert.Equal(
            ("sub\"dir", "directory"),
            (entries[10].GetProperty("name").GetString(), entries[10].GetProperty("type").GetString())
        );
        Assert.Equal(
            (5, "adler", "644"),
            (
                entries[0].GetProperty("size").GetInt32(),
                entries[0].GetProperty("checksumtype").GetString(),
                entries[0].GetProperty("mode").GetString()
            )
        );
        Assert.Equal(1_700_000_000.123456789m, entries[0].GetProperty("mtime").GetDecimal());
    }

    [Fact]
    public async Task A_name_with_a_line_break_is_quoted_in_the_plain_listing()
    {
        _port.Gateway.Directory("/eos/dev/d").File("/eos/dev/d/a\nb", 1);

        Assert.Equal("\"a\\nb\"\n", await _port.Client.GetStringAsync("/eos/dev/d/"));
    }

    [Fact]
    public async Task Head_returns_the_file_metadata_from_the_namespace()
    {
        _port.Gateway.File("/eos/dev/f", 5);
        using var answer = await _port.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/eos/dev/f"));
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(5, answer.Content.Headers.ContentLength);
        Assert.Equal("adler32=00000001", answer.Headers.GetValues("Digest").Single());
        Assert.EndsWith(":00000001\"", answer.Headers.ETag!.Tag);
        Assert.Equal(new DateTimeOffset(2023, 11, 14, 22, 13, 20, TimeSpan.Zero), answer.Content.Headers.LastModified);
        using var directory = await _port.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/eos/dev"));
        Assert.Equal(HttpStatusCode.OK, directory.StatusCode);
    }

    [Theory]
    [InlineData("HEAD", "/eos/dev/f", "If-None-Match", "*", 304)]
    [InlineData("HEAD", "/eos/dev/f", "If-Modified-Since", "Tue, 14 Nov 2023 22:13:20 GMT", 304)]
    [InlineData("HEAD", "/eos/dev/f", "If-Modified-Since", "Tue, 14 Nov 2023 22:13:19 GMT", 200)]
    [InlineData("HEAD", "/eos/dev/f", "If-Match", "\"other\"", 412)]
    [InlineData("GET", "/eos/dev/d", "If-None-Match", "*", 304)]
    [InlineData("GET", "/eos/dev/d", "If-Modified-Since", "Tue, 14 Nov 2023 22:13:20 GMT", 200)]
    [InlineData("MKCOL", "/eos/dev/new", "If-Match", "*", 412)]
    [InlineData("MKCOL", "/eos/dev/new", "If-None-Match", "*", 201)]
    [InlineData("PUT", "/eos/dev/new", "If-Match", "*", 412)]
    [InlineData("PUT", "/eos/dev/f", "If-Unmodified-Since", "Tue, 14 Nov 2023 22:13:19 GMT", 412)]
    [InlineData("PUT", "/eos/dev/f", "If-Match", "not quoted", 412)]
    [InlineData("PUT", "/eos/dev/f", "If-None-Match", "not quoted", 412)]
    [InlineData("DELETE", "/eos/dev/f", "If-Match", "\"other\"", 412)]
    [InlineData("DELETE", "/eos/dev/d", "If-Match", "\"other\"", 412)]
    [InlineData("DELETE", "/eos/dev/new", "If-Match", "\"other\"", 404)]
    [InlineData("DELETE", "/eos/dev/f", "If-Unmodified-Since", "Tue, 14 Nov 2023 22:13:20 GMT", 204)]
    public async Task Conditional_headers_apply_to_all_methods(
        string method,
        string path,
        string header,
        string value,
        int status
    )
    {
        _port.Gateway.File("/eos/dev/f", 5).Directory("/eos/dev/d");
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Headers.TryAddWithoutValidation(header, value);
        using var answer = await _port.Client.SendAsync(request);
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.True(_port.Gateway.Has("/eos/dev/f") || status == 204);
    }

    [Theory]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n", "411 ")]
    [InlineData("Transfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n", "307 ")]
    [InlineData("Content-Length: 5\r\n\r\nhello", "307 ")]
    [InlineData("Content-Range: bytes 5-9/10\r\nContent-Length: 5\r\n\r\nhello", "404 ")]
    public async Task A_PUT_is_redirected_only_if_its_body_can_be_sent_again(string rest, string status)
    {
        using var raw = await RawHttp.ConnectAsync(_port.Port);
        await raw.SendAsync("PUT /eos/dev/x HTTP/1.1\r\nHost: x\r\n" + rest);
        Assert.StartsWith("HTTP/1.1 " + status, await raw.ReadAsync("\r\n\r\n"));
    }

    [Theory]
    [InlineData("HEAD")]
    [InlineData("DELETE")]
    public async Task The_eos_lfn_parameter_overrides_the_request_path(string method)
    {
        _port.Gateway.File("/eos/dev/f", 5).File("/eos/dev/g", 7);
        using var request = new HttpRequestMessage(new HttpMethod(method), "/eos/dev/f?eos.lfn=/eos/dev/g");
        using var answer = await _port.Client.SendAsync(request);
        Assert.True(answer.IsSuccessStatusCode);
        if (method == "HEAD")
            Assert.Equal(7, answer.Content.Headers.ContentLength);
        Assert.True(_port.Gateway.Has("/eos/dev/f"));
        Assert.Equal(method == "HEAD", _port.Gateway.Has("/eos/dev/g"));
    }

    [Theory]
    [InlineData("/f%25?eos.prefix=/eos/dev/a%2520b", 5)]
    [InlineData("/f?eos.prefix=/eos/none&eos.lfn=/eos/dev/g", 7)]
    public async Task The_eos_prefix_parameter_is_prepended_to_the_path(string target, int length)
    {
        _port.Gateway.File("/eos/dev/a%20b/f%", 5).File("/eos/dev/g", 7);
        using var answer = await _port.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, target));
        Assert.Equal(length, answer.Content.Headers.ContentLength);
    }

    [Fact]
    public async Task An_absolute_URL_in_the_request_line_overrides_the_Host_header()
    {
        foreach (var port in new[] { _port.Port, _port.Data.Port })
        {
            using var raw = await RawHttp.ConnectAsync(port);
            await raw.SendAsync($"GET http://127.0.0.1:{port}/health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
            Assert.DoesNotContain("400 Bad Request", await raw.ReadAsync("\r\n\r\n"));
        }
    }

    [Fact]
    public async Task Delete_removes_files_and_empty_directories()
    {
        _port.Gateway.File("/eos/dev/f", 5).Directory("/eos/dev/d");
        foreach (var path in new[] { "/eos/dev/f", "/eos/dev/d" })
        {
            using var answer = await _port.Client.DeleteAsync(path);
            Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
            Assert.False(_port.Gateway.Has(path));
        }

        Assert.IsType<RemoveDirectory>(_port.Gateway.Requests[^1]);
    }

    [Fact]
    public async Task The_health_page_returns_503_while_the_node_is_starting()
    {
        using var answer = await _port.Client.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        var page = JsonDocument.Parse(await answer.Content.ReadAsStringAsync()).RootElement;
        Assert.Equal(
            ("node1", "starting", "down"),
            (
                page.GetProperty("node").GetString(),
                page.GetProperty("state").GetString(),
                page.GetProperty("parts").GetProperty("gateway").GetString()
            )
        );
    }

    private static async Task<string> CurlAsync(params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo("curl", ["--noproxy", "*", .. arguments])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var said = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(
            process.ExitCode == 0,
            $"curl ended with {process.ExitCode}: {await process.StandardError.ReadToEndAsync()}"
        );
        return said;
    }
}
