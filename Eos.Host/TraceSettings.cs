using Akka.Configuration;
using Eos.Kernel;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>`eos.traces`.</summary>
/// <param name="Endpoint">Null: nothing is traced.</param>
/// <param name="Ratio">Of the requests that do not say themselves whether they are traced.</param>
internal sealed record TraceSettings(Uri? Endpoint, double Ratio)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static TraceSettings From(Settings s)
    {
        var text = s.Text("endpoint");
        var ratio = s.Real("ratio");
        if (ratio is not (>= 0 and <= 1))
            throw new ConfigurationException($"eos.traces.ratio is {ratio}: 0 .. 1");
        if (text.Length == 0)
            return new(null, ratio);
        return Uri.TryCreate(text, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https"
            ? new(endpoint, ratio)
            : throw new ConfigurationException($"eos.traces.endpoint is '{text}': a URL with http:// or https://");
    }

    /// <summary>Sends spans until it is disposed; null: there is no endpoint.</summary>
    public IDisposable? StartExport(string node) => Endpoint is null ? null : Export(Endpoint, node);

    /// <summary>A method of its own, so that other nodes do not load the exporter.</summary>
    private TracerProvider Export(Uri endpoint, string node) =>
        Sdk.CreateTracerProviderBuilder()
            .AddSource(Traces.Name)
            .ConfigureResource(resource => resource.AddService("eos", serviceInstanceId: node))
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(Ratio)))
            .AddOtlpExporter(options =>
            {
                options.Endpoint = endpoint;
                options.Protocol = OtlpExportProtocol.HttpProtobuf;
                options.HttpClientFactory = () =>
                {
                    var client = DirectHttp.Client(Timeout);
                    client.Timeout = Timeout;
                    return client;
                };
            })
            .Build();
}
