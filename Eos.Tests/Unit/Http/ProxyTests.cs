using System.Net;
using System.Net.Sockets;
using Eos.Host.Http;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests that Eos uses the environment's proxy only for single sign-on. .NET would always use it.</summary>
public sealed class ProxyTests : IDisposable
{
    private readonly IWebProxy _before = HttpClient.DefaultProxy;
    private readonly TcpListener _proxy = new(IPAddress.Loopback, 0);

    public ProxyTests()
    {
        _proxy.Start();
        HttpClient.DefaultProxy = new WebProxy("127.0.0.1", ((IPEndPoint)_proxy.LocalEndpoint).Port);
    }

    public void Dispose()
    {
        HttpClient.DefaultProxy = _before;
        _proxy.Dispose();
    }

    [Fact]
    public async Task Requests_to_the_identity_provider_go_through_the_default_proxy()
    {
        var oidc = new OidcSettings("https://provider.invalid", "eos", "", []);
        using var provider = new SingleSignOn(DataPort.Settings with { Oidc = oidc }, NullLogger.Instance);

        _ = provider.StartDeviceAsync(CancellationToken.None);

        using var caller = await _proxy.AcceptTcpClientAsync().WaitAsync(Eventually.Timeout);
        using var reader = new StreamReader(caller.GetStream());
        Assert.Equal("CONNECT provider.invalid:443 HTTP/1.1", await reader.ReadLineAsync());
    }

    [Fact]
    public async Task Uploads_downloads_and_node_probes_bypass_the_default_proxy()
    {
        await using var ports = await Support.DataPorts.StartAsync(2);
        await using var client = ports.Client();
        var bytes = HttpFiles.Bytes(1, 100_000);
        await client.PutAsync("/eos/dev/x", new MemoryStream(bytes)); // The head forwards the data.
        await Eventually.True(() => ports.Ports[1].Gate.Held.IsEmpty, "the head's word arrives");
        File.Delete(ports.PathOf(0, ports.Ports[0].Gate.Committed.Single().File));
        var got = new MemoryStream();
        await client.GetAsync("/eos/dev/x", got); // The head fetches the data from the other server.
        Assert.Equal(bytes, got.ToArray());
        using var probe = new EndpointProbe(Eventually.Timeout);
        var endpoint = new Endpoint("127.0.0.1", 1, ports.Ports[0].Port);
        Assert.Equal(EndpointStanding.Online, await probe.AskAsync(endpoint));
        Assert.False(_proxy.Pending());
    }
}
