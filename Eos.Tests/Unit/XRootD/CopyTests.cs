using System.Net;
using System.Text;
using Eos.Fst;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Instance;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests third-party copies between two data ports, and transfers over TLS.</summary>
public sealed class CopyTests : IAsyncLifetime
{
    private const int Query = 3001,
        Close = 3003,
        Open = 3010,
        Sync = 3016,
        Write = 3019;
    private const string ForNew = "01a4 0468",
        ForReading = "0000 0450",
        Listed = "public 127.0.0.0/8",
        Key = "0123456789abcdef01234567";

    private readonly TemporaryFolder _folder = new();
    private DataPort _source = null!;
    private DataPort _target = null!;

    public async Task InitializeAsync()
    {
        _source = await DataPort.StartAsync(_folder.Of("source"), DataPort.WithCopies(Listed));
        _target = await DataPort.StartAsync(_folder.Of("target"), DataPort.WithCopies(Listed));
    }

    public async Task DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_target_server_pulls_a_file_from_the_source_for_a_client()
    {
        var bytes = HttpFiles.Bytes(1, (9 << 20) + 3);
        var read = await _source.StoreAsync(1, bytes);
        var written = _target.ToWrite(2);
        using var atSource = await RootClient.OpenedAsync(_source.RootPort);
        using var atTarget = await RootClient.OpenedAsync(_target.RootPort);
        Assert.Equal("1", (await atTarget.AskAsync(Query, "0007", "tpc")).Text.Trim());
        await OpenTargetAsync(atTarget, written, Key);
        Assert.Equal(RootAnswer.Ok, (await atTarget.AskAsync(Sync, "00000000")).Status);
        var ordered = await atSource.AskAsync(Open, ForReading, PathOf(read) + $"&tpc.dst=localhost&tpc.key={Key}");
        Assert.Equal(RootAnswer.Ok, ordered.Status);

        Assert.Equal(RootAnswer.Ok, (await atTarget.AskAsync(Sync, "00000000")).Status);
        Assert.Equal(RootAnswer.Ok, (await atTarget.AskAsync(Close, "00000000")).Status);
        Assert.Equal(bytes, await _target.Client.GetByteArrayAsync(DataPort.Url(_target.ToRead(written))));

        // A key that no client has registered is rejected.
        Assert.Equal(3010, (await atSource.AskAsync(Open, ForReading, "/eos/dev/x?tpc.key=short")).Number);
    }

    [Theory]
    [InlineData("", false, 1000, "third-party copies are off")]
    [InlineData("any", true, 1000, "does not support copies")]
    [InlineData(Listed, false, 99, "needs credentials")]
    public async Task A_copy_is_refused_unless_the_instance_and_the_node_allow_it_for_the_client(
        string row,
        bool isForbidden,
        uint uid,
        string error
    )
    {
        await using var port = await DataPort.StartAsync(_folder.Of("other"), DataPort.WithCopies(row, isForbidden));
        using var client = await RootClient.OpenedAsync(port.RootPort);

        var answer = await client.AskAsync(Open, ForNew, OrderOf(port.ToWrite(5), Key, uid));

        Assert.Contains(error, answer.Message, StringComparison.Ordinal);
        Assert.Empty(port.Gate.Running);
        Assert.Equal(uid == 99 ? "1" : "tpc", (await client.AskAsync(Query, "0007", "tpc")).Text.Trim());
    }

