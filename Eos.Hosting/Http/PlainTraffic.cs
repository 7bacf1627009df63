using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Refuses requests from other machines that lack TLS, unless the instance allows them. It must run before the headers
/// of a proxy replace the connection's address and scheme.
/// </summary>
/// <param name="isPublic">Checks whether a request is for a page that has neither files nor logins.</param>
internal sealed class PlainTraffic(NetworkGuard network, Func<HttpContext, bool> isPublic)
{
    public Task FilterAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Request.IsHttps || network.IsExempt(http.Connection.RemoteIpAddress!, http.Connection.LocalIpAddress!))
            return next(http);

        var isReady = network.Ready.IsCompleted;
        var changed = network.PlainChanged;
        if (network.AllowsPlain)
            return http.Request.Headers.Upgrade.Count > 0 ? ServeWebSocketAsync(http, next, changed) : next(http);
        if (isPublic(http))
        {
            RemoveCredentials(http.Request);
            return next(http);
        }
        return isReady
            ? HttpFailure.WriteRawErrorAsync(
                http,
                Errno.AccessDenied,
                "this instance serves other machines only over TLS: use https, or ask an administrator for "
                    + "'eos network plain on'"
            )
            : HttpFailure.WriteRawErrorAsync(http, Errno.TryAgain, "the node is starting");
    }

    /// <summary>Ends a WebSocket when plain traffic ends, because it could otherwise carry requests for days.</summary>
    private static async Task ServeWebSocketAsync(HttpContext http, RequestDelegate next, CancellationToken changed)
    {
        await using var registration = changed.Register(http.Abort);
        await next(http);
    }

    private static void RemoveCredentials(HttpRequest request)
    {
        request.Headers.Remove("Authorization");
        request.Headers.Remove("Cookie");
        request.Headers.Remove(HttpCaller.FrontEndHeader);
        if (request.Query.ContainsKey("authz"))
            request.QueryString = QueryString.Create(
                request.Query.Where(pair => !pair.Key.Equals("authz", StringComparison.OrdinalIgnoreCase))
            );
    }
}
