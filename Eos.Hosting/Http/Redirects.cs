using Eos.Fst;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Host.Http;

/// <summary>Sends a request elsewhere with its method and body.</summary>
internal static class Redirects
{
    /// <summary>
    /// The connection stays open unless that would cost a body. One that is held back for `Expect` is not asked for,
    /// and one that is large is not read to its end.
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
