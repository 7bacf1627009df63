using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Eos.Client;
using Eos.Remoting;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests handshakes during key rotation, and with older peers that announce no protocol level.</summary>
public sealed class KeyRingTests : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Peers _peers = new();

    public async ValueTask DisposeAsync()
    {
        await _peers.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("old", "old new", true)]
    [InlineData("old new", "old", true)]
    [InlineData("old new", "old new", true)]
    [InlineData("old new", "new", true)]
    [InlineData("new", "old new", true)]
    [InlineData("old", "new", false)]
    [InlineData("old other", "new", false)]
    public async Task Two_sides_connect_if_they_have_a_key_in_common(string caller, string node, bool connects)
    {
        var address = Peers.AddressOf(_peers.Start("node", $"{Keys(node)}\n{NodeTransport.Hocon}"));

        var probe = new NodeProbe(ConfigurationFactory.ParseString(Keys(caller)));
        var found = await probe.ProbeAsync($"{address.Host}:{address.Port}", CancellationToken.None);

        Assert.Equal((connects, !connects), (found.Name is not null, found.IsRefused));
        Assert.Equal(connects ? Kernel.Levels.Current : null, found.Levels);
    }

    [Fact]
    public async Task Storing_new_keys_preserves_the_other_lines_of_the_file_and_a_symlink_to_it()
    {
        await File.WriteAllTextAsync(_folder.Of("real"), $"{Keys("old")}\neos.resp.password = secret");
        var link = File.CreateSymbolicLink(_folder.Of("keytab"), _folder.Of("real")).FullName;
        var ring = KeyRing.From(Keytab.ReadForClient(link))!;

        ring.Store("old", "new");
        Assert.Equal(("old", "new"), (ring.Keys.Current.Secret, ring.Keys.Next?.Secret));
        ring.Store("new", null);

        Assert.Equal(("new", null), (ring.Keys.Current.Secret, ring.Keys.Next?.Secret));
        Assert.Equal($"eos.resp.password = secret\n{Keys("new")}\n", await File.ReadAllTextAsync(_folder.Of("real")));
        Assert.NotNull(new FileInfo(link).LinkTarget);
    }

    [Fact]
    public async Task A_damaged_key_file_leaves_the_loaded_keys_unchanged()
    {
        await File.WriteAllTextAsync(_folder.Of("keytab"), Keys("old"));
        var ring = KeyRing.From(Keytab.ReadForClient(_folder.Of("keytab")))!;

        await File.WriteAllTextAsync(_folder.Of("keytab"), "");

        Assert.Equal("old", ring.Keys.Current.Secret);
    }

    [Fact]
    public async Task Without_a_protocol_level_a_node_is_rejected_but_a_client_is_served()
    {
        var node = _peers.Start("node", $"{Keys("key")}\n{NodeTransport.Hocon}");
        var heard = Peers.Events<Warning>(node);
        var credentials = Credentials.From(ConfigurationFactory.ParseString(Keys("key")));

        Assert.True(await IsAnsweredAsync($"p1.{TlsTransport.ClientPrefix}1"));
        Assert.False(await IsAnsweredAsync("p2552.host2"));
        Assert.Contains("host2:2552", $"{(await heard.Next<Warning>("the refusal")).Message}");

        async Task<bool> IsAnsweredAsync(string name)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, Peers.AddressOf(node).Port!.Value);
            await using var stream = await credentials.ConnectAsync(client.GetStream(), name, isNode: false, default);
            try
            {
                await stream.WriteAsync(EarlierVersion.VersionProbe);
                return await stream.ReadAsync(new byte[1]) > 0;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task A_starting_node_detects_the_members_that_have_no_protocol_level()
    {
        var ours = Peers.AddressOf(_peers.Start("node", $"{Keys("key")}\n{NodeTransport.Hocon}"));
        using var earlier = new TcpListener(IPAddress.Loopback, 0);
        earlier.Start();
        string[] places = [$"{ours.Host}:{ours.Port}", $"{earlier.LocalEndpoint}"];

        var found = EarlierVersion.FindAsync(ConfigurationFactory.ParseString(Keys("key")), places);
        (await earlier.AcceptSocketAsync()).Dispose();
        await using (var secure = new SslStream(new NetworkStream(await earlier.AcceptSocketAsync(), ownsSocket: true)))
        {
            var certificate = new ClusterKey("key").Certificate;
            await secure.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificateContext = certificate }
            );
            await secure.ReadExactlyAsync(new byte[EarlierVersion.VersionProbe.Length]);
        }

        Assert.Equal([places[1]], await found);
    }

    [Fact]
    public async Task A_probe_finds_no_levels_at_an_older_node_that_sends_only_its_name()
    {
        using var older = new TcpListener(IPAddress.Loopback, 0);
        older.Start();
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = new ClusterKey("key").Certificate,
        };

        var probe = new NodeProbe(ConfigurationFactory.ParseString(Keys("key")));
        var probing = probe.ProbeAsync($"{older.LocalEndpoint}", CancellationToken.None);
        await using var secure = new SslStream(new NetworkStream(await older.AcceptSocketAsync(), ownsSocket: true));
        await secure.AuthenticateAsServerAsync(options);
        await secure.ReadExactlyAsync(new byte[EarlierVersion.VersionProbe.Length]);
        await secure.WriteAsync((byte[])[4, 0, 0, 0, .. "Nh:1"u8]);
        await secure.ShutdownAsync();

        var found = await probing;
        Assert.Equal("h:1", found.Name);
        Assert.Null(found.Levels);
    }

    private static string Keys(string secrets) =>
        string.Join('\n', new[] { KeyFile.ClientKey, KeyFile.NextKey }.Zip(secrets.Split(' '), KeyFile.Line));
}
