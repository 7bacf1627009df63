using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Sends the requests of <c>eos login</c> to a node.</summary>
internal sealed class LoginClient(Uri node, X509Certificate2? authority) : IDisposable
{
    private const int MaxResponseSize = 64 << 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http = CreateClient(DirectHttp.Handler(Timeout).Trusting(authority));

    /// <summary>Downloads the instance's CA certificate and verifies its SHA-256 fingerprint.</summary>
    /// <returns>
    /// An empty string if the instance no longer has an authority of its own. The system's authorities must then vouch
    /// for the node; they are accepted beside the instance's in any case.
    /// </returns>
    [SuppressMessage(
        "Security",
        "CA5359",
        Justification = "No secret is sent, and the fingerprint authenticates the response."
    )]
    public static async Task<string> FetchAuthorityAsync(Uri node, string fingerprint, CancellationToken cancel)
    {
        var handler = DirectHttp.Handler(Timeout);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        using var http = CreateClient(handler);
        try
        {
            var pem = await SendAsync(http, new Uri(node, "/ca.pem"), null, cancel);
            using var found = X509Certificate2.CreateFromPem(pem);
            if (
                found
                    .GetCertHashString(HashAlgorithmName.SHA256)
                    .Equals(fingerprint, StringComparison.OrdinalIgnoreCase)
            )
                return found.ExportCertificatePem() + "\n";
        }
        catch (EosException none) when (none.Why == Errno.NoEntry)
        {
            return "";
        }
        catch (CryptographicException)
        {
            // An invalid certificate is reported below as a fingerprint mismatch.
        }
        throw new EosException(
            Errno.AccessDenied,
            $"the certificate authority of {node.Authority} does not match the fingerprint in the link"
        );
    }

    /// <param name="request">The login request, or null to list the available login methods.</param>
    public async Task<JsonObject> AskAsync(JsonObject? request, CancellationToken cancel)
    {
        var text = await SendAsync(_http, new Uri(node, "/login"), request, cancel);
        try
        {
            return JsonNode.Parse(text) as JsonObject ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new EosException(
                Errno.NotSupported,
                $"{node.Authority} is not the HTTP port of an Eos node that supports user logins"
            );
        }
    }

    public void Dispose() => _http.Dispose();

    private static HttpClient CreateClient(SocketsHttpHandler handler) =>
        new(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxResponseSize };

    private static async Task<string> SendAsync(HttpClient http, Uri url, JsonObject? body, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url);
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        try
        {
            using var response = await http.SendAsync(request, cancel);
            var text = await response.Content.ReadAsStringAsync(cancel);
            if (response.IsSuccessStatusCode)
                return text;
            throw response.Headers.TryGetValues(Fst.FstProtocol.ErrnoHeader, out var errno)
            && int.TryParse(errno.First(), CultureInfo.InvariantCulture, out var why)
                ? new EosException((Errno)why, text.Split(" (errc=")[0].Replace("error: ", "").Trim())
                : new EosException(Errno.InputOutput, $"{url} returned HTTP {(int)response.StatusCode}");
        }
        catch (HttpRequestException failure)
        {
            throw failure.InnerException is AuthenticationException untrusted
                ? new EosException(
                    Errno.AccessDenied,
                    $"the TLS handshake with {url.Authority} failed; if your link has a ca= part, use the complete link: "
                        + ErrorText.Of(untrusted)
                )
                : new EosException(Errno.NoNetwork, $"{url.Authority}: {ErrorText.Of(failure)}");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new EosException(Errno.TimedOut, $"{url.Authority} does not respond");
        }
    }
}
