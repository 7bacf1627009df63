using System.Diagnostics.Metrics;

namespace Eos.Remoting;

/// <summary>Publishes an actor system's connection metrics on the meter <c>Eos.Remoting</c> until disposed.</summary>
internal sealed class LinkMetrics : IDisposable
{
    private readonly Meter _meter = new("Eos.Remoting");
    private long _messagesSent;
    private long _messagesReceived;
    private long _bytesSent;
    private long _bytesReceived;
    private long _batchesSent;
    private long _refused;
    private long _connections;
    private long _queued;

    /// <param name="system">The system's address, which tags each measurement.</param>
    public LinkMetrics(string system)
    {
        var tag = KeyValuePair.Create("system", (object?)system);
        Counter("akka.remote.messages.sent", "{message}", "Messages sent to other nodes and clients.", () =>
            Interlocked.Read(ref _messagesSent)
        );
        Counter("akka.remote.messages.received", "{message}", "Messages received from other nodes and clients.", () =>
            Interlocked.Read(ref _messagesReceived)
        );
        Counter("akka.remote.bytes.sent", "By", "Message bytes sent, excluding TLS overhead.", () =>
            Interlocked.Read(ref _bytesSent)
        );
        Counter("akka.remote.bytes.received", "By", "Message bytes received, excluding TLS overhead.", () =>
            Interlocked.Read(ref _bytesReceived)
        );
        Counter("akka.remote.batches.sent", "{write}", "Writes to connections; several messages may share one.", () =>
            Interlocked.Read(ref _batchesSent)
        );
        Counter("akka.remote.connections.refused", "{connection}", "Connections that had no key or a wrong one.", () =>
            Interlocked.Read(ref _refused)
        );
        Gauge("akka.remote.connections", "{connection}", "Open connections.", () => Interlocked.Read(ref _connections));
        Gauge("akka.remote.queue", "{message}", "Messages waiting to be written.", () => Interlocked.Read(ref _queued));

        void Counter(string name, string unit, string text, Func<long> value) =>
            _meter.CreateObservableCounter(name, () => new Measurement<long>(value(), tag), unit, text);

        void Gauge(string name, string unit, string text, Func<long> value) =>
            _meter.CreateObservableGauge(name, () => new Measurement<long>(value(), tag), unit, text);
    }

    public void Opened() => Interlocked.Increment(ref _connections);

    /// <param name="queued">The number of messages that were still queued.</param>
    public void Closed(long queued)
    {
        Interlocked.Decrement(ref _connections);
        Interlocked.Add(ref _queued, -queued);
    }

    public void Refused() => Interlocked.Increment(ref _refused);

    public void Queued() => Interlocked.Increment(ref _queued);

    public void Sent(int bytes)
    {
        Interlocked.Decrement(ref _queued);
        Interlocked.Increment(ref _messagesSent);
        Interlocked.Add(ref _bytesSent, bytes);
    }

    public void BatchSent() => Interlocked.Increment(ref _batchesSent);

    public void Received(int bytes)
    {
        Interlocked.Increment(ref _messagesReceived);
        Interlocked.Add(ref _bytesReceived, bytes);
    }

    public void Dispose() => _meter.Dispose();
}
