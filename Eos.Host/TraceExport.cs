using Eos.Kernel;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Eos.Host;

/// <summary>Exports the spans of this process to the endpoint configured in <c>eos.traces</c>.</summary>
internal static class TraceExport
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Exports spans until the result is disposed. Returns null if no endpoint is configured.</summary>
    public static IDisposable? Start(TraceSettings settings, string node) =>
        settings.Endpoint is null ? null : Export(settings.Endpoint, settings.Ratio, node);

    /// <summary>Creates the exporter in a separate method, so that nodes without tracing do not load it.</summary>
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
