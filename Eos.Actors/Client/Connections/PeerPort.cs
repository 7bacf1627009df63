using System.ComponentModel;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Transfers;

namespace Eos.Client;

/// <summary>Implements <see cref="IPeers"/> over HTTP, to reach the data ports of other nodes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerPort : IPeers
{
    /// <summary>The query key that holds the <see cref="ChainGrant.Pin"/> of a read.</summary>
    internal const string PinQuery = "pin";

    /// <summary>The query key of a GET that creates a pin, which lasts until the connection is closed.</summary>
    internal const string HoldQuery = "hold";

    /// <summary>The query key of a PUT that uploads a stripe from <see cref="StripeRebuild"/>.</summary>
    internal const string RebuiltQuery = "rebuilt";

    /// <summary>The query key of a PUT from a <see cref="DraftCopyLink"/>.</summary>
    internal const string DraftQuery = "draft";

    /// <summary>The query key of a HEAD that asks for <see cref="RecordHeader"/>.</summary>
    internal const string RecordQuery = "record";

    /// <summary>The header with the result of <see cref="VersionSearch.DescribeAsync"/>, in base64.</summary>
    internal const string RecordHeader = "X-Eos-Record";

    /// <summary>The header with the holes of a whole replica or stripe (<see cref="BlockHoles.ToText"/>).</summary>
    internal const string HolesHeader = "X-Eos-Holes";

    /// <summary>The header that lists <see cref="PeerReplica.Lost"/>, separated by spaces.</summary>
    internal const string LostHeader = "X-Eos-Lost";

    /// <summary>The header with the location index and the capability of an earlier replica to keep.</summary>
    internal const string KeepHeader = "X-Eos-Keep";

    private readonly HttpClient _http;
    private readonly DataPortWatchdog _watchdog;

    public PeerPort(TimeSpan patience)
        : this(patience, () => throw new EosException(Errno.NotSupported, "this data server has no gateway")) { }

    /// <param name="gateway">Returns the link to the gateway that knows which nodes are offline.</param>
    internal PeerPort(TimeSpan timeout, Func<IGatewayLink> gateway)
    {
        Patience = timeout;
        _http = DirectHttp.Client(timeout);
        _watchdog = new DataPortWatchdog(new LivenessSource(_http, gateway), timeout, TimeProvider.System);
    }

    public TimeSpan Patience { get; }

    internal WaitingKeeps Keeps { get; init; } = new();

    /// <summary>The keys that TLS data ports present, or null if this node has none.</summary>
    internal KeyRing? Ring { get; init; }

    /// <summary>This node's filesystems, whose stripes are read directly, or null if there are none.</summary>
    internal (Func<FsId, IFilesystemGate?> Find, Transfers.TransferSettings Settings)? Local { get; init; }

    public async Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    )
    {
        using var request = RequestFor(
            HttpMethod.Put,
            to,
            $"&{FstProtocol.ModifiedQuery}={modified.Nanoseconds.ToString(CultureInfo.InvariantCulture)}"
                + (to.Capability.Rebuilt is null ? "" : $"&{RebuiltQuery}=1")
                + (to.Capability.Operation == CapabilityOperation.CopyDraft ? $"&{DraftQuery}=1" : "")
        );
        request.Content = new CallbackContent(size, write);
        if (to.Capability.Updates is not null)
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(UpdateFrames.MediaType);
        // Get a rejection before a long body is sent.
        var isSmall = to.Capability.Updates is null
            ? to is { Position: > 0, Capability.IsSmall: true } && size <= Capability.SmallBytes
            : size <= UpdateFrames.MaxSmallLength;
        request.Headers.ExpectContinue = to.Capability.Attempt is null && !isSmall;
        if (isSmall && Keeps.Take(to.Place.Fs) is { } keep)
            request.Headers.Add(KeepHeader, FormattableString.Invariant($"{keep.Position} {keep.Text}"));
        using var response = await SendAsync(to, request, cancel);
        var sums = response.Headers.TryGetValues("Digest", out var values) ? DigestHeader.Read(values.First()) : null;
        var stored =
            response.Headers.TryGetValues(FstProtocol.SizeHeader, out var sizes)
            && ulong.TryParse(sizes.First(), CultureInfo.InvariantCulture, out var known)
                ? known
                : 0;
        var lost = response.Headers.TryGetValues(LostHeader, out var ids) ? ids.First().Split(' ') : [];
        return new PeerReplica(stored, sums?.FirstOrDefault())
        {
            Lost = [.. lost.Select(id => new FsId(uint.Parse(id, CultureInfo.InvariantCulture)))],
        };
    }

    public async Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel)
    {
        var mayWait = settlement == Settlement.Keep && WaitingKeeps.Accepts(to);
        if (mayWait && await Keeps.OfferAsync(to))
            return;

        using var request = RequestFor(
            HttpMethod.Post,
            to,
            $"&{FstProtocol.SettleQuery}={(settlement == Settlement.Keep ? "keep" : "drop")}"
        );
        using var response = await SendAsync(to, request, cancel);
    }

    public Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel) =>
        OpenAsync(HttpMethod.Get, from, offset > 0 ? new ByteRange(offset, null) : null, cancel);

    Task<IPeerBytes> IPeers.ReadPartAsync(ChainGrant from, ByteSpan part, CancellationToken cancel) =>
        OpenAsync(HttpMethod.Get, from, new ByteRange(part.First, part.Last), cancel);

    Task<IPeerBytes> IPeers.StatAsync(ChainGrant at, CancellationToken cancel) =>
        OpenAsync(HttpMethod.Head, at, range: null, cancel);

    async Task<IDisposable?> IPeers.PinAsync(ChainGrant at, CancellationToken cancel)
    {
        using var request = RequestFor(HttpMethod.Get, at, $"&{HoldQuery}=1");
        return await SendWithTimeoutAsync(at, request, cancel);
    }

    async Task<ReplicaRecord?> IPeers.DescribeAsync(ChainGrant at, CancellationToken cancel)
    {
        using var request = RequestFor(HttpMethod.Head, at, $"&{RecordQuery}=1");
        using var response = await SendWithTimeoutAsync(at, request, cancel);
        return response.Headers.TryGetValues(RecordHeader, out var records)
            ? ReplicaRecordWire.Read(Convert.FromBase64String(records.First()))
            : null;
    }

    public async Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel)
    {
        using var request = RequestFor(HttpMethod.Head, at, "");
        using var response = await SendWithTimeoutAsync(at, request, cancel);
        return ReadIntHeader(response, FstProtocol.StripeHeader)
            ?? throw new PeerFault(
                at.Place.Fs,
                Errno.InputOutput,
                $"filesystem {at.Place.Fs} has no stripe of the file"
            );
    }

    public void Dispose()
    {
        _watchdog.Dispose();
        _http.Dispose();
    }

    private PeerFault TimeoutFault(ChainGrant place) =>
        new(
            place.Place.Fs,
            Errno.TimedOut,
            $"filesystem {place.Place.Fs} did not respond within {Patience.TotalSeconds:0} s"
        );

    /// <summary>Sends a request. Throws <see cref="PeerFault"/> if the response headers time out.</summary>
    private async Task<HttpResponseMessage> SendWithTimeoutAsync(
        ChainGrant from,
        HttpRequestMessage request,
        CancellationToken cancel
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Patience);
        try
        {
            return await SendAsync(from, request, limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw TimeoutFault(from);
        }
    }

    private async Task<IPeerBytes> OpenAsync(
        HttpMethod method,
        ChainGrant from,
        ByteRange? range,
        CancellationToken cancel
    )
    {
        if (
            from.Capability.Content.Layout.IsCoded
            && Local is var (find, settings)
            && find(from.Place.Fs) is { } gate
            && await LocalStripe.OpenAsync(this, settings, new(from, gate), range?.First ?? 0, cancel) is { } stripe
        )
            return stripe;

        using var request = RequestFor(method, from, "");
        if (range is { } part)
            request.Headers.Range = new RangeHeaderValue(part.First, part.Last);
        var response = await SendWithTimeoutAsync(from, request, cancel);
        try
        {
            return new PeerResponseReader(from, response, await response.Content.ReadAsStreamAsync(cancel), this);
        }
        catch (Exception broken) when (broken is HttpRequestException or IOException)
        {
            response.Dispose();
            throw ConnectionFault(from, broken);
        }
    }

    private async Task<HttpResponseMessage> SendAsync(
        ChainGrant to,
        HttpRequestMessage request,
        CancellationToken cancel
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var wait = Watch(to, limit);
        try
        {
            var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
                throw await FaultAsync(to, response, limit.Token);
        }
        catch (Exception ended)
            when (ended is OperationCanceledException or HttpRequestException && wait.Loss is { } loss)
        {
            throw LossFault(to, loss);
        }
        catch (HttpRequestException broken)
        {
            throw broken.InnerException as PeerFault ?? ConnectionFault(to, broken);
        }
    }

    private DataPortWatchdog.Wait Watch(ChainGrant place, CancellationTokenSource request) =>
        _watchdog.Watch(place.Place.Host, place.Place.Port, place.Place.Fs, request);

    private static PeerFault LossFault(ChainGrant place, Refusal loss) =>
        new(
            place.Place.Fs,
            loss.Why,
            $"filesystem {place.Place.Fs} ({place.Place.Host}:{place.Place.Port}): {loss.Text}"
        );

    /// <summary>Creates the fault for a broken connection to a location.</summary>
    private static PeerFault ConnectionFault(ChainGrant place, Exception failure) =>
        new(
            place.Place.Fs,
            Errno.Communication,
            $"filesystem {place.Place.Fs} ({place.Place.Host}:{place.Place.Port}): " + ErrorText.Of(failure),
            failure
        );

    private static async Task<PeerFault> FaultAsync(
        ChainGrant to,
        HttpResponseMessage response,
        CancellationToken cancel
    )
    {
        var text = (await response.Content.ReadAsStringAsync(cancel)).Trim();
        return new PeerFault(
            ReadIntHeader(response, FstProtocol.FailedHeader) is { } failed ? new FsId((uint)failed) : to.Place.Fs,
            (Errno)(ReadIntHeader(response, FstProtocol.ErrnoHeader) ?? (int)Errno.InputOutput),
            $"filesystem {to.Place.Fs}: {(text.Length > 0 ? text : $"HTTP {(int)response.StatusCode}")}"
        )
        {
            Reason = ReadReason(response, text),
        };
    }

    /// <summary>Returns the reason of a data port's error. For HEAD, the text is in the status line.</summary>
    internal static ErrorReason ReadReason(HttpResponseMessage response, string body) =>
        ReleasedErrors.ReasonOf(
            (ErrorReason)(ReadIntHeader(response, FstProtocol.ReasonHeader) ?? 0),
            (Errno)(ReadIntHeader(response, FstProtocol.ErrnoHeader) ?? 0),
            body.Length > 0 ? body : response.ReasonPhrase ?? ""
        );

    internal static int? ReadIntHeader(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values) ? Digits.Parse<int>(values.First()) : null;

    private HttpRequestMessage RequestFor(HttpMethod method, ChainGrant to, string more)
    {
        var capability = $"{FstProtocol.CapabilityQuery}={Uri.EscapeDataString(to.Text)}";
        var position = $"{FstProtocol.ChainQuery}={to.Position.ToString(CultureInfo.InvariantCulture)}";
        var query = $"{capability}&{position}{more}{(to.Pin is { } pin ? $"&{PinQuery}={pin:n}" : "")}";
        var url = HttpUrl.Build(to.Place.Host, to.Place.Port, to.Capability.Path, query);
        return PinnedTls.Request(method, url, to.Place.IsEncrypted && Ring is not null ? Ring.Keys.Pins : default);
    }

    private sealed class PeerResponseReader(
        ChainGrant from,
        HttpResponseMessage response,
        Stream stream,
        PeerPort peers
    ) : IPeerBytes
    {
        public int? Stripe { get; } = ReadIntHeader(response, FstProtocol.StripeHeader);

        public BlockHoles Holes { get; } =
            response.Headers.TryGetValues(HolesHeader, out var holes)
                ? BlockHoles.Parse(holes.First())
                : BlockHoles.None;

        public Instant Modified { get; } =
            response.Content.Headers.LastModified is { } time ? Instant.From(time) : Instant.Epoch;

        public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(peers.Patience);
            using var wait = peers.Watch(from, limit);
            try
            {
                return await stream.ReadAsync(into, limit.Token);
            }
            catch (Exception broken) when (broken is HttpRequestException or IOException)
            {
                throw ConnectionFault(from, broken);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                if (wait.Loss is { } loss)
                    throw LossFault(from, loss);
                var text = $"filesystem {from.Place.Fs} sent no data for {peers.Patience.TotalSeconds:0} s";
                throw new PeerFault(from.Place.Fs, Errno.TimedOut, text);
            }
        }

        public void Dispose()
        {
            stream.Dispose();
            response.Dispose();
        }
    }
}
