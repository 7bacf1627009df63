using System.Text;
using Akka.Configuration;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Http;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests authentication at the namespace port and the identity that it passes to the gateway.</summary>
public sealed class LoginTests : IDisposable
{
    private const int Auth = 3000,
        Stat = 3017;
    private static readonly SssClient Key = new(5, new string('c', 64));

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_valid_sss_key_yields_a_signed_ticket_but_a_unix_login_does_not()
    {
        await using var port = await StartAsync("sss", "unix", "host");
        using var client = await RootClient.OpenedAsync(port.RootPort);
        Assert.Equal("&P=sss,0.+13:&P=unix&P=host", client.AuthenticationMethods);
        var wrong = new SssClient(5, new string('d', 64)).CreateCredentials(
            SystemClock.Instance.Now,
            SssClient.At(client.LocalEndPoint)
        );
        var refused = await client.AskAsync(Auth, "", wrong);
        Assert.Equal((3030, "the server does not have this key"), (refused.Number, refused.Message));
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Auth, "", "unix\0root root\0")).Status);
        var unproved = await ClaimAsync(port, client);
        Assert.Equal(("root", 99u, ""), (unproved.Name, unproved.Uid, unproved.Ticket));

        var credentials = Key.CreateCredentials(
            SystemClock.Instance.Now,
            (1, "daemon"),
            SssClient.At(client.LocalEndPoint)
        );
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Auth, "", credentials)).Status);
        var claim = await ClaimAsync(port, client);
        var ticket = SignedTicket.Open(claim.Ticket, NamespacePort.TicketKey, SystemClock.Instance.Now).Ticket!;
        Assert.Equal((Proof.SharedKey, "daemon", "127.0.0.1"), (ticket.Proof, ticket.Name, ticket.Host));
        Assert.Equal((1u, 1u, 1u), (claim.Uid, ticket.Uid, ticket.Gid)); // daemon has id 1 in a standard /etc/passwd.
    }

    [Fact]
    public async Task Without_the_unix_and_host_protocols_a_client_without_credentials_is_rejected()
    {
        await using var port = await StartAsync("ztn", "sss");
        using var client = await RootClient.OpenedAsync(port.RootPort);
        Assert.Equal("&P=sss,0.+13:", client.AuthenticationMethods);
        foreach (var way in new[] { "unix\0root root\0", "host\0", "ztn\0\0T\0\0\0\x09zteos64:\0", "", "sss" })
            Assert.Equal(3030, (await client.AskAsync(Auth, "", way)).Number);
        Assert.Equal(3006, (await client.AskAsync(Stat, "", "/eos")).Number);
        Assert.True(await client.IsClosedAsync());
    }

    [Fact]
    public async Task Login_fails_if_no_authentication_protocol_is_available()
    {
        await using var port = await NamespacePort.StartAsync(
            _folder.Of("disk"),
            authentication: new AuthenticationSettings(["sss"], _folder.Of("missing"))
        );
        await Assert.ThrowsAnyAsync<Xunit.Sdk.XunitException>(() => RootClient.OpenedAsync(port.RootPort));
    }

    [Fact]
    public async Task Token_authentication_is_offered_only_over_TLS()
    {
        var certificate = OwnCertificate.Write(_folder);
        var tls = new HttpTlsSettings(0, certificate.Pkcs12, OwnCertificate.Password, "");
        await using var port = await NamespacePort.StartAsync(_folder.Of("disk"), DataPort.Settings with { Tls = tls });
        using (var plain = await RootClient.OpenedAsync(port.RootPort))
            Assert.Equal("&P=unix&P=host", plain.AuthenticationMethods);

        using var client = await RootClient.OpenedAsync(port.RootPort, isSecure: true);
        Assert.Equal("&P=ztn,0:4096:&P=unix&P=host", client.AuthenticationMethods);
        Assert.Equal(3030, (await client.AskAsync(Auth, "", ZtnOf("eyJ.of.others"))).Number);
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Auth, "", ZtnOf("zteos64:abc"))).Status);
        Assert.Equal("zteos64:abc", (await ClaimAsync(port, client)).Token);
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("[sss, sss]")]
    [InlineData("[sss, pwd]")]
    public void An_empty_duplicate_or_unknown_protocol_order_is_rejected(string order) =>
        Assert.Contains(
            "order",
            Assert
                .Throws<ConfigurationException>(() =>
                    AuthenticationSettings.From(
                        new Settings(
                            ConfigurationFactory.ParseString($"eos.root.authentication.order = {order}"),
                            "eos.root.authentication"
                        )
                    )
                )
                .Message,
            StringComparison.Ordinal
        );

    private static byte[] ZtnOf(string token) =>
        [.. "ztn\0\0T\0\0"u8, 0, (byte)(token.Length + 1), .. Encoding.ASCII.GetBytes(token), 0, 0, 0];

    private Task<NamespacePort> StartAsync(params string[] order)
    {
        var keytab = _folder.Of("keytab");
        SssClient.WriteKeytab(keytab, Key.Line("eos", "anybody"));
        return NamespacePort.StartAsync(_folder.Of("disk"), authentication: new AuthenticationSettings(order, keytab));
    }

    private static async Task<GatewayProtocol.Claim> ClaimAsync(NamespacePort port, RootClient client)
    {
        await client.AskAsync(Stat, "", "/eos/dev");
        return port.Gateway.Requests.OfType<GatewayProtocol.Stat>().Last().Head.Claim;
    }
}
