using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Client;

/// <summary>
/// Transfers data between a stream and a data port over HTTP, in constant memory. Server failures throw
/// <see cref="TransferFault"/>; exceptions from the caller's stream propagate unchanged.
/// </summary>
internal sealed class Transfer : IDisposable
{
    public const int BufferSize = 1 << 20;

    /// <summary>The response header with the file's number of in-place updates. Omitted if there were none.</summary>
    public const string GenerationHeader = "X-Eos-Generation";

    /// <summary>The query key of a HEAD with an older generation, which asks for <see cref="ExtendsHeader"/>.</summary>
    public const string ExtendsQuery = "extends";

    /// <summary>The response header that confirms that the older generation is a prefix of the capability's.</summary>
    public const string ExtendsHeader = "X-Eos-Extends";

    private readonly TimeSpan _timeout;
    private readonly HttpClient _http;
    private readonly DataPortWatchdog _watchdog;

    public Transfer(IGatewayLink link)
    {
        _timeout = link.Transfer.Patience;
        _http = DirectHttp.Client(_timeout, link is IRoutedLink routed ? routed.ConnectAsync : PinnedTls.DialAsync);
        _watchdog = new DataPortWatchdog(new LivenessSource(_http, () => link), _timeout, TimeProvider.System);
    }

    public async Task<Stored> PutAsync(
        GatewayProtocol.Redirect redirect,
        Stream source,
        ulong? size,
        IProgress<long>? progress,
        CancellationToken cancel
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var content = new UploadContent(source, size, progress, _timeout, limit, cancel);
        using var request = PinnedTls.Request(HttpMethod.Put, redirect.Url, redirect.ServerKeys);
        request.Content = content;
        // Wait for 100 Continue, unless the data is cheaper to send than that round trip and can be reread.
        request.Headers.ExpectContinue = !(
            size <= Capability.SmallBytes && source is ReplayStream { IsSeekable: true }
        );
        using var response = await SendAsync(redirect, request, limit, cancel);
        return new Stored(redirect.File, (ulong)content.Sent, DigestOf(response)) { Modified = ModifiedOf(response) };
    }

    /// <summary>Sends in-place changes to a file; see <see cref="Transfers.UpdateFrames"/>.</summary>
    /// <returns>The file's new checksum, and the capability that keeps a new file open or is a follow-up.</returns>
    public Task<(Checksum Checksum, string? Handle)> PatchAsync(
        GatewayProtocol.Redirect redirect,
        Stream changes,
        CancellationToken cancel
    ) => PatchAsync(redirect, changes, null, Transfers.SeriesRequest.None, cancel);

    /// <param name="smallLength">The stream's length if it is small, which is sent at once; otherwise null.</param>
    public async Task<(Checksum Checksum, string? Handle)> PatchAsync(
        GatewayProtocol.Redirect redirect,
        Stream changes,
        ulong? smallLength,
        Transfers.SeriesRequest series,
        CancellationToken cancel
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var content = new UploadContent(changes, smallLength, null, _timeout, limit, limit.Token);
        content.Headers.ContentType = new MediaTypeHeaderValue(Transfers.UpdateFrames.MediaType);
        var url = series.ToQuery() is ['&', .. var query] ? HttpUrl.With(redirect.Url, query) : redirect.Url;
        using var request = PinnedTls.Request(HttpMethod.Patch, url, redirect.ServerKeys);
        request.Content = content;
        request.Headers.ExpectContinue = smallLength is null;
        try
        {
            using var response = await SendAsync(redirect, request, limit, cancel);
            var handle = response.Headers.TryGetValues(FstProtocol.HandleHeader, out var held) ? held.First() : null;
            return (DigestOf(response), handle);
        }
        catch (TransferFault fault) when (!content.HasEnded)
        {
            throw new TransferFault(fault.Fs, fault.Why, fault.Message) { Reason = fault.Reason, IsIncomplete = true };
        }
    }

    /// <summary>Starts a download and returns the headers. <see cref="ResponseBody"/> reads the body.</summary>
    public async Task<HttpResponseMessage> OpenAsync(
        GatewayProtocol.Redirect redirect,
        ByteRange? range,
        CancellationToken cancel
    )
    {
        using var request = PinnedTls.Request(HttpMethod.Get, redirect.Url, redirect.ServerKeys);
        if (range is { } part)
            request.Headers.Range = new RangeHeaderValue(part.First, part.Last);
        return await SendWithTimeoutAsync(redirect, request, cancel);
    }

    /// <summary>Returns the size and checksum of one server's replica, without reading its data.</summary>
    /// <param name="place">The replica's index in the capability's locations.</param>
    public async Task<(ulong Size, Checksum Checksum, string? Item)> StatReplicaAsync(
        GatewayProtocol.Redirect redirect,
        int place,
        CancellationToken cancel
    )
    {
        using var request = PinnedTls.Request(
            HttpMethod.Head,
            HttpUrl.With(redirect.Url, $"{FstProtocol.ChainQuery}={place.ToString(CultureInfo.InvariantCulture)}"),
            redirect.ServerKeys
        );
        using var response = await SendWithTimeoutAsync(redirect, request, cancel);
        var item = response.Headers.TryGetValues(FstProtocol.ItemHeader, out var items) ? items.First() : null;
        return ((ulong)(response.Content.Headers.ContentLength ?? 0), DigestOf(response), item);
    }

    /// <summary>Checks whether the redirect's version is known to result from an older one by appends alone.</summary>
    public async Task<bool> ExtendsAsync(GatewayProtocol.Redirect redirect, uint generation, CancellationToken cancel)
    {
        using var request = PinnedTls.Request(
            HttpMethod.Head,
            HttpUrl.With(redirect.Url, $"{ExtendsQuery}={generation.ToString(CultureInfo.InvariantCulture)}"),
            redirect.ServerKeys
        );
        using var response = await SendWithTimeoutAsync(redirect, request, cancel);
        return response.Headers.Contains(ExtendsHeader);
    }

