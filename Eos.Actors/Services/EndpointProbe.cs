using System.ComponentModel;
using System.Net;
using System.Text.Json;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Checks an endpoint by requesting <c>/health</c>. A responding non-Eos server is online and not master.
/// </summary>
/// <param name="patience">The timeout after which the endpoint counts as offline.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EndpointProbe(TimeSpan patience) : IDisposable
{
    private readonly HttpClient _http = new(DirectHttp.Handler(patience))
    {
        Timeout = patience,
        MaxResponseContentBufferSize = 64 << 10,
    };

    public async Task<EndpointStanding> AskAsync(Endpoint endpoint)
    {
        try
        {
            using var answer = await _http
                .GetAsync(HttpUrl.Build(endpoint.Host, endpoint.HttpPort, "/health"))
                .ConfigureAwait(false);
            return answer.StatusCode == HttpStatusCode.ServiceUnavailable ? EndpointStanding.Offline
                : IsMaster(await answer.Content.ReadAsStringAsync().ConfigureAwait(false)) ? EndpointStanding.Master
                : EndpointStanding.Online;
        }
        catch (HttpRequestException e)
        {
            return e.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                ? EndpointStanding.Offline
                : EndpointStanding.Online;
        }
        catch (OperationCanceledException)
        {
            return EndpointStanding.Offline;
        }
    }

    public void Dispose() => _http.Dispose();

    private static bool IsMaster(string page)
    {
        try
        {
            using var json = JsonDocument.Parse(page);
            return json.RootElement is { ValueKind: JsonValueKind.Object } root
                && root.TryGetProperty("parts", out var parts)
                && parts.ValueKind == JsonValueKind.Object
                && parts.TryGetProperty("master", out var master)
                && master.ValueKind == JsonValueKind.String
                && master.GetString() == "here";
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
