using System.Net;
using Eos.Client;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests a relayed PUT whose locations are on other nodes.</summary>
public sealed class RelayedPutTests : IAsyncLifetime
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 300_000);

    private Support.DataPorts _all = null!;
    private HttpDoors _names = null!;
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        _all = await Support.DataPorts.StartAsync(3);
        var (client, health) = (_all.Client(), new Health("test", [], "up", []));
        var settings = DataPort.Settings with { RelaysContents = true };
        _names = await HttpDoors.StartAsync(settings, () => client, null, () => health, null, default);
        _http = OwnHttp.Client($"http://127.0.0.1:{_names.MgmPort}", follows: false);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _names.DisposeAsync();
        await _all.DisposeAsync();
    }

    [Fact]
    public async Task A_head_that_rejects_the_upload_is_replaced_before_the_body_is_read()
    {
        _all.Ports[0].Gate.Admission = _ => new EosException(Errno.NoSpace, "it is full");

        using var response = await _http.PutAsync("/eos/dev/f", new ByteArrayContent(Bytes));

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal([0, 1], _all.Opened.OfType<OpenWrite>().Select(open => open.Excluded.Length));
        var record = Assert.Single(_all.Ports[1].Gate.Committed);
        Assert.Equal(FileHeaders.Tag(record.File, record.Checksum, record.Modified), response.Headers.ETag!.Tag);
        Assert.Equal(record.Modified.Seconds, response.Content.Headers.LastModified!.Value.ToUnixTimeSeconds());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_body_with_a_wrong_digest_is_never_committed(bool isChunked)
    {
        using var body = new ByteArrayContent(Bytes) { Headers = { ContentMD5 = new byte[16] } };
        _http.DefaultRequestHeaders.TransferEncodingChunked = isChunked;

        using var response = await _http.PutAsync("/eos/dev/f", body);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.StartsWith("checksum mismatch", await response.Content.ReadAsStringAsync());
        await Eventually.True(() => !_all.OnDisks.Any(), "it has left nothing");
        Assert.Empty(_all.Ports.SelectMany(port => port.Gate.Committed));
    }

    [Fact]
    public async Task The_response_gives_the_exact_time_of_a_file_without_a_checksum()
    {
        var port = _all.Ports[0];
        var file = port.ToWrite(7, type: ChecksumType.None);
        var to = new Redirect(default, "127.0.0.1", port.Port, "/f", DataPort.Signed(file), file.File, file.Open, 0);

        var stored = await _all.Client().DataPorts.PutAsync(to, new MemoryStream([1]), 1, null, default);

        Assert.Equal(Assert.Single(port.Gate.Committed).Modified, stored.Modified);
    }
}