    /// <summary>Returns the reader of a response from <see cref="OpenAsync"/>, which then owns the response.</summary>
    public async Task<ResponseBody> ReadBodyAsync(GatewayProtocol.Redirect from, HttpResponseMessage response) =>
        new(from, response, await response.Content.ReadAsStreamAsync(), _timeout, _watchdog);

    public void Dispose()
    {
        _watchdog.Dispose();
        _http.Dispose();
    }

    /// <summary>
    /// Sends a request without a body, and fails if the response headers do not arrive in time. A missing replica is
    /// reported as EIO rather than ENOENT, because the file exists.
    /// </summary>
    private async Task<HttpResponseMessage> SendWithTimeoutAsync(
        GatewayProtocol.Redirect redirect,
        HttpRequestMessage request,
        CancellationToken cancel
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(_timeout);
        try
        {
            return await SendAsync(redirect, request, limit, cancel);
        }
        catch (TransferFault fault) when (fault.Why == Errno.NoEntry)
        {
            throw new TransferFault(fault.Fs, Errno.InputOutput, fault.Message);
        }
    }

    /// <param name="limit">Canceled when the server times out or is lost, and by <paramref name="cancel"/>.</param>
    private async Task<HttpResponseMessage> SendAsync(
        GatewayProtocol.Redirect redirect,
        HttpRequestMessage request,
        CancellationTokenSource limit,
        CancellationToken cancel
    )
    {
        using var wait = _watchdog.Watch(redirect.Host, redirect.Port, Server(redirect), limit);
        try
        {
            var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
                throw await FailureAsync(redirect, response, limit.Token);
        }
        catch (Exception failure)
            when (failure is HttpRequestException
                || (failure is OperationCanceledException && !cancel.IsCancellationRequested)
            )
        {
            if (request.Content is UploadContent content)
                await content.StopAsync();

            var server = request.RequestUri!.Authority;
            var (why, text) = (wait.Loss, failure) switch
            {
                ({ } loss, _) => loss.At(server),
                (_, HttpRequestException) => new(Errno.Communication, $"{server}: {ErrorText.Of(failure)}"),
                _ => new(Errno.TimedOut, $"{server} did not respond for {_timeout.TotalSeconds:0} s"),
            };
            throw new TransferFault(Server(redirect), why, text);
        }
    }

    /// <remarks>The ETag of a file without a checksum has the exact time.</remarks>
    private static Instant? ModifiedOf(HttpResponseMessage response) =>
        response.Headers.ETag?.Tag.Split(':', '.', '"') is [_, _, var whole, var part, _]
        && long.TryParse(whole, CultureInfo.InvariantCulture, out var seconds)
        && Digits.TryParse(part, out long nanoseconds)
            ? new Instant((seconds * 1_000_000_000) + nanoseconds)
        : response.Content.Headers.LastModified is { } time ? Instant.From(time)
        : null;

    private static FsId Server(GatewayProtocol.Redirect redirect) => redirect.Locations.FirstOrDefault();

    private static async Task<TransferFault> FailureAsync(
        GatewayProtocol.Redirect redirect,
        HttpResponseMessage response,
        CancellationToken cancel
    )
    {
        var text = (await response.Content.ReadAsStringAsync(cancel)).Trim();
        return new TransferFault(
            PeerPort.ReadIntHeader(response, FstProtocol.FailedHeader) is { } fs
                ? new FsId((uint)fs)
                : Server(redirect),
            PeerPort.ReadIntHeader(response, FstProtocol.ErrnoHeader) is { } errno
                ? (Errno)errno
                : FromStatus(response.StatusCode),
            text.Length > 0 ? text : $"HTTP {(int)response.StatusCode} {response.ReasonPhrase}"
        )
        {
            Reason = PeerPort.ReadReason(response, text),
        };
    }

    private static Errno FromStatus(HttpStatusCode status) =>
        status switch
        {
            HttpStatusCode.NotFound => Errno.NoEntry,
            HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized => Errno.AccessDenied,
            HttpStatusCode.Conflict => Errno.Busy,
            HttpStatusCode.RequestedRangeNotSatisfiable or HttpStatusCode.BadRequest => Errno.Invalid,
            HttpStatusCode.InsufficientStorage => Errno.NoSpace,
            HttpStatusCode.ServiceUnavailable => Errno.TryAgain,
            _ => Errno.InputOutput,
        };

    /// <summary>
    /// Checks whether a response has the file version that the redirect specifies. After an overwrite, a server
    /// returns the new data even for an older capability.
    /// </summary>
    public static bool HasVersion(HttpResponseMessage response, GatewayProtocol.Redirect redirect)
    {
        var headers = response.Content.Headers;
        if ((headers.ContentRange?.Length ?? headers.ContentLength) is { } length && (ulong)length != redirect.Size)
            return false;
        if (SignedCapability.Peek(redirect.Capability) is not { } opened)
            return true;
        var (sent, known) = (DigestOf(response), opened.Content.Checksum);
        return sent.Type == known.Type && sent.Hex.Length > 0 && known.Hex.Length > 0
            ? sent == known
            : (PeerPort.ReadIntHeader(response, GenerationHeader) ?? 0) <= opened.Generation;
    }

    /// <summary>Returns the checksum in the <c>Digest</c> header, or <see cref="Checksum.None"/>.</summary>
    public static Checksum DigestOf(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Digest", out var values) && DigestHeader.Read(values.First()) is [var sum, ..]
            ? sum
            : Checksum.None;
}
