using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Net;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Relays a read, an update or an opened upload to a data port, instead of a redirect.</summary>
internal sealed class ContentsRelay : IDisposable
{
    /// <summary>The max number of data ports to try, as long as no data has been transferred.</summary>
    private const int MaxTries = 3;

    private const int BufferSize = 256 << 10;

    /// <summary>Hop-by-hop headers, and the client's credentials, which the capability replaces.</summary>
    private static readonly FrozenSet<string> ExcludedHeaders = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Authorization",
        "Connection",
        "Cookie",
        "Date",
        "Expect",
        "Host",
        "Keep-Alive",
        "TE",
        Traces.ParentKey,
        "Transfer-Encoding",
        "Upgrade",
        "X-Gateway-Authorization"
    );

    private readonly TimeSpan _timeout;
    private readonly Func<LocalContents?> _local;
    private readonly HttpClient _http;
    private readonly DataPortWatchdog _watchdog;

    /// <param name="local">Returns this node's data server, or null if it has none.</param>
    public ContentsRelay(HttpSettings settings, Func<EosClient> gateway, Func<LocalContents?> local)
    {
        _timeout = settings.PeerTimeout + settings.CommitTimeout;
        _local = local;
        _http = DirectHttp.Client(_timeout);
        var liveness = new LivenessSource(_http, () => gateway().Link);
        _watchdog = new DataPortWatchdog(liveness, settings.PeerTimeout, TimeProvider.System);
    }

    /// <inheritdoc cref="LocalContents.Sender"/>
    public Transfers.ReplicaSender? Sender => _local()?.Sender;

    /// <param name="open">Requests a location from the gateway, excluding the given filesystems.</param>
    /// <param name="queryFor">Returns extra data port parameters, each starting with <c>&amp;</c>.</param>
    public async Task RunAsync(
        HttpContext http,
        Func<ImmutableArray<FsId>, Task<Redirect>> open,
        Func<Redirect, string> queryFor
    )
    {
        var body = HttpMethods.IsGet(http.Request.Method) ? null : new Body(http);
        var (failed, mayRetry) = (ImmutableArray<FsId>.Empty, false);
        await Conflicts.RetryAsync(AttemptAsync, _ => mayRetry);

        async Task<bool> AttemptAsync()
        {
            mayRetry = false;
            var to = await open(failed);
            var query = queryFor(to);
            if (_local() is { } here && here.Serves(to, isRead: body is null))
            {
                http.Response.OnStarting(() =>
                {
                    FileHeaders.WriteOwnCloudSum(http.Response);
                    return Task.CompletedTask;
                });
                await here.AnswerAsync(http, to, query);
                return true;
            }

            try
            {
                using var answer = await SendAsync(http, to, query, body);
                await AnswerAsync(http, to, answer);
                return true;
            }
            catch (Exception broken) when (broken is HttpRequestException or IOException or TimeoutException)
            {
                failed = failed.AddRange(to.Locations.Take(1));
                mayRetry =
                    body is not { HasBegun: true } && !http.Response.HasStarted && failed.Length is not (0 or MaxTries);
                throw new EosException(Errno.TryAgain, $"the transfer by {to.Host}:{to.Port}: {ErrorText.Of(broken)}");
            }
        }
    }

    public void Dispose()
    {
        _watchdog.Dispose();
        _http.Dispose();
    }

    private DataPortWatchdog.Wait Watch(Redirect to, CancellationTokenSource request) =>
        _watchdog.Watch(to.Host, to.Port, to.Locations.FirstOrDefault(), request);

    private async Task<HttpResponseMessage> SendAsync(HttpContext http, Redirect to, string query, Body? body)
    {
        var url = query.Length == 0 ? to.Url : HttpUrl.With(to.Url, query[1..]);
        var request = PinnedTls.Request(new HttpMethod(http.Request.Method), url, to.ServerKeys);
        request.Content = body;
        request.Headers.ExpectContinue = body is not null; // Get errors before the client sends its body.
        body?.Headers.Clear();
        foreach (var (name, values) in http.Request.Headers)
        {
            var isText = values.All(value => System.Text.Ascii.IsValid(value));
            if (
                isText
                && !ExcludedHeaders.Contains(name)
                && !request.Headers.TryAddWithoutValidation(name, [.. values])
            )
                body?.Headers.TryAddWithoutValidation(name, [.. values]);
        }

        // Time out if the server stalls and neither responds nor accepts data.
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        using var wait = Watch(to, silence);
        silence.CancelAfter(_timeout);
        body?.OnWaiting = isForServer => silence.CancelAfter(isForServer ? _timeout : Timeout.InfiniteTimeSpan);
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, silence.Token);
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            throw new TimeoutException(wait.Loss?.Text ?? $"no answer for {_timeout.TotalSeconds:0} s");
        }
    }

    private async Task AnswerAsync(HttpContext http, Redirect from, HttpResponseMessage answer)
    {
        var response = http.Response;
        response.Clear();
        response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated))
        {
            if (!ExcludedHeaders.Contains(name))
                response.Headers[name] = values.ToArray();
        }

        FileHeaders.WriteOwnCloudSum(response);
        await using var bytes = await answer.Content.ReadAsStreamAsync(http.RequestAborted);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        using var buffer = System.Buffers.MemoryPool<byte>.Shared.Rent(BufferSize);
        using var wait = Watch(from, silence);
        try
        {
            while (true)
            {
                silence.CancelAfter(_timeout);
                var read = await bytes.ReadAsync(buffer.Memory, silence.Token);
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                if (read == 0)
                    return;
                await response.Body.WriteAsync(buffer.Memory[..read], http.RequestAborted);
            }
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            throw new TimeoutException(wait.Loss?.Text ?? $"no data received for {_timeout.TotalSeconds:0} s");
        }
    }

    /// <summary>The client's request body, which can be read only once.</summary>
    private sealed class Body(HttpContext http) : HttpContent
    {
        public bool HasBegun { get; private set; }

        /// <summary>Called before each wait: with true for the data port, and false for the client.</summary>
        public Action<bool>? OnWaiting { get; set; }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            if (HasBegun)
                throw new IOException("the connection broke after the first bytes");
            HasBegun = true;
            using var buffer = System.Buffers.MemoryPool<byte>.Shared.Rent(BufferSize);
            while (true)
            {
                OnWaiting!(false);
                var read = await http.Request.Body.ReadAsync(buffer.Memory, cancellationToken);
                OnWaiting(true);
                if (read == 0)
                    return;
                await stream.WriteAsync(buffer.Memory[..read], cancellationToken);
                await stream.FlushAsync(cancellationToken);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = http.Request.ContentLength ?? 0;
            return http.Request.ContentLength is not null
                || !http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;
        }
    }
}
