using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests that shared TLS contexts, whose sessions clients try to resume, change nobody's access.</summary>
public sealed class TlsResumptionTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_client_that_offers_its_earlier_session_must_show_its_chain_again(SslProtocols protocol)
    {
        using var root = Issue("CN=root", null, isAuthority: true);
        using var intermediate = Issue("CN=intermediate", root, isAuthority: true);
        using var ann = Issue("CN=ann", intermediate, isAuthority: false);
        await using var server = await StartAsync(CreateOptionsTrusting(root));
        var withChain = SslStreamCertificateContext.Create(ann, [intermediate], offline: true);

        Assert.Equal("localhost new /CN=ann", await GetAsync(withChain));
        Assert.Equal("localhost offered /CN=ann", await GetAsync(withChain));
        Assert.DoesNotContain("ann", await GetAsync(null));
        var rejection = await Assert.ThrowsAsync<HttpRequestException>(() =>
            GetAsync(SslStreamCertificateContext.Create(ann, null, offline: true))
        );
        Assert.DoesNotContain("alert", $"{rejection}"); // Clients of Eos would retry.

        async Task<string> GetAsync(SslStreamCertificateContext? certificate)
        {
            using var handler = DirectHttp.Handler(Eventually.Timeout);
            handler.SslOptions.EnabledSslProtocols = protocol;
            handler.SslOptions.ClientCertificateContext = certificate;
            handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
            using var client = new HttpClient(handler);
            using var request = new HttpRequestMessage(HttpMethod.Get, server.Urls.Single());
            request.Headers.Host = "localhost";
            using var response = await client.SendAsync(request);
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task The_key_of_a_data_port_is_checked_in_a_resumed_session_too()
    {
        var key = new ClusterKey(ClusterKey.NewSecret());
        var options = new HttpsConnectionAdapterOptions { ServerCertificate = key.Certificate.TargetCertificate };
        await using var server = await StartAsync(options);
        var url = new Uri(server.Urls.Single().Replace("https", "http") + "/");
        var sameHint = key.Fingerprint[..8].PadRight(key.Fingerprint.Length, '0');

        Assert.Contains(" new ", await GetAsync(key.Fingerprint));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(sameHint));
        await GetAsync(key.Fingerprint);
        Assert.Contains(" offered ", await GetAsync(key.Fingerprint));

        async Task<string> GetAsync(string fingerprint)
        {
            using var client = DirectHttp.Client(Eventually.Timeout);
            using var response = await client.SendAsync(PinnedTls.Request(HttpMethod.Get, url, new(fingerprint)));
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task A_ClientHello_that_is_cut_short_counts_as_an_offer_to_resume()
    {
        using var sent = new MemoryStream();
        await using var client = new SslStream(sent); // The client reads at its end, and so gets no response.
        var options = new SslClientAuthenticationOptions { TargetHost = "files.example.net", AllowTlsResume = false };
        await Assert.ThrowsAsync<IOException>(() => client.AuthenticateAsClientAsync(options));

        var record = sent.ToArray();
        Assert.Equal(new("files.example.net", MayResume: false), ClientHello.Parse(new ReadOnlySequence<byte>(record)));
        for (var length = 0; length < record.Length; length++)
            Assert.Same(ClientHello.Unreadable, ClientHello.Parse(new(record, 0, length)));
    }

    private HttpsConnectionAdapterOptions CreateOptionsTrusting(X509Certificate2 root)
    {
        File.WriteAllText(_folder.Of("root.pem"), root.ExportCertificatePem());
        InstanceAuthority.Create(_folder.Of("authority"), "dev", ["localhost"]);
        var settings = new HttpTlsSettings(0, "", "", "")
        {
            AuthorityPath = _folder.Of("authority"),
            Names = ["localhost"],
            PermittedNames = ["example.net"],
        };
        var clock = SystemClock.Instance;
        var certificate = new ServerCertificate(settings, clock, NullLogger.Instance);
        Assert.Same(certificate.ContextFor("localhost"), certificate.ContextFor("LOCALHOST"));
        return HttpTls.CreateOptions(certificate, new(new(_folder.Of("root.pem"), clock), null, clock));
    }

    /// <summary>Starts a server that responds with what it has learned from the handshake.</summary>
    private static async Task<WebApplication> StartAsync(HttpsConnectionAdapterOptions options)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, listen => HttpTls.Encrypt(listen, options))
            );
        var server = builder.Build();
        server.Run(http =>
        {
            var hello = http.Features.Get<ClientHello>()!;
            var subject = http.Features.Get<ClientIdentity>()?.Name;
            return http.Response.WriteAsync($"{hello.ServerName} {(hello.MayResume ? "offered" : "new")} {subject}");
        });
        await server.StartAsync();
        return server;
    }

    private static X509Certificate2 Issue(string subject, X509Certificate2? issuer, bool isAuthority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        var now = SystemClock.Instance.Now.ToDateTimeOffset();
        if (issuer is null)
            return request.CreateSelfSigned(now.AddHours(-1), now.AddHours(1));
        using var signed = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1]);
        return signed.CopyWithPrivateKey(key);
    }
}
