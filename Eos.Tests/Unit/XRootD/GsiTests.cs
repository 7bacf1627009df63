using System.Security.Cryptography.X509Certificates;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Http;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests GSI authentication with X.509 certificates and proxy certificates.</summary>
public sealed class GsiTests : IDisposable
{
    private const int Auth = 3000,
        AuthMore = 4002;
    private readonly TemporaryFolder _folder = new();
    private readonly GridAuthority _authority;
    private readonly GridCertificate _ann;

    public GsiTests()
    {
        _authority = new GridAuthority(_folder.Of("authorities"));
        _ann = _authority.Sign("Ann Lee");
    }

    public void Dispose() => _folder.Dispose();

    [XRootDFact]
    public async Task XRootD_tools_authenticate_with_a_proxy_certificate()
    {
        var server = _authority.Sign("localhost");
        var pkcs12 = _folder.Of("server.p12");
        using (var whole = server.Certificate.CopyWithPrivateKey(server.Key))
            await File.WriteAllBytesAsync(pkcs12, whole.Export(X509ContentType.Pkcs12, "word"));
        await using var port = await NamespacePort.StartAsync(
            _folder.Of("disk"),
            DataPort.Settings with
            {
                Tls = new HttpTlsSettings(0, pkcs12, "word", _folder.Of("authorities")),
            },
            new AuthenticationSettings(["gsi", "host"], "")
        );
        await MakeProxyAsync();
        Assert.Equal(
            (Proof.Proxy, "/DC=org/DC=example/CN=Ann Lee"),
            await AskAsync(port, ("X509_USER_PROXY", _folder.Of("proxy")))
        );
        Assert.Equal((Proof.None, "nobody"), await AskAsync(port, ("X509_USER_PROXY", _folder.Of("none"))));

        using var client = await RootClient.OpenedAsync(port.RootPort);
        Assert.StartsWith("&P=gsi,v:10600,c:ssl,ca:", client.AuthenticationMethods, StringComparison.Ordinal);
        Assert.Equal(AuthMore, (await client.AskAsync(Auth, "", Begin(new byte[8]))).Status);
        // The node refuses to sign a challenge that could be a digest.
        Assert.Equal(3030, (await client.AskAsync(Auth, "", Begin(new byte[34]))).Number);
        Assert.Equal(3030, (await client.AskAsync(Auth, "", new GsiMessage(1001, []).Write())).Number);
        Assert.Equal(3030, (await client.AskAsync(Auth, "", "gsi\0")).Number);
    }

    /// <summary>Builds the first GSI message of a client.</summary>
    private static byte[] Begin(byte[] challenge) =>
        new GsiMessage(
            1000,
            [
                (GsiPart.CryptoModule, "ssl"u8.ToArray()),
                (GsiPart.Version, new byte[] { 0, 0, 0x29, 0x68 }),
                (GsiPart.Main, new GsiMessage(1000, [(GsiPart.Challenge, challenge)]).Write()),
            ]
        ).Write();

    [Fact]
    public void A_proxy_chain_resolves_to_its_user_certificate()
    {
        var first = GridAuthority.MakeProxy(_ann, mayLeadTo: 1);
        var second = GridAuthority.MakeProxy(first, mayLeadTo: 0);
        Assert.Equal(_ann.Certificate, Find(_ann));
        Assert.Equal(_ann.Certificate, Find(first, _ann));
        Assert.Equal(_ann.Certificate, Find(second, first, _ann));

        AssertRejected("does not allow further proxies", GridAuthority.MakeProxy(second), second, first, _ann);
        AssertRejected("is missing", first);
    }

