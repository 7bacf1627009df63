using System.Globalization;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Reads and writes S3 XML bodies. In memory, elements have no XML namespace.</summary>
internal static class S3Xml
{
    /// <summary>The max body size of a setting, which is stored as an attribute.</summary>
    public const int MaxSettingBytes = 64 << 10;

    /// <summary>The max body size of a list of keys or parts.</summary>
    public const int MaxListBytes = 4 << 20;

    private const int MaxNodes = 100_000;
    private const string Namespace = "http://s3.amazonaws.com/doc/2006-03-01/";

    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(5);
    private static readonly byte[] Declaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"u8.ToArray();

    private static readonly XmlWriterSettings Writing = new()
    {
        OmitXmlDeclaration = true,
        CheckCharacters = false,
        NewLineHandling = NewLineHandling.Entitize,
        Encoding = new UTF8Encoding(false),
    };

    public static async Task<XElement> ReadAsync(S3Call call, string root, int maxBytes = MaxSettingBytes) =>
        await ReadOptionalAsync(call, root, maxBytes) ?? throw S3Error.Malformed($"the body must be a {root} document");

    /// <summary>Reads the XML body, or returns null if it is empty.</summary>
    public static async Task<XElement?> ReadOptionalAsync(S3Call call, string root, int maxBytes = MaxSettingBytes)
    {
        var bytes = await ReadBytesAsync(call, maxBytes);
        return bytes.Length == 0 ? null : S3Schema.Check(LimitedXml.ParseBare(bytes, MaxNodes, root));
    }

    public static async Task<byte[]> ReadBytesAsync(S3Call call, int maxBytes)
    {
        // In CompleteMultipartUpload, a checksum header describes the object, not the body.
        var terms = PayloadOptions.Of(call.Request.Headers, hasOwnChecksum: !call.Request.Has("uploadId"));
        await using var body = call.OpenBody(terms with { MaxBytes = maxBytes });
        return await BufferedBody.ReadAsync(call.Http, body, maxBytes, () => Task.FromResult(call.UidOrNobody));
    }

    public static XElement Parse(string text, string root) =>
        LimitedXml.ParseBare(Encoding.UTF8.GetBytes(text), MaxNodes, root);

    public static string? Text(this XElement? parent, string name) => (string?)parent?.Element(name);

    /// <summary>Creates an element, or returns null if the value is null.</summary>
    public static XElement? Optional(string name, object? value) => value is null ? null : new XElement(name, value);

    public static string Date(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Creates a date element in whole seconds, because sync tools compare it with Last-Modified.</summary>
    public static XElement Date(string name, Instant time) =>
        new(name, Date(DateTimeOffset.FromUnixTimeSeconds(time.Seconds)));

    /// <summary>Writes an XML response, without the declaration if keep-alive data was already sent.</summary>
    /// <param name="space">The XML namespace, which is that of S3 by default.</param>
    public static async Task AnswerAsync(HttpResponse response, XElement root, string space = Namespace)
    {
        using var bytes = new MemoryStream();
        if (!response.HasStarted)
            bytes.Write(Declaration);
        using (var writer = XmlWriter.Create(bytes, Writing))
            Write(writer, root, root.Name.LocalName is "Error" or "PostResponse" ? "" : space);
        if (!response.HasStarted)
            (response.ContentType, response.ContentLength) = ("application/xml", bytes.Length);
        await response.Body.WriteAsync(
            bytes.GetBuffer().AsMemory(0, (int)bytes.Length),
            response.HttpContext.RequestAborted
        );
    }

    /// <summary>
    /// Awaits slow work, sending status 200 early and then spaces to keep the connection alive. A later error is
    /// reported in the body, where clients expect it.
    /// </summary>
    public static async Task<T> KeepAliveAsync<T>(S3Call call, Task<T> work)
    {
        while (!work.IsCompleted && !call.Cancel.IsCancellationRequested)
        {
            await ((Task)work.WaitAsync(KeepAlive)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
                break;
            var isFirst = !call.Response.HasStarted;
            if (isFirst)
                call.Response.ContentType = "application/xml";
            await call.Response.Body.WriteAsync(isFirst ? Declaration : " "u8.ToArray(), CancellationToken.None);
        }

        return await work;
    }

    private static void Write(XmlWriter writer, XElement element, string space)
    {
        writer.WriteStartElement(element.Name.LocalName, space);
        if (element.FirstAttribute is { } type)
            writer.WriteAttributeString("xsi", "type", "http://www.w3.org/2001/XMLSchema-instance", type.Value);
        if (!element.HasElements)
            writer.WriteString(element.Value);
        foreach (var child in element.Elements())
            Write(writer, child, space);
        writer.WriteFullEndElement();
    }
}
