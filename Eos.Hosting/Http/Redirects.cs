using Eos.Fst;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Host.Http;

/// <summary>Sends 307 redirects, which preserve the method and body.</summary>
internal static class Redirects
{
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
