using Eos.Gateway;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Detects cross-site requests, to which browsers attach the user's credentials and an origin.</summary>
internal static class CrossSiteRequests
{
    public static bool IsCrossSite(HttpRequest request)
    {
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        var origin = request.Headers.Origin.ToString();
        return site.Length > 0
            ? site is not ("same-origin" or "none")
            : origin.Length > 0 && origin != $"{request.Scheme}://{request.Host}";
    }

    /// <summary>
    /// Checks for a cross-site POST or WebSocket; these have no preflight. A POST with its own token is harmless.
    /// </summary>
    public static bool UsesAmbientCredentials(HttpContext http)
    {
        var isPost = HttpMethods.IsPost(http.Request.Method);
        if (!(isPost || http.WebSockets.IsWebSocketRequest) || !IsCrossSite(http.Request))
            return false;
        var hasOwnCredentials =
            ClaimRules.UnwrapToken(HttpCaller.Read(http).Token).Length > 0
            || http.Request.Headers.ContainsKey(HttpCaller.FrontEndHeader);
        return !(isPost && hasOwnCredentials);
    }
}
