using Eos.Fst;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Sends 307 redirects, which preserve the method and body.</summary>
internal static class Redirects
{
    private const int DefaultPort = 8000;
    private const int DefaultTlsPort = 8443;

    /// <summary>
    /// Returns the URL at another instance, or null if the request gets the error instead: the rule names no HTTP port,
    /// or the request is a change that has failed here. A client that came by TLS stays on TLS.
    /// </summary>
    public static Uri? FindUrl(HttpContext http, Elsewhere to)
    {
        var request = http.Request;
        var isAfterFailure = to.Why != Errno.None;
        if (to.HttpPort == 0 || (isAfterFailure && request.Method is not ("GET" or "HEAD" or "PROPFIND")))
            return null;

        var isRoute = !isAfterFailure && to.Path.Length > 0;
        var url = HttpUrl.Build(
            to.Host,
            request.IsHttps && to.HttpPort == DefaultPort ? DefaultTlsPort : to.HttpPort,
            isRoute ? to.Path : RequestPath.Of(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget)!,
            request.QueryString.HasValue ? request.QueryString.Value[1..] : ""
        );
        return request.IsHttps ? HttpUrl.Secure(url) : url;
    }

    /// <summary>
    /// Redirects a request. Closes the connection if keeping it would require reading a body that is large or held back
    /// by <c>Expect</c>.
    /// </summary>
    public static void Answer(HttpContext http, string location)
    {
        var request = http.Request;
        var response = http.Response;
        response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        response.Headers.Location = location;
        response.ContentLength = 0;

        var hasBody = http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;
        var isUnderWay = request.Headers.Expect.Count == 0 && request.ContentLength <= (long)Capability.SmallBytes;
        if (hasBody && !isUnderWay)
            response.Headers.Connection = "close";
    }
}
