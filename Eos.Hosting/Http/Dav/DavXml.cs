using System.Text;
using System.Xml;
using System.Xml.Linq;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Eos.Host.Http;

/// <summary>Reads and writes WebDAV XML bodies.</summary>
internal static class DavXml
{
    public const int MaxBytes = 256 << 10;

    /// <summary>The max number of elements and attributes. With the name limit, it bounds a body's text.</summary>
    public const int MaxNodes = 4096;

    private static readonly XmlWriterSettings WriterSettings = new()
    {
        OmitXmlDeclaration = true,
        NewLineHandling = NewLineHandling.Entitize,
    };

    /// <summary>The <c>DAV:</c> namespace. Not a field, which would retain every name ever parsed in it.</summary>
    public static XNamespace Dav => "DAV:";

    /// <summary>Returns the body's root element, which must have the given name, or null without a body.</summary>
    /// <remarks>Check access to the path first, so that nothing is parsed for an unauthorized caller.</remarks>
    /// <exception cref="EosException">EINVAL, EFBIG or EAGAIN.</exception>
    public static async Task<XElement?> ReadAsync(NamespaceCall call, string root)
    {
        var bytes = await BufferedBody.ReadAsync(call.Http, call.Client, MaxBytes);
        if (bytes.Length == 0)
            return null;

        var element = Parse(bytes);
        return element.Name == Dav + root
            ? element
            : throw new EosException(Errno.Invalid, $"the body is not a {root} element");
    }

    /// <summary>Parses XML. Fails with EINVAL if it is malformed or too large.</summary>
    public static XElement Parse(byte[] bytes) => LimitedXml.Parse(bytes, MaxNodes, Errno.Invalid);

    /// <summary>Parses an attribute's value, which users can set to anything. Returns null if it is not XML.</summary>
    public static XElement? ParseStored(string text)
    {
        try
        {
            return Parse(Encoding.UTF8.GetBytes(text));
        }
        catch (EosException)
        {
            return null;
        }
    }

    public static string TextOf(XElement element)
    {
        var text = new StringBuilder();
        using (var writer = XmlWriter.Create(text, WriterSettings))
            element.WriteTo(writer);
        return text.ToString();
    }

    /// <summary>Replaces the characters that file names allow but XML does not.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Select(c => XmlConvert.IsXmlChar(c) || char.IsSurrogate(c) ? c : '\uFFFD'));

    public static XElement Href(string path) => new(Dav + "href", HttpUrl.Escape(path));

    /// <summary>Builds the <c>response</c> element for one resource, with its properties grouped by status.</summary>
    public static XElement Response(string path, IEnumerable<(int Status, XElement Property)> properties) =>
        new(
            Dav + "response",
            Href(path),
            properties
                .GroupBy(one => one.Status, one => one.Property)
                .OrderBy(some => some.Key)
                .Select(some => PropertiesWith(some.Key, some))
                .DefaultIfEmpty(PropertiesWith(StatusCodes.Status200OK, []))
        );

    /// <summary>Sends a root element, streaming its children as they are produced.</summary>
    public static async Task SendXmlAsync(
        NamespaceCall call,
        int status,
        string root,
        IAsyncEnumerable<XElement> children
    )
    {
        await using var next = children.GetAsyncEnumerator(call.Cancel);
        var more = await next.MoveNextAsync(); // Surface errors before anything is sent.
        call.Response.StatusCode = status;
        call.Response.ContentType = "application/xml; charset=utf-8";
        var text = new StringBuilder($"<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<D:{root} xmlns:D=\"DAV:\">\n");
        for (; more; more = await next.MoveNextAsync())
        {
            next.Current.SetAttributeValue(XNamespace.Xmlns + "D", Dav.NamespaceName); // Windows needs a prefix.
            text.Append(TextOf(next.Current)).Append('\n');
            if (text.Length < MaxBytes)
                continue;
            await call.Response.WriteAsync(text.ToString(), call.Cancel);
            text.Clear();
        }

        var last = Encoding.UTF8.GetBytes($"{text}</D:{root}>\n");
        if (!call.Response.HasStarted)
            call.Response.ContentLength = last.Length;
        await call.Response.Body.WriteAsync(last, call.Cancel);
    }

    private static XElement PropertiesWith(int status, IEnumerable<XElement> properties) =>
        new(
            Dav + "propstat",
            new XElement(Dav + "prop", properties),
            new XElement(Dav + "status", $"HTTP/1.1 {status} {ReasonPhrases.GetReasonPhrase(status)}")
        );
}
