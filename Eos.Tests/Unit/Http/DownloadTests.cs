using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Eos.Fst;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

public sealed class DownloadTests : IAsyncLifetime
{
    private const string Earlier = "Sat, 01 Jan 2000 00:00:00 GMT";
    private static readonly byte[] Small = Bytes(100_000);
    private static readonly byte[] Large = Bytes(5 << 20);
    private readonly TemporaryFolder _folder = new();
    private DataPort _port = null!;
    private string _small = "";
    private string _large = "";

    public async Task InitializeAsync()
    {
        _port = await DataPort.StartAsync(_folder.Path);
        _small = DataPort.Url(await _port.StoreAsync(1, Small));
        _large = DataPort.Url(await _port.StoreAsync(2, Large));
    }

    public async Task DisposeAsync()
    {
        await _port.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Get_returns_the_whole_file_with_its_headers()
    {
        foreach (var (url, bytes) in new[] { (_small, Small), (_large, Large) })
        {
            using var answer = await _port.Client.GetAsync(url);
            Assert.Equal(bytes, await answer.Content.ReadAsByteArrayAsync());
            Assert.Equal(bytes.Length, answer.Content.Headers.ContentLength);
            Assert.Equal(
                "adler32=" + ChecksumStream.Compute(ChecksumType.Adler32, bytes).Hex,
                answer.Headers.GetValues("Digest").Single()
            );
            Assert.Equal("bytes", answer.Headers.AcceptRanges.Single());
            Assert.NotNull(answer.Content.Headers.LastModified);
        }
    }

    [Fact]
    public async Task Head_returns_the_length_without_a_body()
    {
        using var answer = await _port.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, _large));
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(Large.Length, answer.Content.Headers.ContentLength);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync());
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(10, 99_999)]
    [InlineData(99_999, 99_999)]
    [InlineData(5_000, 4_000_000)]
    public async Task A_range_request_returns_206_with_only_the_requested_bytes(long first, long last)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _large);
        request.Headers.Range = new RangeHeaderValue(first, last);
        using var answer = await _port.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.PartialContent, answer.StatusCode);
        Assert.Equal($"bytes {first}-{last}/{Large.Length}", answer.Content.Headers.ContentRange!.ToString());
        Assert.Equal(Large[(int)first..(int)(last + 1)], await answer.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task Multiple_ranges_return_a_multipart_response()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _small);
        request.Headers.TryAddWithoutValidation("Range", "bytes=0-1,50-52,-1");
        using var answer = await _port.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.PartialContent, answer.StatusCode);
        Assert.Equal("multipart/byteranges", answer.Content.Headers.ContentType!.MediaType);
        var body = await answer.Content.ReadAsByteArrayAsync();
        Assert.Equal(body.Length, answer.Content.Headers.ContentLength);
        var text = System.Text.Encoding.Latin1.GetString(body);
        Assert.Contains(
            "Content-Range: bytes 50-52/100000\r\n\r\n"
                + System.Text.Encoding.Latin1.GetString(Small, 50, 3)
                + "\r\n--",
            text
        );
        Assert.Contains("Content-Range: bytes 99999-99999/100000\r\n\r\n", text);
    }

    /// <summary>Programs that read many small pieces of a tree-structured file send such requests.</summary>
    [Fact]
    public async Task A_thousand_ranges_are_returned_in_one_response_and_more_are_rejected()
    {
        using (var answer = await AskAsync(ByteRanges.MaxParts))
        {
            Assert.Equal(HttpStatusCode.PartialContent, answer.StatusCode);
            var text = await answer.Content.ReadAsStringAsync();
            Assert.Equal(ByteRanges.MaxParts, text.Split("Content-Range: ").Length - 1);
        }

        using (var answer = await AskAsync(ByteRanges.MaxParts + 1))
        {
            Assert.Equal(HttpStatusCode.RequestedRangeNotSatisfiable, answer.StatusCode);
            Assert.Contains($"at most {ByteRanges.MaxParts} ranges", await answer.Content.ReadAsStringAsync());
        }

        async Task<HttpResponseMessage> AskAsync(int count)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, _small);
            var parts = Enumerable.Range(0, count).Select(i => $"{i * 10}-{i * 10}");
            request.Headers.TryAddWithoutValidation("Range", "bytes=" + string.Join(',', parts));
            return await _port.Client.SendAsync(request);
        }
    }

    [Fact]
    public async Task A_range_outside_the_file_returns_416()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _small);
        request.Headers.TryAddWithoutValidation("Range", "bytes=100000-");
        using var answer = await _port.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.RequestedRangeNotSatisfiable, answer.StatusCode);
        Assert.Equal(
            ("bytes */100000", 0L),
            (answer.Content.Headers.ContentRange!.ToString(), answer.Content.Headers.ContentLength)
        );
        Assert.NotNull(answer.Headers.ETag);
        Assert.True(answer.Headers.Contains("Digest"));
    }

    [Fact]
    public async Task Conditional_headers_determine_whether_the_body_is_sent()
    {
        var url = await StoreModifiedAsync(3, new Instant(1_700_000_000_123_456_789));
        using var first = await _port.Client.GetAsync(url);
        var tag = first.Headers.ETag!.Tag;
        var date = first.Content.Headers.LastModified!.Value.ToString("R");
        foreach (var method in new[] { HttpMethod.Get, HttpMethod.Head })
        {
            Assert.Equal(HttpStatusCode.NotModified, await StatusWith(method, "If-None-Match", $"\"other\", {tag}"));
            Assert.Equal(HttpStatusCode.OK, await StatusWith(method, "If-None-Match", "\"other\""));
            Assert.Equal(HttpStatusCode.NotModified, await StatusWith(method, "If-Modified-Since", date));
            Assert.Equal(HttpStatusCode.PreconditionFailed, await StatusWith(method, "If-Match", "\"other\""));
            Assert.Equal(HttpStatusCode.PreconditionFailed, await StatusWith(method, "If-Unmodified-Since", Earlier));
        }

        Assert.Equal(HttpStatusCode.PartialContent, await StatusWith(HttpMethod.Get, "If-Range", tag));
        Assert.Equal(HttpStatusCode.OK, await StatusWith(HttpMethod.Get, "If-Range", "\"other\""));
        Assert.Equal(HttpStatusCode.PartialContent, await StatusWith(HttpMethod.Get, "If-Range", date));
        Assert.Equal(HttpStatusCode.OK, await StatusWith(HttpMethod.Get, "If-Range", Earlier));

        async Task<HttpStatusCode> StatusWith(HttpMethod method, string header, string value)
        {
            using var request = new HttpRequestMessage(method, url);
            request.Headers.TryAddWithoutValidation(header, value);
            if (header == "If-Range")
                request.Headers.Range = new RangeHeaderValue(0, 9);
            using var answer = await _port.Client.SendAsync(request);
            return answer.StatusCode;
        }
    }

    /// <summary>Another version written within the same second would have the same date.</summary>
    [Fact]
    public async Task If_Range_does_not_match_a_date_until_that_second_has_passed()
    {
        var modified = SystemClock.Instance.Now + TimeSpan.FromHours(1);
        using var request = new HttpRequestMessage(HttpMethod.Get, await StoreModifiedAsync(3, modified));
        request.Headers.TryAddWithoutValidation("If-Range", modified.ToDateTimeOffset().ToString("R"));
        request.Headers.Range = new RangeHeaderValue(0, 9);
        using var answer = await _port.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    private async Task<string> StoreModifiedAsync(ulong file, Instant modified)
    {
        var capability = _port.ToWrite(file) with { Modified = modified };
        using var stored = await _port.Client.PutAsync(DataPort.Url(capability), new ByteArrayContent(Small));
        Assert.Equal(HttpStatusCode.Created, stored.StatusCode);
        return DataPort.Url(_port.ToRead(capability));
    }

    [Fact]
    public async Task Digests_are_returned_in_the_algorithms_that_the_client_requests()
    {
        var adler = Convert.FromHexString(ChecksumStream.Compute(ChecksumType.Adler32, Small).Hex);
        var sha = SHA512.HashData(Small);
        using (var answer = await AskAsync(HttpMethod.Get, _small, null))
        {
            var both = $"adler32={Convert.ToHexStringLower(adler)}, sha-512={Convert.ToBase64String(sha)}";
            Assert.Equal(both, Header(answer, "Digest"));
            Assert.Equal($"sha-512=:{Convert.ToBase64String(sha)}:", Header(answer, "Repr-Digest"));
            Assert.Equal($"sha-512=:{Convert.ToBase64String(sha)}:", Header(answer, "Content-Digest"));
        }

        using (var answer = await AskAsync(HttpMethod.Get, _small, new RangeHeaderValue(5, 9)))
        {
            Assert.Equal($"sha-512=:{Convert.ToBase64String(sha)}:", Header(answer, "Repr-Digest"));
            var part = Convert.ToBase64String(SHA512.HashData(Small[5..10]));
            Assert.Equal($"sha-512=:{part}:", Header(answer, "Content-Digest"));
        }

        // If the data is not read before the response starts, only the stored checksum is available.
        using (var answer = await AskAsync(HttpMethod.Head, _small, null))
            Assert.Equal($"adler=:{Convert.ToBase64String(adler)}:", Header(answer, "Repr-Digest"));
        using (var answer = await AskAsync(HttpMethod.Get, _large, null))
            Assert.StartsWith("adler=:", Header(answer, "Content-Digest"));

        async Task<HttpResponseMessage> AskAsync(HttpMethod method, string url, RangeHeaderValue? range)
        {
            using var request = new HttpRequestMessage(method, url) { Headers = { Range = range } };
            request.Headers.Add("Want-Digest", "sha-512;q=1, md5;q=0");
            request.Headers.Add("Want-Repr-Digest", "sha-512=10, unixsum=3");
            request.Headers.Add("Want-Content-Digest", "sha-512=1");
            return await _port.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        }

        static string Header(HttpResponseMessage answer, string name) =>
            (
                answer.Headers.TryGetValues(name, out var values) ? values : answer.Content.Headers.GetValues(name)
            ).Single();
    }

    [Fact]
    public async Task A_corrupt_small_file_fails_with_EIO_before_the_first_byte_even_for_a_range()
    {
        Flip("00000000/00000001", 77_777);
        foreach (var range in new[] { false, true })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, _small);
            if (range)
                request.Headers.Range = new RangeHeaderValue(0, 9);
            using var answer = await _port.Client.SendAsync(request);
            Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
            Assert.Equal("5", answer.Headers.GetValues(FstProtocol.ErrnoHeader).Single());
            Assert.Null(answer.Headers.ETag);
        }
    }

    [Fact]
    public async Task A_corrupt_large_file_is_never_delivered_completely()
    {
        Flip("00000000/00000002", 4_000_000);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => _port.Client.GetByteArrayAsync(_large));
    }

    [Fact]
    public async Task A_truncated_file_fails_with_EIO()
    {
        File.WriteAllBytes(_folder.Of("00000000/00000002"), Large[..^1]);
        using var answer = await _port.Client.GetAsync(_large);
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
    }

    [Fact]
    public async Task A_replica_whose_checksum_differs_from_the_namespace_fails_with_EIO()
    {
        var capability = _port.ToRead(await Store(3)) with { };
        capability = capability with
        {
            Content = capability.Content with { Checksum = new Checksum(ChecksumType.Adler32, "00000002") },
        };
        using var answer = await _port.Client.GetAsync(DataPort.Url(capability));
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);

        async Task<Capability> Store(ulong file) => await _port.StoreAsync(file, Small);
    }

    [Fact]
    public async Task A_request_without_a_capability_returns_403_and_an_unsupported_method_501()
    {
        using (var answer = await _port.Client.GetAsync("/eos/dev/x"))
            Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        using (var answer = await _port.Client.DeleteAsync(_small))
            Assert.Equal(HttpStatusCode.NotImplemented, answer.StatusCode);
    }

    /// <summary>
    /// The capability shows that the file exists in the namespace, so a sync client must not treat it as removed.
    /// </summary>
    [Theory]
    [InlineData("gone")]
    [InlineData("the record is gone")]
    [InlineData("unreadable")]
    public async Task An_unreadable_replica_is_reported_as_a_server_error(string how)
    {
        var path = _folder.Of("00000000/00000001");
        if (how == "gone")
            File.Delete(path);
        else if (how == "the record is gone")
            File.Delete(path + ".rec");
        else
            MakeUnreadable(path);
        foreach (
            var (method, more) in new[]
            {
                (HttpMethod.Get, ""),
                (HttpMethod.Head, ""),
                (HttpMethod.Head, "&eos.chain=0"),
            }
        )
        {
            using var answer = await _port.Client.SendAsync(new HttpRequestMessage(method, _small + more));
            Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
            Assert.Equal("5", answer.Headers.GetValues(FstProtocol.ErrnoHeader).Single());
            var text = method == HttpMethod.Head ? answer.ReasonPhrase! : await answer.Content.ReadAsStringAsync();
            if (how != "unreadable")
                Assert.Contains("is not on this filesystem", text);
        }
    }

    /// <summary>Replaces the file with a directory, which even root can't open for reading.</summary>
    private static void MakeUnreadable(string path)
    {
        File.Delete(path);
        Directory.CreateDirectory(path);
    }

    [Theory]
    [InlineData("bytes=0-9")]
    [InlineData("bytes=0-1,5-6")]
    [InlineData("bytes=100000-")]
    public async Task Head_ignores_the_Range_header(string range)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, _small);
        request.Headers.TryAddWithoutValidation("Range", range);
        using var answer = await _port.Client.SendAsync(request);
        Assert.Equal(
            (HttpStatusCode.OK, (long?)Small.Length),
            (answer.StatusCode, answer.Content.Headers.ContentLength)
        );
        Assert.Null(answer.Content.Headers.ContentRange);
    }

    [Fact]
    public async Task A_client_that_stops_reading_times_out()
    {
        await using var port = await DataPort.StartAsync(
            _folder.Path,
            DataPort.Settings with
            {
                ClientTimeout = TimeSpan.FromSeconds(1),
            }
        );
        var url = DataPort.Url(await port.StoreAsync(3, new byte[64 << 20])); // larger than all buffers in between
        port.Gate.Idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var raw = await RawHttp.ConnectAsync(port.Port);
        await raw.SendAsync($"GET {url} HTTP/1.1\r\nHost: x\r\n\r\n");
        await raw.ReadAsync("\r\n\r\n");
        await port.Gate.Idle.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task A_transfer_is_released_when_the_reader_disconnects()
    {
        using (var raw = await RawHttp.ConnectAsync(_port.Port))
        {
            _port.Gate.Idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await raw.SendAsync($"GET {_large} HTTP/1.1\r\nHost: x\r\n\r\n");
            await raw.ReadAsync("\r\n\r\n");
            raw.Die();
        }

        await _port.Gate.Idle.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    private void Flip(string name, int at)
    {
        using var file = File.OpenHandle(_folder.Of(name), access: FileAccess.ReadWrite);
        var one = new byte[1];
        RandomAccess.Read(file, one, at);
        one[0] ^= 4;
        RandomAccess.Write(file, one, at);
    }

    private static byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }
}
