using System.Collections.Immutable;
using Eos.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Stores and sends the Content-Type and Content-Encoding of a file, in the attributes that S3 uses. A file without a
/// stored type has that of its extension.
/// </summary>
internal static class ContentTypes
{
    public const string Default = "application/octet-stream";

    private const string TypeKey = "content-type",
        EncodingKey = "content-encoding";

    /// <summary>A stored page may be served in the console's origin, and its URL may have a token.</summary>
    private const string Sandbox =
        "sandbox; default-src 'none'; img-src 'self' data:; media-src 'self'; style-src 'unsafe-inline'";

    private static readonly FileExtensionContentTypeProvider Extensions = new();

    /// <summary>Null: the extension is unknown.</summary>
    public static string? Guess(string path) => Extensions.TryGetContentType(path, out var type) ? type : null;

    /// <summary>Returns the type of a file with these attributes.</summary>
    public static string Find(string path, IReadOnlyDictionary<string, string> attributes) =>
        StoredOrGuessed(path, attributes.GetValueOrDefault(ObjectAttributes.ContentType, ""));

    /// <summary>Adds the headers of an upload to its options, except those that clients send by default.</summary>
    public static ImmutableSortedDictionary<string, string> AddToOptions(
        ImmutableSortedDictionary<string, string> options,
        NamespaceCall call
    )
    {
        var type = call.Request.ContentType ?? "";
        if (type is not ("" or Default or "application/x-www-form-urlencoded") && type != Guess(call.Path))
            options = options.SetItem(ObjectAttributes.ContentType, type);

        var encoding = call.Request.Headers.ContentEncoding.ToString();
        return encoding is "" or "identity" ? options : options.SetItem(ObjectAttributes.ContentEncoding, encoding);
    }

    /// <summary>Returns the query parameters that pass the headers to a data port, which has no attributes.</summary>
    public static string ToQuery(string path, Redirect file)
    {
        var type = StoredOrGuessed(path, file.ContentType);
        var query = type == Default ? "" : $"&{TypeKey}={Uri.EscapeDataString(type)}";
        return ObjectAttributes.IsHeaderValue(file.ContentEncoding)
            ? $"{query}&{EncodingKey}={Uri.EscapeDataString(file.ContentEncoding)}"
            : query;
    }

    /// <summary>Sets the headers at a data port. The query is not signed, so any values must be harmless.</summary>
    public static void WriteFromQuery(HttpContext http) =>
        Write(http.Response, http.Request.Query[TypeKey].ToString(), http.Request.Query[EncodingKey].ToString());

    /// <summary>Sets the headers for a file with these attributes.</summary>
    public static void Write(HttpResponse response, string path, IReadOnlyDictionary<string, string> attributes) =>
        Write(response, Find(path, attributes), attributes.GetValueOrDefault(ObjectAttributes.ContentEncoding, ""));

    private static void Write(HttpResponse response, string type, string encoding)
    {
        // The console's policy allows all scripts of its origin.
        var isScript = type.Contains("script", StringComparison.OrdinalIgnoreCase);
        response.ContentType = ObjectAttributes.IsHeaderValue(type) && !isScript ? type : Default;
        if (ObjectAttributes.IsHeaderValue(encoding))
            response.Headers.ContentEncoding = encoding;

        // The PDF viewers of browsers have an origin of their own, and do not start in a sandbox.
        if (response.ContentType is not (Default or "application/pdf"))
            response.Headers.ContentSecurityPolicy = Sandbox;
    }

    private static string StoredOrGuessed(string path, string stored) =>
        ObjectAttributes.IsHeaderValue(stored) ? stored : Guess(path) ?? Default;
}
