using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Eos.Host;
using Eos.Host.Http;
using Eos.Host.Resp;
using Eos.Tests.Support;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit;

/// <summary>Tests which addresses a node listens on.</summary>
public sealed class ListeningTests : IDisposable
{
    /// <summary>Stands for all interfaces, of both address families if the machine has IPv6.</summary>
    private const string All = "*";

    /// <summary>The first released deploy/node1.conf, which must keep opening the same addresses.</summary>
    private const string FirstReleasedConfig = """
        eos {
          instance = prod
          node {
            host = "host1.example.org"
            geotag = "site::building1"
          }
          qdb.cluster = "prod-2026"
          socket.path = "/run/eos/socket"
        }
        akka.remote.dot-netty.tcp {
          enable-ssl = true
          ssl.certificate { path = "/etc/eos/host1.p12", password = "changeit" }
        }
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_Redis_password_is_checked_before_the_port_is_bound()
    {
        using var occupant = new TcpListener(IPAddress.Loopback, 0);
        occupant.Start();
        var port = ((IPEndPoint)occupant.LocalEndpoint).Port;
        var settings = RespDouble.SettingsOf($"port = {port}") with { Password = "short" };
        using var group = new LocalGroup();

        var error = await Assert.ThrowsAsync<ConfigurationException>(() =>
            RespServer.StartAsync(settings, group, Eos.Kernel.SystemClock.Instance, null, CancellationToken.None)
        );
        Assert.Contains("password must have at least", error.Message);
    }

    [Theory]
    [InlineData("", "127.0.0.1", "127.0.0.1", "127.0.0.1")]
    [InlineData("eos.instance = mine", "127.0.0.1", "127.0.0.1", "127.0.0.1")]
    [InlineData("eos.http.bind = 0.0.0.0", "127.0.0.1", "0.0.0.0", "127.0.0.1")]
    [InlineData("eos.resp.bind = 10.0.0.1", "127.0.0.1", "127.0.0.1", "10.0.0.1")]
    [InlineData("eos.node.host = 127.0.0.1", "127.0.0.1", "0.0.0.0", "0.0.0.0")]
    [InlineData("eos.node { host = host1, bind = 127.0.0.2 }", "127.0.0.2", "127.0.0.2", "127.0.0.2")]
    [InlineData("eos.node.host = 192.0.2.1", All, All, All)]
    [InlineData("eos.node.host = 127.0.1.1", "127.0.1.1", "0.0.0.0", "0.0.0.0")]
    [InlineData("eos { node.host = host1, http.bind = 127.0.0.1 }", All, "127.0.0.1", All)]
    [InlineData(FirstReleasedConfig, All, All, All)]
    public void A_node_listens_on_external_interfaces_once_its_host_name_is_set(
        string text,
        string remoting,
        string http,
        string redis
    )
    {
        File.WriteAllText(_folder.Of("node.conf"), text);
        using var data = DataFolder.Take(_folder.Of("data"));
        var options = new HostOptions(data.Path, "node1", ["qdb", "mgm", "fst"], [], _folder.Of("node.conf"), []);
        var config = NodeConfig.Build(options, data);
        var all = NodeAddresses.TryListen(IPAddress.IPv6Any, 0) == SocketError.Success ? "::" : "0.0.0.0";
        (remoting, http, redis) = (remoting.Replace(All, all), http.Replace(All, all), redis.Replace(All, all));
        Assert.Equal(remoting, config.GetString("akka.remote.dot-netty.tcp.hostname"));
        Assert.Equal(
            config.GetString("eos.node.host", "127.0.0.1"),
            config.GetString("akka.remote.dot-netty.tcp.public-hostname", "") is { Length: > 0 } name ? name : remoting
        );
        Assert.Equal(http, HttpSettings.From(new Settings(config, "eos.http")).Bind);
        Assert.Equal(redis, RespSettings.From(new Settings(config, "eos.resp")).Bind);
    }

    [Theory]
    [InlineData("", "", false)]
    [InlineData("", "127.0.0.1:2552 localhost:2553 [::1]:2554", false)]
    [InlineData("", "127.0.0.1:2552 host2.example.org:2552", true)]
    [InlineData("host = 127.0.0.1", "10.0.0.2:2552", true)]
    [InlineData("host = host1.example.org", "host1.example.org:2552 host2.example.org:2552", false)]
    public void A_node_that_its_group_cannot_reach_names_the_setting_to_change(
        string node,
        string members,
        bool isIsolated
    )
    {
        var config = ConfigurationFactory.ParseString($"eos.node {{ {node} }}").SafeWithFallback(Settings.Reference);
        var settings = HostSettings.From(new Settings(config, "eos.node"));
        var said = NodeConfig.Isolation(settings, members.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(isIsolated, said?.Contains("set eos.node.host", StringComparison.Ordinal) ?? false);
    }
}
