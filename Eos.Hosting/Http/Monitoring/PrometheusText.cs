using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Eos.Host.Http;

/// <summary>
/// Writes metrics in the Prometheus text format 0.0.4. OpenTelemetry's own exporter has only prerelease versions, which
/// a released package cannot depend on.
/// </summary>
internal sealed partial class PrometheusText : BaseExporter<Metric>
{
    /// <summary>The text produced by the last export.</summary>
    public string Page { get; private set; } = "";

    public override ExportResult Export(in Batch<Metric> batch)
    {
        List<Metric> metrics = [];
        foreach (var metric in batch)
            metrics.Add(metric);
        var page = new StringBuilder();
        foreach (var family in metrics.GroupBy(metric => NameOf(metric.Name)))
        {
            var first = family.First();
            page.Append($"# TYPE {family.Key} {TypeOf(first.MetricType)}\n");
            if (first.Description.Length > 0)
                page.Append($"# HELP {family.Key} {Escape(first.Description)}\n");
            foreach (var metric in family)
            foreach (ref readonly var point in metric.GetMetricPoints())
                Write(page, family.Key, metric.MetricType, point);
        }
        Page = page.ToString();
        return ExportResult.Success;
    }

    private static void Write(StringBuilder page, string name, MetricType type, in MetricPoint point)
    {
        List<string> labels = [];
        foreach (var (key, value) in point.Tags)
            labels.Add(Label(key, Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""));
        if (!type.IsHistogram())
        {
            Line(name, labels, ValueOf(type, point));
            return;
        }
        var count = 0L;
        foreach (var bucket in point.GetHistogramBuckets())
            Line(
                $"{name}_bucket",
                [.. labels, Label("le", Number(bucket.ExplicitBound))],
                $"{count += bucket.BucketCount}"
            );
        Line($"{name}_sum", labels, Number(point.GetHistogramSum()));
        Line($"{name}_count", labels, $"{point.GetHistogramCount()}");

        void Line(string series, List<string> all, string value) =>
            page.Append(all.Count == 0 ? $"{series} {value}\n" : $"{series}{{{string.Join(',', all)}}} {value}\n");
    }

    private static string ValueOf(MetricType type, in MetricPoint point) =>
        type.IsLong()
            ? (type.IsGauge() ? point.GetGaugeLastValueLong() : point.GetSumLong()).ToString(
                CultureInfo.InvariantCulture
            )
            : Number(type.IsGauge() ? point.GetGaugeLastValueDouble() : point.GetSumDouble());

    private static string TypeOf(MetricType type) =>
        type switch
        {
            MetricType.LongSum or MetricType.DoubleSum => "counter",
            MetricType.Histogram => "histogram",
            _ => "gauge",
        };

    private static string Number(double value) =>
        double.IsInfinity(value) ? (value > 0 ? "+Inf" : "-Inf") : value.ToString(CultureInfo.InvariantCulture);

    private static string Label(string key, string value) => $"{NameOf(key)}=\"{Escape(value).Replace("\"", "\\\"")}\"";

    private static string Escape(string text) => text.Replace("\\", "\\\\").Replace("\n", "\\n");

    private static string NameOf(string name) => OtherCharacters().Replace(name, "_");

    [GeneratedRegex("[^a-zA-Z0-9_]+")]
    private static partial Regex OtherCharacters();
}