    [Fact]
    public void A_forged_misnamed_expired_or_restricted_proxy_is_rejected()
    {
        var ben = _authority.Sign("Ben");
        var stolen = new GridCertificate(_ann.Certificate, ben.Key);
        AssertRejected("not signed by its user", GridAuthority.MakeProxy(stolen), _ann);
        AssertRejected("proxy's subject", GridAuthority.MakeProxy(ben, name: "CN=Ann Lee, DC=example, DC=org"), ben);
        AssertRejected("proxy's subject", GridAuthority.MakeProxy(ben, name: "O=7, " + ben.Certificate.Subject), ben);
        AssertRejected("expired", GridAuthority.MakeProxy(_ann, minutes: -1), _ann);
        AssertRejected("not inherit the rights", GridAuthority.MakeProxy(_ann, rights: GridAuthority.NoRights), _ann);
        AssertRejected("authority may not sign proxies", GridAuthority.MakeProxy(_authority.Own), _authority.Own);
    }

    /// <summary>The expected hash is the one that OpenSSL 3 prints for this name.</summary>
    [Fact]
    public void The_hash_of_a_CA_name_matches_OpenSSL() =>
        Assert.Equal("008f3a16", NameHash.Of(new X500DistinguishedName("CN=Ünï Authority, O=\"Two  Words \", DC=org")));

    private static X509Certificate2 Find(params GridCertificate[] chain) =>
        ProxyChain.FindUser(chain[0].Certificate, [.. chain.Select(one => one.Certificate)], SystemClock.Instance.Now);

    private static void AssertRejected(string why, params GridCertificate[] chain) =>
        Assert.Contains(why, Assert.Throws<CredentialException>(() => Find(chain)).Message, StringComparison.Ordinal);

    private async Task MakeProxyAsync()
    {
        await File.WriteAllTextAsync(_folder.Of("ann.pem"), _ann.Certificate.ExportCertificatePem());
        var key = _folder.Of("ann.key");
        SssClient.WriteKeytab(key, _ann.Key.ExportPkcs8PrivateKeyPem(), mode: UnixFileMode.UserRead);
        string[] args = ["init", "-cert", _folder.Of("ann.pem"), "-key", key, "-valid", "0:30"];
        string[] places = ["-certdir", _folder.Of("authorities"), "-out", _folder.Of("proxy")];
        var outcome = await Child.RunAsync("xrdgsiproxy", [.. args, .. places]);
        Assert.True(outcome.Code == 0, outcome.Output + outcome.Error);
    }

    /// <summary>Runs xrdfs stat and returns the credential type and name that the gateway receives.</summary>
    private async Task<(Proof, string)> AskAsync(NamespacePort port, (string, string?) certificate)
    {
        var place = $"localhost:{port.RootPort}";
        var tools = new XRootDTools(
            place,
            certificate,
            ("X509_CERT_DIR", _folder.Of("authorities")),
            ("X509_USER_CERT", _folder.Of("none")),
            ("X509_USER_KEY", _folder.Of("none"))
        );
        Assert.Contains("Flags:", await tools.AskAsync("stat", "/eos/dev"), StringComparison.Ordinal);
        var claim = port.Gateway.Requests.OfType<GatewayProtocol.Stat>().Last().Head.Claim;
        if (claim.Ticket.Length == 0)
            return (Proof.None, claim.Name);
        var ticket = SignedTicket.Open(claim.Ticket, NamespacePort.TicketKey, SystemClock.Instance.Now).Ticket!;
        return (ticket.Proof, ticket.Name);
    }

    [Fact]
    public void A_proxy_is_accepted_up_to_ten_minutes_before_its_start_time()
    {
        var proxy = GridAuthority.MakeProxy(_ann).Certificate;
        var start = Instant.Epoch + (proxy.NotBefore.ToUniversalTime() - DateTime.UnixEpoch);

        ProxyChain.FindUser(proxy, [_ann.Certificate], start + TimeSpan.FromMinutes(-9));
        Assert.Throws<CredentialException>(() =>
            ProxyChain.FindUser(proxy, [_ann.Certificate], start + TimeSpan.FromMinutes(-11))
        );
    }
}
