using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests the name constraints of the instance's authority with the system's certificate validation.</summary>
public sealed class AuthorityTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string AuthorityFile => _folder.Of("authority");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("host1.example.org", "host2.example.org", true)]
    [InlineData("host1.example.org", "*.s3.EXAMPLE.org", true)]
    [InlineData("host1.example.org", "localhost", true)]
    [InlineData("host1.example.org", "::1", true)]
    [InlineData("host1.example.org", "badexample.org", false)]
    [InlineData("host1.example.org", "192.0.2.1", false)]
    [InlineData("example.org", "other.org", false)]
    [InlineData("lab.co.uk", "lab.co.uk", true)]
    [InlineData("lab.CO.uk", "bank.co.uk", false)]
    [InlineData("host1.lab.co.uk", "host2.lab.co.uk", true)]
    [InlineData("host1.lab.ch", "host2.lab.ch", true)]
    [InlineData("lab.duckdns.org", "other.duckdns.org", false)]
    [InlineData("a.eu-west-1.compute.amazonaws.com", "b.eu-west-1.compute.amazonaws.com", false)]
    [InlineData("host1", "host32", true)]
    [InlineData("host01", "host07", true)]
    [InlineData("host1", "example.org", false)]
    [InlineData("alpha", "beta", false)]
    [InlineData("10.9.0.1", "10.9.0.200", true)]
    [InlineData("10.9.0.1", "10.9.1.1", false)]
    [InlineData("10.9.0.1", "example.org", false)]
    [InlineData("[fd00::4]", "fd00::5", true)]
    [InlineData("[fd00::4]", "fd01::4", false)]
    public void A_new_authority_can_sign_only_for_names_near_the_first_node(string first, string name, bool isValid)
    {
        InstanceAuthority.Create(AuthorityFile, "dev", NameConstraints.Around(first));
        var authority = InstanceAuthority.Read(AuthorityFile);

        Assert.Equal(isValid, authority.Permits(name));
        Assert.Equal(isValid, IsTrusted(SignWithoutCheck(name), authority));
    }

    [Fact]
    public void A_certificate_has_no_wildcard_above_a_single_label()
    {
        string[] names = ["localhost", "*.localhost", "host1", "*.host1", "*.host1.", "*.s3.host1", "*.example.org"];
        InstanceAuthority.Create(AuthorityFile, "dev", names);

        using var issued = InstanceAuthority.Read(AuthorityFile).Issue(names, DateTimeOffset.UtcNow);

        Assert.Equal(
            ["localhost", "host1", "*.s3.host1", "*.example.org"],
            issued.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single().EnumerateDnsNames()
        );
    }

    [Fact]
    public void A_widened_authority_covers_a_new_node_and_the_earlier_one_still_covers_the_others()
    {
        InstanceAuthority.Create(AuthorityFile, "dev", ["example.org"]);
        var earlier = InstanceAuthority.Read(AuthorityFile);
        Assert.False(Issue(earlier, "far.example.net").MatchesHostname("far.example.net"));
        Assert.True(IsTrusted(Issue(earlier, "far.example.net"), earlier));

        earlier.Permit(AuthorityFile, ["example.net", "10.1.0.0/17"]);
        var widened = InstanceAuthority.Read(AuthorityFile);

        Assert.True(Issue(widened, "far.example.net").MatchesHostname("far.example.net"));
        Assert.True(IsTrusted(Issue(widened, "far.example.net"), widened));
        Assert.True(IsTrusted(SignWithoutCheck("10.1.127.1"), widened));
        Assert.False(IsTrusted(SignWithoutCheck("10.1.128.1"), widened));
        Assert.True(IsTrusted(Issue(widened, "host1.example.org"), earlier));
    }

    [Fact]
    public async Task A_client_with_the_earlier_authority_connects_after_an_alias_is_permitted()
    {
        InstanceAuthority.Create(AuthorityFile, "dev", ["host1", "127.0.0.1"]);
        var earlier = InstanceAuthority.Read(AuthorityFile);
        earlier.Permit(AuthorityFile, ["example.net"]);
        var widened = InstanceAuthority.Read(AuthorityFile);
        var settings = new Host.Http.HttpTlsSettings(0, "", "", "")
        {
            AuthorityPath = AuthorityFile,
            Names = ["host1", "127.0.0.1", "*.example.net"],
            PermittedNames = ["example.net"],
        };
        var certificate = new Host.Http.ServerCertificate(settings, Kernel.SystemClock.Instance, NullLogger.Instance);

        await ConnectAsync("host1", earlier);
        await ConnectAsync("127.0.0.1", earlier);
        await ConnectAsync("files.example.net", widened);
        await Assert.ThrowsAsync<AuthenticationException>(() => ConnectAsync("files.example.net", earlier));

        async Task ConnectAsync(string name, InstanceAuthority trusted)
        {
            using var listener = new TcpListener(System.Net.IPAddress.Loopback, 0);
            listener.Start();
            using var socket = new TcpClient();
            await socket.ConnectAsync((System.Net.IPEndPoint)listener.LocalEndpoint);
            using var accepted = await listener.AcceptTcpClientAsync();
            await using var server = new SslStream(accepted.GetStream());
            await using var client = new SslStream(socket.GetStream());
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPem(trusted.Pem);
            _ = server.AuthenticateAsServerAsync(
                (_, hello, _, _) => new(certificate.OptionsFor(hello.ServerName)),
                null,
                default
            );
            await client.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = name, CertificateChainPolicy = policy }
            );
        }
    }

    [Fact]
    public void Nodes_with_the_same_key_and_names_derive_the_same_authority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        Assert.Equal(Derive("first", ["example.net", "example.com"]), Derive("second", ["example.com", "example.net"]));

        string Derive(string node, string[] more)
        {
            var path = _folder.Of(node);
            File.WriteAllText(path, key.ExportECPrivateKeyPem());
            InstanceAuthority.Create(
                path,
                "dev",
                [$"{node}.example.org", .. NameConstraints.Around($"{node}.example.org")]
            );
            InstanceAuthority.Read(path).Permit(path, more);
            return InstanceAuthority.Read(path).Fingerprint;
        }
    }

    [Theory]
    [InlineData(null, "1.3.6.1.5.5.7.3.1")]
    [InlineData("Usage: serverAuth\n", "1.3.6.1.5.5.7.3.1")]
    [InlineData("", null)]
    public void An_authority_is_limited_to_servers_unless_it_is_derived_from_a_bare_key(string? beforeKey, string? oid)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (beforeKey is not null)
            File.WriteAllText(AuthorityFile, beforeKey + key.ExportECPrivateKeyPem());

        InstanceAuthority.Create(AuthorityFile, "dev", ["example.org"]);
        InstanceAuthority.Read(AuthorityFile).Permit(AuthorityFile, ["example.net"]);

        using var certificate = X509Certificate2.CreateFromPemFile(AuthorityFile);
        var usage = certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().SingleOrDefault();
        Assert.Equal(oid, usage?.EnhancedKeyUsages.Cast<Oid>().Single().Value);
    }

    [Fact]
    public void An_authority_without_constraints_is_left_unchanged()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var old = new CertificateRequest("CN=old", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow,
            DateTimeOffset.UtcNow.AddDays(1)
        );
        var text = $"{old.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
        File.WriteAllText(AuthorityFile, text);

        InstanceAuthority.Create(AuthorityFile, "dev", ["example.org"]);
        InstanceAuthority.Read(AuthorityFile).Permit(AuthorityFile, ["example.net"]);

        Assert.Equal(text, File.ReadAllText(AuthorityFile));
        Assert.True(InstanceAuthority.Read(AuthorityFile).Permits("example.com"));
    }

    [Fact]
    public void A_damaged_file_and_an_invalid_name_are_rejected()
    {
        Assert.Contains("'a b'", Assert.Throws<ConfigurationException>(() => new NameConstraints(["a b"])).Message);
        File.WriteAllText(AuthorityFile, "damaged");
        Assert.Throws<ConfigurationException>(() => InstanceAuthority.Create(AuthorityFile, "dev", []));
        Assert.Equal("damaged", File.ReadAllText(AuthorityFile));
    }

    private static X509Certificate2 Issue(InstanceAuthority authority, string name) =>
        authority.Issue([name, "localhost"], DateTimeOffset.UtcNow);

    private static bool IsTrusted(X509Certificate2 certificate, InstanceAuthority authority)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(authority.Pem);
        return chain.Build(certificate);
    }

    private X509Certificate2 SignWithoutCheck(string name)
    {
        using var issuer = X509Certificate2.CreateFromPemFile(AuthorityFile);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Eos node", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (System.Net.IPAddress.TryParse(name, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        return request.Create(issuer, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1), [1]);
    }
}
