using System.Security.Cryptography.X509Certificates;
using Eos.Host.Authentication;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests the attributes in proxy certificates created by the VOMS tools.</summary>
public sealed class VomsTests : IDisposable, IClock
{
    /// <summary>
    /// The critical targets extension for the host <c>elsewhere</c>. It replaces the <c>-target</c> option of
    /// <c>voms-proxy-fake</c>, which reads the name from a dead stack frame and sometimes crashes.
    /// </summary>
    private const string ForAnotherHost = "2.5.29.55/true~300f300da00b8609656c73657768657265";

    private GridFiles? _files;

    public Instant Now => SystemClock.Instance.Now + Ahead;

    private TimeSpan Ahead { get; set; }

    /// <summary>Created on first use, because generating its keys is slow.</summary>
    private GridFiles Files => _files ??= new();

    public void Dispose() => _files?.Dispose();

    [GridFact]
    public async Task Attributes_are_valid_only_from_a_listed_server_for_their_holder_and_until_they_expire()
    {
        using var elsewhere = new TemporaryFolder();
        Files.Write("forged", new GridAuthority(elsewhere.Path).Sign("voms"));
        var genuine = await ProxyAsync("-fqan /atlas/Role=pilot -fqan /atlas -vomslife 1");

        Assert.Equal(["/atlas/Role=pilot", "/atlas"], Read(genuine));
        Assert.Empty(Read(await ProxyAsync("-fqan /atlas", signer: "ann")));
        Assert.Empty(Read(await ProxyAsync("-fqan /atlas", signer: "forged")));
        Assert.Empty(Read(await ProxyAsync("-fqan /atlas -fqan /cms")));
        Assert.Empty(Read(await ProxyAsync($"-fqan /atlas -acextension {ForAnotherHost}")));
        Assert.Empty(Signers.AttributesOf(Files.Authority.Sign("Ann Lee").Certificate, genuine));
        Ahead = TimeSpan.FromMinutes(61);
        Assert.Empty(Read(genuine));
    }

    [GridFact]
    public async Task A_damaged_extension_yields_the_original_attributes_or_none()
    {
        var proxy = await ProxyAsync("-fqan /atlas");
        var genuine = proxy[0].Extensions[VomsCertificate.Extension]!.RawData;
        var signers = Signers;
        var chance = new Random(1);
        var refused = 0;
        for (var round = 0; round < 500; round++)
        {
            var damaged = new X509Extension(VomsCertificate.Extension, Fuzz.Damage(genuine, chance), false);
            var attributes = signers.AttributesOf(proxy[1], damaged);

            Assert.True(attributes is [] or ["/atlas"], $"round {round}");
            refused += attributes is [] ? 1 : 0;
        }
        Assert.InRange(refused, 450, 500);
    }

    [Theory]
    [InlineData("/atlas/Role=pilot/Capability=NULL\n/atlas/de", "/atlas:pilot /atlas: /atlas /atlas/de: /atlas/de")]
    [InlineData("/atlas/de/Role=NULL/Capability=NULL", "/atlas/de: /atlas/de")]
    public void Rules_are_tried_in_the_order_of_the_attributes(string attributes, string patterns) =>
        Assert.Equal(patterns.Split(' '), new Endorsement(attributes).RulesFor("/CN=Ann").Select(rule => rule.Pattern));

    private VomsSigners Signers =>
        new(Files.VomsFolder, new ClientAuthorities(Files.Authorities, this), this, NullLogger.Instance);

    private IReadOnlyList<string> Read(X509Certificate2Collection proxy) => Signers.AttributesOf(proxy[1], proxy);

    private async Task<X509Certificate2Collection> ProxyAsync(string options, string signer = "voms")
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPemFile(await Files.MakeProxyAsync("proxy", options, signer));
        return all;
    }
}
