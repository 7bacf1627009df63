using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Eos.Host.Http;

/// <summary>`/metrics`: all meters named Eos… and Akka…, as OpenTelemetry collects them.</summary>
internal sealed class MetricsPage : IDisposable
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
    private readonly PrometheusText _text = new();
    private readonly BaseExportingMetricReader _reader;

    public MetricsPage()
    {
        _reader = new BaseExportingMetricReader(_text);
        _provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(ProcessMeter.Meter.Name, "Eos*", "Akka*")
            .AddView(ViewOf)
            .AddReader(_reader)
            .Build();
    }

    /// <summary>
    /// Always in the text format 0.0.4, because OpenMetrics demands units in names.
    /// </summary>
    public Task AnswerAsync(HttpContext http)
    {
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        lock (_reader)
            _reader.Collect();
        return http.Response.WriteAsync(_text.Page, http.RequestAborted);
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
}
