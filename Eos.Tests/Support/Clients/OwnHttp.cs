using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>HTTP clients of tests: they speak to servers of their own, past any proxy.</summary>
internal static class OwnHttp
{
    /// <param name="at">What relative URLs begin with.</param>
    /// <param name="follows">Redirects.</param>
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
