using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Reports the addresses that programs need, under the host name that the browser has used.</summary>
internal static class ConsoleClients
{
    public static Task DescribeAsync(ConsoleCall call)
    {
        var http = call.Http;
        var ports = call.Dependencies.Ports;
        var settings = call.Dependencies.Settings;
        var own = HttpCaller.IsProxied(http)
            ? $"{http.Request.Scheme}://{http.Request.Host}"
            : UrlOf(http, ports.Plain, ports.Secure, null);
        var prefersPlain = settings.IsTlsOptional && (settings.Network.AllowsPlain || !http.Request.IsHttps);
        return call.SendRecordsAsync([
            new
            {
                Node = settings.PublicUrl?.GetLeftPart(UriPartial.Authority) ?? own,
                Webdav = UrlOf(http, ports.Dav, ports.SecureDav, settings.Dav?.TlsPort),
                S3 = prefersPlain && !HttpCaller.IsProxied(http)
                    ? UrlOf(http, ports.S3, secure: null, tlsPort: null)
                    : UrlOf(http, ports.S3, ports.SecureS3, settings.S3?.TlsPort),
                Proxied = HttpCaller.IsProxied(http),
            },
        ]);
    }

    /// <summary>
    /// Returns the URL of a protocol, or an empty string if the node does not serve it. A proxy that terminates TLS is
    /// expected to listen on <paramref name="tlsPort"/>.
    /// </summary>
    private static string UrlOf(HttpContext http, HttpPort? plain, HttpPort? secure, int? tlsPort)
    {
        var host = http.Request.Host.Host;
        if ((secure?.Number ?? (http.Request.IsHttps ? tlsPort : null)) is { } port)
            return $"https://{host}:{port}";
        return plain is null ? "" : $"http://{host}:{plain.Number}";
    }
}
