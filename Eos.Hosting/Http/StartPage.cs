using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Handles requests that name nothing that the node serves, such as the bare address of a node.</summary>
internal static class StartPage
{
    /// <summary>Checks the user agent too, because some HTTP libraries accept HTML by default.</summary>
    public static bool IsOpenedByBrowser(HttpRequest request) =>
        HttpMethods.IsGet(request.Method)
        && !request.QueryString.HasValue
        && request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)
        && request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal);

    public static Task RedirectToConsoleAsync(HttpContext http)
    {
        http.Response.Redirect($"{ConsoleEndpoint.Path}/");
        return Task.CompletedTask;
    }

    public static Task WriteNotFoundAsync(HttpContext http) =>
        HttpFailure.WriteErrorAsync(
            http,
            Errno.NoEntry,
            "the namespace is below /eos/; see also /console, /health and /metrics"
        );
}
