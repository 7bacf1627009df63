using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Eos.Client;
using Eos.Remoting;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>
/// Checks that a node accepts only peers with the client key, or with a certificate from an authority in the node's
/// certificate file.
/// </summary>
public sealed class RemotingTests : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Peers _peers = new();

    public async ValueTask DisposeAsync()
    {
        await _peers.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_peer_with_only_the_client_key_connects_to_a_node_with_both_keys()
    {
        Keytab.OpenOrCreate(_folder.Of("keytab"));
        var whole = await File.ReadAllTextAsync(_folder.Of("keytab"));
        var clientKey = whole.Split('\n').Single(line => line.Contains("client-key", StringComparison.Ordinal));
        var node = Start("node", whole);
        var other = Start("other", clientKey);
        var echo = Peers.ResolveRemote(other, node, node.ActorOf(Props.Create(() => new Echo())));

        Assert.Equal("hello", await echo.Ask<string>("hello", ProbeReader.Timeout));
        var large = new byte[100_000];
        new Random(1).NextBytes(large);
        Assert.Equal(large, await echo.Ask<byte[]>(large, ProbeReader.Timeout));
    }

    [Theory]
    [InlineData("", "this system has no key")]
    [InlineData(Key + "\"other\"", "it has a different key")]
    public async Task A_peer_without_the_right_key_is_rejected_and_both_sides_log_why_and_keep_running(
        string theirs,
        string atTheOther
    )
    {
        const string OrAtLeast = "does not accept this system's certificate"; // either side may reject first
        var node = Start("node", Key + "\"right\"");
        var stranger = Start("stranger", theirs);
        var heardHere = Peers.Events<Warning>(node);
        var heardThere = Peers.Events<Warning>(stranger);
        var (ear, heard) = ProbeReader.In(node);

        Peers.ResolveRemote(stranger, node, ear).Tell("let me in");
        await ExpectWarning(
            heardHere,
            $"no connection with 127.0.0.1:{Peers.AddressOf(stranger).Port} (127.0.0.1), incoming"
        );
        await ExpectWarning(heardThere, atTheOther, OrAtLeast);
        // Outgoing connections are authenticated too.
        var (strangersEar, strangerHeard) = ProbeReader.In(stranger);
        var errors = Peers.Events<AssociationErrorEvent>(node);
        Peers.ResolveRemote(node, stranger, strangersEar).Tell("a secret");
        await errors.Next("the node is refused, or refuses");

        Assert.True(heard.IsEmpty && strangerHeard.IsEmpty);
        Assert.False(node.WhenTerminated.IsCompleted || stranger.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task With_a_certificate_file_only_peers_signed_by_its_authorities_are_accepted()
    {
        using var ours = new OwnAuthority();
        using var foreign = new OwnAuthority();
        var node = Start("node", Key + "\"right\"\n" + Certificate("node", ours, ours));
        var colleague = Start("colleague", Key + "\"another\"\n" + Certificate("colleague", ours, ours));
        var stranger = Start("stranger", Key + "\"right\"\n" + Certificate("stranger", foreign, ours));
        var holderOfTheKey = Start("holder", Key + "\"right\"");
        var refusals = Peers.Events<Warning>(node);
        var echo = node.ActorOf(Props.Create(() => new Echo()));

        Assert.Equal(
            "hello",
            await Peers.ResolveRemote(colleague, node, echo).Ask<string>("hello", ProbeReader.Timeout)
        );
        Peers.ResolveRemote(stranger, node, echo).Tell("hello");
        await ExpectWarning(refusals, "no authority in");
        Peers.ResolveRemote(holderOfTheKey, node, echo).Tell("hello");
        await ExpectWarning(refusals, "does not accept this system's certificate", "no authority in");
    }

    [Fact]
    public async Task An_administrators_key_file_may_name_a_certificate()
    {
        using var authority = new OwnAuthority();
        var node = Start("node", Certificate("node", authority, authority));
        await File.WriteAllTextAsync(
            _folder.Of("admin.key"),
            Key + "\"any\"\n" + Certificate("ann", authority, authority)
        );
        using var client = ActorSystem.Create("client", ClusterLink.Configuration(_folder.Of("admin.key")));
        var echo = Peers.ResolveRemote(client, node, node.ActorOf(Props.Create(() => new Echo())));
        Assert.Equal("hello", await echo.Ask<string>("hello", ProbeReader.Timeout));
        await client.Terminate();
    }

    /// <summary>Simulates the handshake of Eos 0.1. The reply uses its rejection format, whose text it logs.</summary>
    [Fact]
    public async Task A_node_of_an_earlier_version_is_rejected_with_upgrade_instructions()
    {
        var node = Start("node", Key + "\"right\"");
        var refusals = Peers.Events<Warning>(node);
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", Peers.AddressOf(node).Port!.Value);
        await client.GetStream().WriteAsync((byte[])[100, 0, 0, 0, 0x41, .. "AKEM"u8, .. new byte[95]]);
        using var answer = new MemoryStream();
        await client.GetStream().CopyToAsync(answer);

        Assert.Equal([0x44, 1], answer.ToArray()[4..6]);
        Assert.Contains(
            "stop all nodes, then start them",
            Encoding.UTF8.GetString(answer.ToArray()),
            StringComparison.Ordinal
        );
        await ExpectWarning(refusals, "earlier version");
    }

    /// <summary>Akka.Remote leaks a connection if its owner stops while the connection is being opened.</summary>
    [Fact]
    public async Task A_connection_that_Akka_Remote_never_reads_is_closed()
    {
        var node = Start("node", Key + "\"right\"");
        var caller = Start("caller", Key + "\"right\"\nakka.remote.dot-netty.tcp.connection-timeout = 1s");
        var transport = new TlsTransport(caller, caller.Settings.Config.GetConfig("akka.remote.dot-netty.tcp"));
        await transport.Listen();
        var link = Assert.IsType<TlsLink>(await transport.Associate(Peers.AddressOf(node)));
        await link.Closed.WaitAsync(ProbeReader.Timeout);
        await transport.Shutdown();
    }

    /// <summary>
    /// A stopping or overloaded node also closes connections. A client that took this for a rejection would never
    /// retry.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_that_is_merely_closed_is_not_reported_as_a_rejection(bool afterHandshake)
    {
        var config = ConfigurationFactory.ParseString(Key + "\"right\"");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var asked = new NodeProbe(config).ProbeAsync($"{listener.LocalEndpoint}", CancellationToken.None);
        using (var socket = await listener.AcceptSocketAsync())
        {
            if (afterHandshake)
                await Credentials.From(config).AcceptAsync(new NetworkStream(socket), CancellationToken.None);
        }
        var found = await asked;
        Assert.Null(found.Name);
        Assert.False(found.IsRefused, found.Problem);
    }

    private const string Key = "akka.remote.embedded.client-key = ";

    private ActorSystem Start(string name, string settings) => _peers.Start(name, $"{settings}\n{NodeTransport.Hocon}");

    private static async Task ExpectWarning(ProbeReader heard, params string[] oneOf)
    {
        while (true)
        {
            var line = (await heard.Next<Warning>(string.Join(", or ", oneOf))).Message.ToString()!;
            if (oneOf.Any(part => line.Contains(part, StringComparison.Ordinal)))
                return;
        }
    }

    /// <summary>
    /// Writes a certificate file and returns its settings. <c>signer</c> issues the certificate, and <c>accepted</c> is
    /// the authority to trust.
    /// </summary>
    private string Certificate(string name, OwnAuthority signer, OwnAuthority accepted)
    {
        var own = signer.Sign($"CN={name}");
        X509Certificate2Collection all = [own, X509Certificate2.CreateFromPem(accepted.Pem)];
        File.WriteAllBytes(_folder.Of($"{name}.p12"), all.Export(X509ContentType.Pkcs12, "word")!);
        return $$"""akka.remote.dot-netty.tcp { enable-ssl = true, ssl.certificate { path = "{{_folder.Of($"{name}.p12")}}", password = word } }""";
    }
}
