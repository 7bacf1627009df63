using System.Diagnostics.Metrics;

namespace Eos.Traffic;

/// <summary>Publishes a node's load across all protocols to <c>/metrics</c>.</summary>
internal sealed class LoadMeter : IDisposable
{
    private readonly Meter _meter = new("Eos.Traffic");

    public LoadMeter(LoadHistory history)
    {
        Count("eos_read_bytes", "Bytes that clients have read from this node", load => load.BytesRead);
        Count("eos_written_bytes", "Bytes that clients have written to this node", load => load.BytesWritten);
        Count("eos_requests", "Namespace requests and commands", load => load.Requests);
        Count("eos_requests_refused", "Requests that failed with a client error", load => load.Refused);
        Count("eos_requests_failed", "Requests that the instance could not serve", load => load.Failed);
        Count("eos_request_seconds", "Total duration of all requests", load => load.Microseconds / 1e6);

        void Count(string name, string description, Func<Load, double> read) =>
            _meter.CreateObservableCounter(name, () => read(history.Total), description: description);
    }

    public void Dispose() => _meter.Dispose();
}
