using System.Net;
using System.Net.Sockets;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>The HTTP client for the remote end of one third-party copy, including its redirect targets.</summary>
internal sealed class RemoteServer : IDisposable
{
    private const int MaxRedirects = 16;

    /// <summary>The first attempt's timeout. Some servers never answer <c>Expect: 100-continue</c>.</summary>
    private static readonly TimeSpan ShortContinueTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The retry's timeout, for servers that redirect slowly and disconnect if the body has started.</summary>
    private static readonly TimeSpan LongContinueTimeout = TimeSpan.FromSeconds(10);

    private readonly CopyRequest _copyRequest;
    private readonly CopySourcePolicy _addresses;
    private readonly HttpClient _http;
    private readonly HttpClient _httpForRetry;

    public RemoteServer(CopyRequest order, CopySourcePolicy addresses, SourceAuthorities authorities, TimeSpan timeout)
    {
        _copyRequest = order;
        _addresses = addresses;
        _http = CreateClient(ShortContinueTimeout);
        _httpForRetry = CreateClient(LongContinueTimeout);

        HttpClient CreateClient(TimeSpan continueTimeout)
        {
            var handler = DirectHttp.Handler(timeout);
            handler.UseCookies = false;
            handler.Expect100ContinueTimeout = timeout / 2 < continueTimeout ? timeout / 2 : continueTimeout;
            handler.ConnectCallback = (to, cancel) => ConnectAsync(to.DnsEndPoint, cancel);
            handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                authorities.IsTrusted(certificate, chain, errors);
            return new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        }
    }

    /// <summary>Checks whether requests without TLS are rejected for a host.</summary>
    public Func<string, bool> NeedsTls { get; init; } = _ => false;

    /// <summary>The address of the last connection, or null if there has been none.</summary>
    public IPEndPoint? Connected { get; private set; }

    public string Name => $"the {(_copyRequest.IsPull ? "source" : "destination")} {_copyRequest.Remote.Authority}";

    public void Dispose()
    {
        _http.Dispose();
        _httpForRetry.Dispose();
    }

    /// <summary>Sends a request, follows redirects, and returns the final response, whatever its status.</summary>
    /// <param name="prepare">Sets the headers and body of each request.</param>
    /// <exception cref="HttpStatusException">No final response was received.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        Action<HttpRequestMessage> prepare,
        CancellationToken cancel
    )
    {
        var url = _copyRequest.Remote;
        for (var redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            var answer = await SendOnceAsync(_http, new HttpRequestMessage(method, url), prepare, cancel);
            if ((int)answer.StatusCode is not (301 or 302 or 303 or 307 or 308))
                return answer;
            using (answer)
            {
                answer.Headers.NonValidated.TryGetValues("Location", out var location);
                var next = RemoteUrl.Resolve(url, location.ToString())
                    ?? throw BadGatewayError("redirected to an invalid or non-HTTP URL");
                if (url.Scheme == Uri.UriSchemeHttps && next.Scheme != Uri.UriSchemeHttps)
                    throw BadGatewayError($"redirected from HTTPS to http://{next.Authority}, which has no TLS");
                url = next;
            }
        }
        throw BadGatewayError($"more than {MaxRedirects} redirects");
    }

    /// <summary>Converts a remote error. 401 and 407 become 403, as the client's own login is not at fault.</summary>
    public HttpStatusException ErrorFromResponse(HttpResponseMessage answer)
    {
        var text = $"{Name} answered {answer.RequestMessage!.Method} with {(int)answer.StatusCode}";
        return (int)answer.StatusCode switch
        {
            401 or 403 or 407 => new HttpStatusException(StatusCodes.Status403Forbidden, Errno.AccessDenied, text),
            404 => new HttpStatusException(StatusCodes.Status404NotFound, Errno.NoEntry, text),
            >= 400 and < 500 or 507 => new HttpStatusException((int)answer.StatusCode, Errno.InputOutput, text),
            _ => new HttpStatusException(StatusCodes.Status502BadGateway, Errno.InputOutput, text),
        };
    }

    public HttpStatusException BadGatewayError(string why) =>
        new(StatusCodes.Status502BadGateway, Errno.Communication, $"{Name}: {why}");

    private async Task<HttpResponseMessage> SendOnceAsync(
        HttpClient http,
        HttpRequestMessage request,
        Action<HttpRequestMessage> prepare,
        CancellationToken cancel
    )
    {
        var url = request.RequestUri!;
        if (NeedsTls(url.IdnHost) && url.Scheme != Uri.UriSchemeHttps)
            throw new EosException(Errno.AccessDenied, "this node transfers file contents only over TLS");
        prepare(request);
        if (
            (url.Scheme, url.IdnHost, url.Port)
            == (_copyRequest.Remote.Scheme, _copyRequest.Remote.IdnHost, _copyRequest.Remote.Port)
        )
            AddForwardedHeaders(request);
        var start = SystemClock.Instance.Now;
        try
        {
            return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        }
        catch (HttpRequestException failure) when (MayBeLateRedirect(failure))
        {
            return await SendOnceAsync(_httpForRetry, new HttpRequestMessage(request.Method, url), prepare, cancel);
        }
        catch (HttpRequestException failure)
        {
            // Do not leak the output of a non-HTTP server to the client.
            throw failure.GetBaseException() switch
            {
                EosException own => own,
                _ when failure.HttpRequestError == HttpRequestError.InvalidResponse => BadGatewayError(
                    "the response is not valid HTTP"
                ),
                _ => BadGatewayError(ErrorText.Of(failure)),
            };
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw BadGatewayError("the connection attempt timed out");
        }

        bool MayBeLateRedirect(HttpRequestException failure) =>
            http == _http
            && request.Content is not null
            && failure.InnerException is IOException
            && SystemClock.Instance.Now - start < LongContinueTimeout;
    }

    private void AddForwardedHeaders(HttpRequestMessage request)
    {
        foreach (var (name, value) in _copyRequest.ForwardedHeaders)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content?.Headers.TryAddWithoutValidation(name, value);
        }
    }

    private async ValueTask<Stream> ConnectAsync(DnsEndPoint to, CancellationToken cancel)
    {
        var socket = await _addresses.ConnectAsync(to.Host, to.Port, cancel)
            ?? throw new EosException(Errno.AccessDenied, $"copies from or to {to.Host}:{to.Port} are not allowed");
        var remote = (IPEndPoint)socket.RemoteEndPoint!;
        Connected = new(CopySourcePolicy.Normalize(remote.Address), remote.Port);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
