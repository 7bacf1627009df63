using Eos.Kernel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The tracing settings, from <c>eos.traces</c>.</summary>
/// <param name="Endpoint">The URL to send traces to, or null to disable tracing.</param>
/// <param name="Ratio">The fraction sampled among requests that carry no sampling decision.</param>
internal sealed record TraceSettings(Uri? Endpoint, double Ratio)
{
    public static TraceSettings From(Settings s)
    {
        var text = s.Text("endpoint");
        var ratio = s.Real("ratio", 0, 1);
        if (text.Length == 0)
            return new(null, ratio);
        return Uri.TryCreate(text, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https"
            ? new(endpoint, ratio)
            : throw s.Invalid("endpoint", "a URL with http:// or https://", text);
    }
}
