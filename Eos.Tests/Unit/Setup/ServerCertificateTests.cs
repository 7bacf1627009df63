using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Eos.Host;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Eos.Tests.Unit.Setup;

public sealed class ServerCertificateTests : IClock, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public ServerCertificateTests() =>
        InstanceAuthority.Create(_folder.Of("authority"), "dev", ["host1", "10.0.0.1", "first", "the-second-host"]);

    public Instant Now { get; private set; } = SystemClock.Instance.Now;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void An_automatic_certificate_is_renewed_before_it_expires()
    {
        var certificate = Open(
            SettingsFor("") with
            {
                AuthorityPath = _folder.Of("authority"),
                Names = ["host1", "10.0.0.1"],
            }
        );
        var first = certificate.Expires;
        Now += TimeSpan.FromDays(59);
        Assert.Equal(first, certificate.Expires);
        Now += TimeSpan.FromDays(2);
        Assert.Equal(first.AddDays(61), certificate.Expires);
        Assert.True(certificate.Context.TargetCertificate.MatchesHostname("host1"));
        Assert.True(certificate.Context.TargetCertificate.MatchesHostname("10.0.0.1"));
    }

    [Fact]
    public void Changed_PEM_files_are_reloaded_and_corrupt_ones_keep_the_previous_certificate()
    {
        Write("first");
        var certificate = Open(SettingsFor(_folder.Of("cert")) with { KeyPath = _folder.Of("key") });
        Write("the-second-host");
        Now += TimeSpan.FromSeconds(3);
        Assert.True(certificate.Context.TargetCertificate.MatchesHostname("the-second-host"));

        File.WriteAllText(_folder.Of("key"), "damaged");
        Now += TimeSpan.FromSeconds(3);
        Assert.True(certificate.Context.TargetCertificate.MatchesHostname("the-second-host"));
    }

    [Fact]
    public void The_names_that_a_certificate_does_not_cover_are_listed()
    {
        Write("first");
        var own = SettingsFor(_folder.Of("cert")) with { KeyPath = _folder.Of("key"), Names = ["first", "host1"] };
        var automatic = SettingsFor("") with { AuthorityPath = _folder.Of("authority"), Names = ["host1", "far"] };

        Assert.Equal(["host1"], Open(own).UncoveredNames);
        Assert.Equal(["far"], Open(automatic).UncoveredNames);
    }

    [Fact]
    public void The_expiry_metric_follows_a_renewed_certificate()
    {
        var certificate = Open(SettingsFor("") with { AuthorityPath = _folder.Of("authority"), Names = ["host1"] });
        var config = Akka.Configuration.ConfigurationFactory.ParseString("eos.instance = dev");
        using var meter = new NodeMeter(config, () => null, () => certificate.Expires);
        var expiries = new List<long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, subscriber) =>
        {
            if (instrument.Name == "eos_certificate_expiry_seconds")
                subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => expiries.Add(value));
        listener.Start();
        var first = certificate.Expires;

        listener.RecordObservableInstruments();
        Now += TimeSpan.FromDays(61);
        listener.RecordObservableInstruments();

        Assert.Contains(first.ToUnixTimeSeconds(), expiries);
        Assert.Contains(first.AddDays(61).ToUnixTimeSeconds(), expiries);
    }

    private static HttpTlsSettings SettingsFor(string path) => new(0, path, "", "");

    private ServerCertificate Open(HttpTlsSettings settings) => new(settings, this, NullLogger.Instance);

    private void Write(string host)
    {
        using var issued = InstanceAuthority.Read(_folder.Of("authority")).Issue([host], Now.ToDateTimeOffset());
        using var key = issued.GetECDsaPrivateKey()!;
        File.WriteAllText(_folder.Of("cert"), issued.ExportCertificatePem().ReplaceLineEndings("\r\n"));
        File.WriteAllText(_folder.Of("key"), key.ExportPkcs8PrivateKeyPem());
    }
}
