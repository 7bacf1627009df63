using System.Diagnostics.Metrics;

namespace Eos.Traffic;

/// <summary>Publishes a node's load across all protocols to <c>/metrics</c>.</summary>
internal sealed class LoadMeter : IDisposable
{
    private readonly Meter _meter = new("Eos.Traffic");

    public LoadMeter(LoadHistory history)
    {
        Count("eos_read_bytes", "Bytes that clients have read here", load => load.BytesRead);
        Count("eos_written_bytes", "Bytes that clients have written here", load => load.BytesWritten);
        Count("eos_requests", "Requests for names and commands", load => load.Requests);
        Count("eos_requests_refused", "Requests that were the caller's mistake", load => load.Refused);
        Count("eos_requests_failed", "Requests that the instance could not serve", load => load.Failed);
        Count("eos_request_seconds", "Time that all requests have taken", load => load.Microseconds / 1e6);

        void Count(string name, string description, Func<Load, double> read) =>
            _meter.CreateObservableCounter(name, () => read(history.Total), description: description);
    }

    public void Dispose() => _meter.Dispose();
}
