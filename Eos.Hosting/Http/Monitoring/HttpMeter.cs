using System.Collections.Frozen;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Records metrics and traces for HTTP requests: count, duration, status and active requests.</summary>
internal sealed class HttpMeter : IDisposable
{
    private static readonly FrozenSet<string> Methods =
        "GET HEAD PUT POST PATCH DELETE OPTIONS MKCOL PROPFIND PROPPATCH COPY MOVE LOCK UNLOCK"
            .Split(' ')
            .ToFrozenSet();

    private readonly Meter _meter = new("Eos.Http");
    private readonly Counter<long> _requests;
    private readonly Histogram<double> _seconds;
    private readonly UpDownCounter<long> _active;

    public HttpMeter()
    {
        _requests = _meter.CreateCounter<long>("eos_http_requests", null, "HTTP requests answered");
        _seconds = _meter.CreateHistogram<double>(
            "eos_http_request_seconds",
            "s",
            "Time from the first header to the last byte"
        );
        _active = _meter.CreateUpDownCounter<long>("eos_http_requests_active", null, "HTTP requests being served");
    }

    /// <summary>Starts measuring a request. Dispose the result when the request ends.</summary>
    /// <param name="tracedPath">Replaces a path that contains a secret.</param>
    public RequestScope Begin(string port, HttpContext http, string? tracedPath = null)
    {
        _active.Add(1, new KeyValuePair<string, object?>("port", port));
        return new RequestScope(
            this,
            port,
            http,
            Stopwatch.GetTimestamp(),
            Traces.AreCollected ? Trace(port, http.Request, tracedPath) : null
        );
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>Starts a span. Redirects pass the parent in the query, as clients drop response headers.</summary>
    private static Activity? Trace(string port, HttpRequest request, string? path)
    {
        var parent = request.Query[Traces.ParentKey].FirstOrDefault() ?? request.Headers.TraceParent.FirstOrDefault();
        return Traces
            .BeginRequest($"{port} {MethodOf(request)}", parent)
            ?.SetTag("http.request.method", MethodOf(request))
            .SetTag("url.path", path ?? request.Path.Value);
    }

    /// <summary>Maps unknown methods to <c>_OTHER</c>, so clients can't create unlimited metric series.</summary>
    private static string MethodOf(HttpRequest request) => Methods.Contains(request.Method) ? request.Method : "_OTHER";

    private void End(string port, HttpContext http, long began)
    {
        var portTag = new KeyValuePair<string, object?>("port", port);
        var methodTag = new KeyValuePair<string, object?>("method", MethodOf(http.Request));
        _active.Add(-1, portTag);
        _requests.Add(1, portTag, methodTag, new KeyValuePair<string, object?>("status", http.Response.StatusCode));
        _seconds.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, portTag, methodTag);
    }

    internal readonly struct RequestScope(HttpMeter meter, string port, HttpContext http, long began, Activity? span)
        : IDisposable
    {
        public void Dispose()
        {
            meter.End(port, http, began);
            span?.SetTag("http.response.status_code", http.Response.StatusCode);
            if (http.Response.StatusCode >= StatusCodes.Status500InternalServerError)
                span?.SetStatus(ActivityStatusCode.Error);
            span?.Dispose();
        }
    }
}
