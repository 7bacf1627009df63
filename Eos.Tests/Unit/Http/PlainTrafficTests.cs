using System.Net;
using System.Net.Sockets;
using Eos.Host.Callers;
using Eos.Host.Http;
using Eos.Instance;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Eos.Tests.Unit.Http;

public sealed class PlainTrafficTests
{
    private const string Node = "192.0.2.1",
        Other = "192.0.2.2",
        Proxy = "192.0.2.9";

    private static readonly NetworkPolicy Plain = NetworkPolicy.Closed with { AllowsPlain = true };

    private readonly NetworkGuard _network = new()
    {
        EnforcesTls = true,
        TrustedProxies = [IPNetwork.Parse($"{Proxy}/32")],
    };

    [Theory]
    [InlineData(Other, "http", 403)]
    [InlineData(Other, "https", 200)]
    [InlineData("127.0.0.1", "http", 200)]
    [InlineData("::ffff:127.0.0.1", "http", 200)]
    [InlineData(Node, "http", 200)]
    [InlineData(Proxy, "http", 200)]
    [InlineData($"::ffff:{Proxy}", "http", 200)]
    public async Task Only_this_machine_and_proxies_are_served_without_TLS(string client, string scheme, int status)
    {
        _network.Apply(NetworkPolicy.Closed);
        Assert.Equal(status, (await SendAsync(client, scheme, "/eos/f")).Response.StatusCode);

        _network.Apply(Plain);
        Assert.Equal(200, (await SendAsync(client, scheme, "/eos/f")).Response.StatusCode);
    }

    [Fact]
    public async Task A_client_is_told_to_retry_until_the_node_knows_the_setting() =>
        Assert.Equal(503, (await SendAsync(Other, "http", "/eos/f")).Response.StatusCode);

    [Fact]
    public async Task A_public_page_is_served_without_the_credentials_of_its_request()
    {
        var http = await SendAsync(Other, "http", "/health");

        Assert.Equal(200, http.Response.StatusCode);
        Assert.Equal("", HttpCaller.Read(http).Token);
    }

    [Fact]
    public void A_port_forwarder_that_connects_from_the_address_of_a_container_needs_TLS()
    {
        var container = new NetworkGuard { EnforcesTls = true, IsOwnAddressLocal = false };

        Assert.False(container.IsExempt(IPAddress.Parse(Node), IPAddress.Parse(Node)));
    }

    [Fact]
    public void A_third_party_copy_needs_TLS_unless_it_stays_on_this_machine_or_plain_traffic_is_allowed()
    {
        Assert.True(_network.NeedsTlsTo("files.example.org"));
        Assert.False(_network.NeedsTlsTo("127.0.0.1"));

        _network.Apply(Plain);

        Assert.False(_network.NeedsTlsTo("files.example.org"));
    }

    [Fact]
    public async Task A_plain_port_leaves_loopback_only_while_plain_traffic_is_allowed()
    {
        var outside = IPAddress.Parse("127.0.0.2"); // This address stands for all interfaces.
        var sockets = new SocketTransportFactory(
            Options.Create(new SocketTransportOptions()),
            NullLoggerFactory.Instance
        );
        await using var listener = await new PlainPortListeners(sockets, _network, NullLogger.Instance).BindAsync(
            new PlainEndPoint(new(IPAddress.Loopback, 0, "eos.s3.port"), outside)
        );
        var accepting = AcceptAllAsync();
        Assert.True(await ConnectsAsync(IPAddress.Loopback));
        Assert.False(await ConnectsAsync(outside));

        _network.Apply(Plain);
        await Eventually.Is(() => ConnectsAsync(outside), connects => connects, "the port opens");

        _network.Apply(NetworkPolicy.Closed);
        await Eventually.Is(() => ConnectsAsync(IPAddress.Loopback), connects => connects, "the port returns");
        Assert.False(await ConnectsAsync(outside));

        await listener.UnbindAsync();
        await accepting.WaitAsync(Eventually.Timeout);

        async Task AcceptAllAsync()
        {
            while (await listener.AcceptAsync() is { } connection)
                await connection.DisposeAsync();
        }

        async Task<bool> ConnectsAsync(IPAddress address)
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(address, ((IPEndPoint)listener.EndPoint).Port);
                return true;
            }
            catch (SocketException)
            {
                return false;
            }
        }
    }

    private async Task<HttpContext> SendAsync(string client, string scheme, string path)
    {
        var http = new DefaultHttpContext
        {
            Connection = { LocalIpAddress = IPAddress.Parse(Node), RemoteIpAddress = IPAddress.Parse(client) },
            Request =
            {
                Scheme = scheme,
                Path = path,
                QueryString = new("?AUTHZ=token"),
                Headers = { Authorization = "Bearer token" },
            },
        };
        await new PlainTraffic(_network, one => one.Request.Path == "/health").FilterAsync(http, _ =>
            Task.CompletedTask
        );
        return http;
    }
}
