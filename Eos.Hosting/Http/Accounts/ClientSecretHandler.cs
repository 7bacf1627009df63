using System.Net;
using System.Text;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Eos.Host.Http;

/// <summary>
/// Moves the client secret from a request's form to a Basic header (RFC 6749, section 2.3.1), if the provider offers
/// only that or rejects the form. The form comes first, because providers disagree on how the header is encoded.
/// </summary>
internal sealed class ClientSecretHandler(
    HttpMessageHandler inner,
    Func<CancellationToken, Task<OpenIdConnectConfiguration>> discover
) : DelegatingHandler(inner)
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
        var form = QueryHelpers.ParseQuery(body).ToDictionary(pair => pair.Key, pair => pair.Value.ToString());
        if (!form.Remove("client_secret", out var secret))
            return await base.SendAsync(request, cancellationToken);

        var methods = (await discover(cancellationToken)).TokenEndpointAuthMethodsSupported;
        if (methods.Contains("client_secret_post") || !methods.Contains("client_secret_basic"))
        {
            var response = await base.SendAsync(request, cancellationToken);
            if (!await RejectsClientAsync(response, cancellationToken))
                return response;
            response.Dispose();
        }

        var credentials = $"{Uri.EscapeDataString(form["client_id"])}:{Uri.EscapeDataString(secret)}";
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes(credentials)));
        request.Content = new FormUrlEncodedContent(form);
        return await base.SendAsync(request, cancellationToken);
    }

    private static async Task<bool> RejectsClientAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        if (response.StatusCode is not (HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized))
            return false;
        await response.Content.LoadIntoBufferAsync(SingleSignOn.MaxResponseBytes, cancel);
        var text = await response.Content.ReadAsStringAsync(cancel);
        return text.Contains("\"invalid_client\"", StringComparison.Ordinal);
    }
}
