using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Kernel;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests the formatting of certificate subjects, and the HTTPS settings.</summary>
public sealed class CertificateSubjectTests
{
    [Fact]
    public void A_subject_is_formatted_from_the_root_down_as_grid_tools_do()
    {
        var builder = new X500DistinguishedNameBuilder(); // The last component added comes first.
        builder.AddCommonName("Ann Lee");
        builder.AddOrganizationalUnitName("Users");
        builder.AddDomainComponent("example");
        builder.AddDomainComponent("org");
        Assert.Equal("/DC=org/DC=example/OU=Users/CN=Ann Lee", CertificateSubject.Format(builder.Build()));
    }

    [Theory]
    [InlineData("/CN=host/voms.example.org", "CN=host/voms.example.org", true)]
    [InlineData(@"/CN=host\/voms.example.org", "CN=host/voms.example.org", true)]
    [InlineData("/postalCode=123/street=Main Street/CN=voms", "CN=voms, STREET=Main Street, OID.2.5.4.17=123", true)]
    [InlineData("/2.5.4.9=Main Street/CN=voms", "CN=voms, STREET=Main Street", true)]
    [InlineData(@"/O=Universit\xC3\xA4t", "O=Universität", true)]
    [InlineData("/O=Test/CN=voms", "O=\"Test/CN=voms\"", false)]
    public void A_subject_that_OpenSSL_printed_matches_only_its_certificate(string line, string name, bool matches) =>
        Assert.Equal(matches, OpenSslSubject.Normalize(line) == CertificateSubject.Format(new(name)));

    [Fact]
    public void A_value_cannot_be_mistaken_for_another_subject_component()
    {
        var builder = new X500DistinguishedNameBuilder();
        builder.AddCommonName("x/CN=root\"\\");
        Assert.Equal("/CN=x\\/CN=root\\\"\\\\", CertificateSubject.Format(builder.Build()));
        Assert.Equal("", CertificateSubject.Format(MultiValuedName()));
        Assert.Equal("", CertificateSubject.Format(new X500DistinguishedName("")));
    }

    /// <summary>Returns a name whose single component has two values.</summary>
    private static X500DistinguishedName MultiValuedName()
    {
        var name = new AsnWriter(AsnEncodingRules.DER);
        using (name.PushSequence())
        using (name.PushSetOf())
            foreach (var (type, value) in new[] { ("2.5.4.3", "a"), ("2.5.4.11", "b") })
                using (name.PushSequence())
                {
                    name.WriteObjectIdentifier(type);
                    name.WriteCharacterString(UniversalTagNumber.UTF8String, value);
                }
        return new X500DistinguishedName(name.Encode());
    }

    [Fact]
    public void The_HTTPS_endpoint_does_not_start_without_a_server_certificate()
    {
        var on = ConfigurationFactory.ParseString("eos.http.enable-ssl = on").WithFallback(Settings.Reference);
        Assert.NotNull(HttpSettings.From(new Settings(on, "eos.http")).Tls);
        Assert.Null(HttpSettings.From(new Settings(Settings.Reference, "eos.http")).Tls);
        Assert.Contains("certificate.path", Assert.Throws<ConfigurationException>(() => Open("")).Message);
        Assert.Contains("/none", Assert.Throws<ConfigurationException>(() => Open("/none")).Message);
    }

    private static ServerCertificate Open(string path) =>
        new(new HttpTlsSettings(0, path, "", ""), SystemClock.Instance, NullLogger.Instance);
}
