using Eos.Kernel;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Eos.Host;

/// <summary>Sends the spans of this process to the endpoint of `eos.traces`.</summary>
internal static class TraceExport
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Sends spans until it is disposed; null: there is no endpoint.</summary>
    public static IDisposable? Start(TraceSettings settings, string node) =>
        settings.Endpoint is null ? null : Export(settings.Endpoint, settings.Ratio, node);

    /// <summary>A method of its own, so that other nodes do not load the exporter.</summary>
    private static TracerProvider Export(Uri endpoint, double ratio, string node) =>
        Sdk.CreateTracerProviderBuilder()
            .AddSource(Traces.Name)
            .ConfigureResource(resource => resource.AddService("eos", serviceInstanceId: node))
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(ratio)))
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
