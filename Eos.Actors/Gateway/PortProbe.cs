using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using System.Net.Sockets;
using Eos.Fst;
using Eos.Kernel;
using Eos.Remoting;

namespace Eos.Gateway;

/// <summary>
/// Probes data ports just before a client is redirected to them. Callers that arrive during a probe share the next one,
/// so each port has at most one probe in flight.
/// </summary>
/// <param name="patience">
/// The probe timeout. A port that times out is not treated as refusing, since it may be slow or unreachable only from
/// this node.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PortProbe(TimeSpan patience) : IDisposable
{
    private static readonly TimeSpan LengthTimeout = TimeSpan.FromSeconds(3);

    private readonly HttpClient _http = new(DirectHttp.Handler(patience)) { Timeout = patience };
    private readonly HttpClient _lengthClient = new(DirectHttp.Handler(patience)) { Timeout = LengthTimeout };
    private readonly ConcurrentDictionary<(string Host, int Port), Probe> _latest = new();
    private readonly Lock _gate = new();

    /// <summary>The keys that TLS data ports present, or null if this node has none.</summary>
    internal KeyRing? Ring { get; init; }

    /// <summary>
    /// Returns the filesystems whose port refuses or resets connections. Does not wait for a high-latency port that
    /// responded last time.
    /// </summary>
    public async Task<ImmutableArray<FsId>> RefusingAsync(ImmutableArray<ReplicaPlace> places)
    {
        var probes = places
            .Select(place => ProbeOf(place.Host, place.Port))
            .Select(probe =>
                probe.Port is { RoundTrips.AreLong: true, HasRefused: false } ? Task.FromResult(false) : probe.Refuses
            );
        var refuses = await Task.WhenAll(probes).ConfigureAwait(false);
        return [.. places.Where((_, i) => refuses[i]).Select(place => place.Fs)];
    }

    /// <summary>Returns the length that the server has acknowledged to a file's writers, or null.</summary>
    internal async Task<ulong?> AnsweredLengthAsync(ReplicaPlace place, string capability)
    {
        var query = $"{FstProtocol.CapabilityQuery}={capability}&{FstProtocol.AnsweredQuery}=1";
        try
        {
            var url = HttpUrl.Build(place.Host, place.Port, "/", query);
            var keys = place.IsEncrypted && Ring is not null ? Ring.Keys.Pins : default;
            using var request = PinnedTls.Request(HttpMethod.Head, url, keys);
            using var answer = await _lengthClient.SendAsync(request).ConfigureAwait(false);
            return
                answer.Headers.TryGetValues(FstProtocol.SizeHeader, out var sizes)
                && ulong.TryParse(sizes.First(), CultureInfo.InvariantCulture, out var length)
                ? length
                : null;
        }
        catch (Exception silent) when (silent is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _lengthClient.Dispose();
    }

    private Probe ProbeOf(string host, int port)
    {
        lock (_gate)
        {
            if (_latest.TryGetValue((host, port), out var latest) && !latest.HasBegun)
                return latest;
            var next = new Probe(latest?.Port ?? new PortState());
            next.Refuses = ProbeAsync(
                next,
                latest?.Refuses ?? Task.CompletedTask,
                HttpUrl.Build(host, port, "/health")
            );
            return _latest[(host, port)] = next;
        }
    }

    /// <summary>Probes a port. Returns true if it refuses connections; any HTTP status is a success.</summary>
    private async Task<bool> ProbeAsync(Probe probe, Task former, Uri url)
    {
        await former.ConfigureAwait(false);
        probe.HasBegun = true;
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Head, url);
            using var answer = await probe
                .Port.RoundTrips.MeasureAsync(() => _http.SendAsync(request))
                .ConfigureAwait(false);
            return probe.Port.HasRefused = false;
        }
        catch (HttpRequestException broken)
        {
            var error = (broken.GetBaseException() as SocketException)?.SocketErrorCode;
            return probe.Port.HasRefused =
                broken.HttpRequestError == HttpRequestError.ResponseEnded
                || error is SocketError.ConnectionRefused or SocketError.ConnectionReset;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private sealed class PortState
    {
        public RoundTrips RoundTrips { get; } = new();

        public bool HasRefused { get; set; }
    }

    private sealed class Probe(PortState port)
    {
        private volatile bool _hasBegun;

        public PortState Port => port;

        public bool HasBegun
        {
            get => _hasBegun;
            set => _hasBegun = value;
        }

        public Task<bool> Refuses { get; set; } = Task.FromResult(false);
    }
}