    [Fact]
    public async Task A_source_in_a_private_network_that_is_not_listed_is_refused()
    {
        await using var port = await DataPort.StartAsync(_folder.Of("other"), DataPort.WithCopies("public"));
        using var client = await RootClient.OpenedAsync(port.RootPort);
        await OpenTargetAsync(client, port.ToWrite(6), Key);
        await client.AskAsync(Sync, "00000000");

        Assert.Contains("not allowed", (await client.AskAsync(Sync, "00000000")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_incomplete_copy_stores_nothing()
    {
        using var client = await RootClient.OpenedAsync(_target.RootPort);
        await OpenTargetAsync(client, _target.ToWrite(3), "short");
        await client.AskAsync(Sync, "00000000");
        var refused = await client.AskAsync(Sync, "00000000");
        Assert.Contains("capability", refused.Message, StringComparison.Ordinal);
        Assert.Contains("not complete", (await client.AskAsync(Close, "00000000")).Message, StringComparison.Ordinal);
        Assert.Empty(_target.Gate.Committed);
        Assert.Empty(_target.Gate.Running);
    }

    [Theory]
    [InlineData("192.0.2.2", "192.0.2.7:1094", "192.0.2.7:1094")]
    [InlineData("192.0.2.2", "10.0.0.7:1094", "10.0.0.7:1094")]
    [InlineData("192.0.2.2", "[2001:db8::7]:1094", "[2001:db8::7]:1094")]
    [InlineData("192.0.2.2", "192.0.2.1:1094", null)]
    [InlineData("192.0.2.2", "[::ffff:192.0.2.1]:1094", null)]
    [InlineData("192.0.2.2", "[2001:db8::1%3]:1094", null)]
    [InlineData("192.0.2.2", "127.8.0.1:1094", null)]
    [InlineData("192.0.2.2", "[::1]:1094", null)]
    [InlineData("192.0.2.2", "[::ffff:127.0.0.1]:1094", null)]
    [InlineData("192.0.2.2", "0.0.0.0:1094", null)]
    [InlineData("192.0.2.2", "[::]:1094", null)]
    [InlineData("192.0.2.2", "[::ffff:169.254.0.9]:1094", null)]
    [InlineData("192.0.2.2", "[fe80::1]:1094", null)]
    [InlineData("192.0.2.2", "127.0.0.1:1095", "192.0.2.1:1095")]
    [InlineData("192.0.2.1", "127.0.0.1:1094", "127.0.0.1:1094")]
    [InlineData("127.0.0.1", "192.0.2.1:1094", "192.0.2.1:1094")]
    [InlineData("127.0.0.1", "169.254.0.9:1094", null)]
    public void A_copy_source_cannot_be_a_link_local_address_or_for_remote_clients_a_local_service(
        string client,
        string source,
        string? reached
    )
    {
        IPAddress[] own = [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("2001:db8::1")];
        var sources = new CopySourcePolicy(
            IPAddress.Parse(client),
            new IPEndPoint(own[0], 1095),
            own,
            CopyNetworks.Any
        );

        Assert.Equal(reached, sources.Admit(IPEndPoint.Parse(source))?.ToString());
    }

    [Fact]
    public async Task Uploads_work_over_TLS()
    {
        var certificate = OwnCertificate.Write(_folder);
        var tls = new HttpTlsSettings(0, certificate.Pkcs12, OwnCertificate.Password, "");
        await using var port = await DataPort.StartAsync(_folder.Of("secure"), DataPort.Settings with { Tls = tls });
        using var client = await RootClient.OpenedAsync(port.RootPort, isSecure: true);
        Assert.Equal("", client.AuthenticationMethods); // The capability alone authorizes the client.
        var written = port.ToWrite(4);
        await client.AskAsync(Open, ForNew, PathOf(written));
        await client.AskAsync(Write, "00000000", "secret");
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Close, "00000000")).Status);
        Assert.Equal("secret", await port.Client.GetStringAsync(DataPort.Url(port.ToRead(written))));
    }

    private static string PathOf(Capability capability) => $"/eos/dev/x?cap={DataPort.Signed(capability)}";

    private string OrderOf(Capability written, string key, uint uid) =>
        PathOf(written with { Grant = written.Grant with { Uid = uid } })
        + $"&tpc.src=127.0.0.1:{_source.RootPort}&tpc.key={key}&tpc.lfn=/eos/dev/x&tpc.stage=copy";

    private async Task OpenTargetAsync(RootClient client, Capability written, string key) =>
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Open, ForNew, OrderOf(written, key, 1000))).Status);
}
