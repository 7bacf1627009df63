using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Issues macaroons for a POST like <c>{"caveats":["activity:DOWNLOAD"],"validity":"PT60M"}</c>.</summary>
internal static class MacaroonRequests
{
    private const string MediaType = "application/macaroon-request";
    private const int MaxBodyBytes = 8192;

    private static readonly TimeSpan DefaultValidity = TimeSpan.FromHours(1);

    public static bool IsMacaroonRequest(HttpRequest request) =>
        request.ContentType?.Split(';')[0].Trim().Equals(MediaType, StringComparison.OrdinalIgnoreCase) == true;

    public static async Task HandleAsync(NamespaceCall call)
    {
        if (!call.Request.IsHttps)
            throw new EosException(Errno.AccessDenied, "macaroons are issued only over TLS");
        var body = new byte[MaxBodyBytes + 1];
        var length = await call.Request.Body.ReadAtLeastAsync(body, body.Length, false, call.Cancel);
        if (length > MaxBodyBytes)
            throw new EosException(Errno.FileTooLarge, $"a macaroon request can have at most {MaxBodyBytes} bytes");

        var (caveats, validity) = Parse(body.AsSpan(0, length));
        KeyValuePair<string, string>[] options = [new("seconds", $"{(long)validity.TotalSeconds}")];
        var report = await call.Client.AdministerAsync("macaroon", "", [call.Name, .. caveats], options, call.Cancel);
        var issued = report.Records[0].Pairs.ToDictionary(pair => pair.Key, pair => pair.Value);
        var answer = new JsonObject
        {
            ["macaroon"] = issued["macaroon"],
            ["expires_in"] = JsonNode.Parse(issued["seconds"]),
        };
        var text = answer.ToJsonString() + "\n";
        call.Response.ContentType = "application/json";
        call.Response.ContentLength = text.Length;
        call.Response.Headers.CacheControl = "no-store";
        await call.Response.WriteAsync(text, call.Cancel);
    }

    /// <summary>Parses a request body. Fails with EINVAL if it is malformed.</summary>
    public static (string[] Caveats, TimeSpan Validity) Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            var wish = body.IsEmpty ? null : JsonSerializer.Deserialize<RequestBody>(body, JsonSerializerOptions.Web);
            var validity = wish?.Validity is { } text ? XmlConvert.ToTimeSpan(text) : DefaultValidity;
            var caveats = wish?.Caveats ?? [];
            if (validity >= TimeSpan.FromSeconds(1) && caveats.All(caveat => caveat is not null))
                return (caveats, validity);
        }
        catch (Exception e) when (e is JsonException or FormatException or OverflowException)
        {
            // A malformed body is rejected below.
        }
        throw new EosException(
            Errno.Invalid,
            """the body is not like {"caveats":["activity:LIST"],"validity":"PT5M"}"""
        );
    }

    private sealed record RequestBody(string[]? Caveats, string? Validity);
}
