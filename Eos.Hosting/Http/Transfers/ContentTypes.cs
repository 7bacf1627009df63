using System.Collections.Immutable;
using Eos.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Stores and sends a file's Content-Type and Content-Encoding, using the same attributes as S3. If no type is stored,
/// it is derived from the file extension.
/// </summary>
internal static class ContentTypes
{
    public const string Default = "application/octet-stream";

    private const string TypeKey = "content-type",
        EncodingKey = "content-encoding";

    /// <summary>The CSP for stored pages, which may share the console's origin and have a token in their URL.</summary>
    private const string Sandbox =
        "sandbox; default-src 'none'; img-src 'self' data:; media-src 'self'; style-src 'unsafe-inline'";

    private static readonly FileExtensionContentTypeProvider Extensions = new();

    /// <summary>Returns the content type for the file extension, or null if it is unknown.</summary>
    public static string? Guess(string path) => Extensions.TryGetContentType(path, out var type) ? type : null;

    /// <summary>Returns the stored content type, or else one derived from the extension.</summary>
    public static string Find(string path, IReadOnlyDictionary<string, string> attributes) =>
        StoredOrGuessed(path, attributes.GetValueOrDefault(ObjectAttributes.ContentType, ""));

    /// <summary>Adds an upload's content headers to its options, except values that clients send by default.</summary>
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

    /// <summary>Adds the content headers among a file's attributes to the options of its copy.</summary>
    public static ImmutableSortedDictionary<string, string> CopyToOptions(
        ImmutableSortedDictionary<string, string> options,
        IReadOnlyDictionary<string, string> attributes
    ) =>
        options.SetItems(
            attributes.Where(one => one.Key is ObjectAttributes.ContentType or ObjectAttributes.ContentEncoding)
        );

    /// <summary>Returns the query parameters that pass the headers to a data port, which has no attributes.</summary>
    public static string ToQuery(NamespaceCall call, Redirect file)
    {
        var type = call.IsSync ? Default : StoredOrGuessed(call.Path, file.ContentType);
        var query = type == Default ? "" : $"&{TypeKey}={Uri.EscapeDataString(type)}";
        return SendsEncoding(call) && ObjectAttributes.IsHeaderValue(file.ContentEncoding)
            ? $"{query}&{EncodingKey}={Uri.EscapeDataString(file.ContentEncoding)}"
            : query;
    }

    /// <summary>Sets the headers at a data port. The query is not signed, so any values must be harmless.</summary>
    public static void WriteFromQuery(HttpContext http) =>
        Write(http.Response, http.Request.Query[TypeKey].ToString(), http.Request.Query[EncodingKey].ToString());

    /// <summary>Sets the content headers from a file's attributes.</summary>
    public static void Write(NamespaceCall call, IReadOnlyDictionary<string, string> attributes) =>
        Write(
            call.Response,
            call.IsSync ? Default : Find(call.Path, attributes),
            SendsEncoding(call) ? attributes.GetValueOrDefault(ObjectAttributes.ContentEncoding, "") : ""
        );

    /// <summary>The programs that copy the top folder need the stored bytes, but would decode them.</summary>
    private static bool SendsEncoding(NamespaceCall call) => call.Alias is null;

    private static void Write(HttpResponse response, string type, string encoding)
    {
        // Never serve a script type: the console's CSP allows all scripts from its origin.
        var isScript = type.Contains("script", StringComparison.OrdinalIgnoreCase);
        response.ContentType = ObjectAttributes.IsHeaderValue(type) && !isScript ? type : Default;
        if (ObjectAttributes.IsHeaderValue(encoding))
            response.Headers.ContentEncoding = encoding;

        // Browser PDF viewers have their own origin and do not start in a sandbox.
        if (response.ContentType is not (Default or "application/pdf"))
            response.Headers.ContentSecurityPolicy = Sandbox;
    }

    public static string StoredOrGuessed(string path, string stored) =>
        ObjectAttributes.IsHeaderValue(stored) ? stored : Guess(path) ?? Default;
}
