using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Eos.Host.Http;

/// <summary>Serves <c>/metrics</c>: all meters named Eos… and Akka…, collected by OpenTelemetry.</summary>
internal sealed class MetricsPage : IDisposable
{
    /// <summary>The max number of series per metric. The exporter allocates memory for all of them up front.</summary>
    private const int DefaultSeriesLimit = 40,
        HighSeriesLimit = 1000;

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

    /// <summary>The prefixes of the metrics that have a series per method and status, node, space, or disk.</summary>
    private static readonly string[] HighCardinalityPrefixes =
    [
        "eos_http_request",
        "eos_node_",
        "eos_space_",
        "eos_disk_",
    ];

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

    /// <summary>Sends the metrics in text format 0.0.4, because OpenMetrics requires units in names.</summary>
    public Task WriteAsync(HttpContext http)
    {
        http.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        lock (_reader)
            _reader.Collect();
        return http.Response.WriteAsync(_text.Page, http.RequestAborted);
    }

    public void Dispose() => _provider.Dispose();

    /// <summary>Preserves the released metric names: no unit suffix, and <c>_total</c> for counters.</summary>
    private static MetricStreamConfiguration ViewOf(Instrument instrument)
    {
        var kind = instrument.GetType().GetGenericTypeDefinition();
        var view =
            kind == typeof(Histogram<>)
                ? new ExplicitBucketHistogramConfiguration { Boundaries = Buckets }
                : new MetricStreamConfiguration();
        var isCounter = kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>);
        var hasMany = HighCardinalityPrefixes.Any(prefix =>
            instrument.Name.StartsWith(prefix, StringComparison.Ordinal)
        );
        view.Name = isCounter ? $"{instrument.Name}_total" : instrument.Name;
        view.CardinalityLimit = hasMany ? HighSeriesLimit : DefaultSeriesLimit;
        return view;
    }
}
