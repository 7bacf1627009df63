using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>Creates HTTP clients that connect directly to the tests' own servers, bypassing any proxy.</summary>
internal static class OwnHttp
{
    /// <param name="at">The base address for relative URLs.</param>
    /// <param name="follows">Whether to follow redirects.</param>
    public static HttpClient Client(string? at = null, bool follows = true)
    {
        var handler = DirectHttp.Handler(Eventually.Timeout);
        handler.AllowAutoRedirect = follows;
        var client = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(100) };
        if (at is not null)
            client.BaseAddress = new Uri(at);
        return client;
    }
}
