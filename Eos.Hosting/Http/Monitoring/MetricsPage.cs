using System.Diagnostics.Metrics;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;

namespace Eos.Host.Http;

/// <summary>`/metrics`: all meters named Eos… and Akka…, by OpenTelemetry's exporter for Prometheus.</summary>
internal sealed partial class MetricsPage : IDisposable
{
    /// <summary>Of one metric. The exporter takes the memory for all of them at once.</summary>
    private const int DefaultSeries = 40,
        ManySeries = 1000;

    private static readonly double[] Buckets =
    [
        0.001,
        0.0025,
        0.005,
        0.01,
        0.025,
        0.05,
        0.1,
        0.25,
        0.5,
        1,
        2.5,
        5,
        10,
        60,
    ];

    /// <summary>Their series are by method and status, by node, or by space.</summary>
    private static readonly string[] WithManySeries = ["eos_http_request", "eos_node_", "eos_space_"];

    private readonly MeterProvider _provider;
    private readonly Lazy<RequestDelegate> _scrape;

    public MetricsPage()
    {
        _provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(ProcessMeter.Meter.Name, "Eos*", "Akka*")
            .AddView(ViewOf)
            .AddPrometheusExporter(options =>
            {
                options.ScopeInfoEnabled = false;
                options.TargetInfoEnabled = false;
                options.ScrapeResponseCacheDurationMilliseconds = 0;
                options.TranslationStrategy = PrometheusAspNetCoreTranslationStrategy.UnderscoreEscapingWithoutSuffixes;
            })
            .Build();
        _scrape = new(() =>
            new ApplicationBuilder(new ServiceCollection().AddOptions().BuildServiceProvider())
                .UseOpenTelemetryPrometheusScrapingEndpoint(_provider, _ => true, null, null, null)
                .Build()
        );
    }

    /// <summary>
    /// Always in the text format 0.0.4, because OpenMetrics demands units in names. Scripts look for `name value`,
    /// where the exporter writes `name{} value`.
    /// </summary>
    public async Task AnswerAsync(HttpContext http)
    {
        using var page = new MemoryStream();
        var scrape = new DefaultHttpContext { RequestAborted = http.RequestAborted, Response = { Body = page } };
        await _scrape.Value(scrape);
        await scrape.Response.CompleteAsync();

        http.Response.StatusCode = scrape.Response.StatusCode;
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        var text = WithoutLabels().Replace(Encoding.UTF8.GetString(page.ToArray()), "$1");
        await http.Response.WriteAsync(text, http.RequestAborted);
    }

    public void Dispose() => _provider.Dispose();

    /// <summary>Released names have no unit at their end, and those of counters have `_total`.</summary>
    private static MetricStreamConfiguration ViewOf(Instrument instrument)
    {
        var kind = instrument.GetType().GetGenericTypeDefinition();
        var view =
            kind == typeof(Histogram<>)
                ? new ExplicitBucketHistogramConfiguration { Boundaries = Buckets }
                : new MetricStreamConfiguration();
        var isCounter = kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>);
        var hasMany = WithManySeries.Any(prefix => instrument.Name.StartsWith(prefix, StringComparison.Ordinal));
        view.Name = isCounter ? $"{instrument.Name}_total" : instrument.Name;
        view.CardinalityLimit = hasMany ? ManySeries : DefaultSeries;
        return view;
    }

    [GeneratedRegex(@"^(\w+)\{\}", RegexOptions.Multiline)]
    private static partial Regex WithoutLabels();
}
