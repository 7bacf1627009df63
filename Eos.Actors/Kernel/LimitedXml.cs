using System.Xml;
using System.Xml.Linq;

namespace Eos.Kernel;

/// <summary>Parses untrusted XML within size limits. DTDs, and therefore entities, are prohibited.</summary>
internal static class LimitedXml
{
    public const int MaxDepth = 64;

    public const int MaxNameLength = 256;

    /// <summary>The max number of attributes per element.</summary>
    private const int MaxAttributes = 256;

    /// <summary>The max distinct names in an S3 document. Names stay in memory while any document is in use.</summary>
    private const int MaxBareNames = 256;

    /// <summary>The max size of a tag, comment or CDATA section, which the reader buffers unchecked.</summary>
    private const int MaxNodeBytes = 80 << 10;

    private const int MaxErrorLength = 300;

    private static readonly XmlReaderSettings ReaderSettings = new() { DtdProcessing = DtdProcessing.Prohibit };

    /// <param name="maxNodes">The max number of elements and attributes.</param>
    /// <param name="why">The errno for invalid XML.</param>
    /// <exception cref="EosException">The XML is invalid or exceeds a limit.</exception>
    public static XElement Parse(byte[] bytes, int maxNodes, Errno why, int maxNames = int.MaxValue)
    {
        try
        {
            CheckLimits(bytes, maxNodes, maxNames);
            using var again = XmlReader.Create(new MemoryStream(bytes), ReaderSettings);
            return XElement.Load(again, LoadOptions.PreserveWhitespace);
        }
        catch (Exception bad) when (bad is XmlException or ArgumentException)
        {
            var text = string.Concat(ErrorText.Of(bad).EnumerateRunes().Take(MaxErrorLength));
            throw new EosException(why, $"the XML is not valid: {text}");
        }
    }

    /// <summary>Parses XML, dropping namespaces and attributes. Invalid XML or a wrong root is EBADMSG.</summary>
    public static XElement ParseBare(byte[] bytes, int maxNodes, string root)
    {
        var top = Parse(bytes, maxNodes, Errno.BadMessage, MaxBareNames);
        foreach (var element in top.DescendantsAndSelf())
        {
            element.Name = element.Name.LocalName;
            // Only Grantee has an attribute, its type. Any other, such as a filter's prefix, would be silently ignored.
            if (element.Name != "Grantee" && element.Attributes().Any(IsContentAttribute))
                throw new EosException(Errno.BadMessage, $"the element {element.Name} must not have attributes");
            element.RemoveAttributes();
        }

        return top.Name == root
            ? top
            : throw new EosException(Errno.BadMessage, $"the root element of the XML must be {root}");
    }

    private static bool IsContentAttribute(XAttribute attribute) =>
        !attribute.IsNamespaceDeclaration && attribute.Name.Namespace == XNamespace.None;

    private static void CheckLimits(byte[] bytes, int maxNodes, int maxNames)
    {
        using var input = new MeteredInput(bytes);
        using var reader = XmlReader.Create(input, ReaderSettings);
        var names = new HashSet<(string Namespace, string Name)>();
        var nodes = 0;
        var texts = 0;
        for (; reader.Read(); input.Allow(MaxNodeBytes))
        {
            if (reader.Depth > MaxDepth)
                throw new XmlException($"elements are nested deeper than {MaxDepth} levels");
            if (reader.NodeType == XmlNodeType.Element)
                CheckElement();
            else if (reader.NodeType != XmlNodeType.EndElement && ++texts > 2 * maxNodes)
                throw new XmlException($"the document has more than {2 * maxNodes} text nodes and comments");

            // Text is read in chunks at linear cost, so it needs no limit.
            input.Allow(bytes.Length);
            _ = reader.Value;
        }

        void CheckElement()
        {
            if (reader.AttributeCount > MaxAttributes)
                throw new XmlException($"an element has more than {MaxAttributes} attributes");
            do
            {
                if (++nodes > maxNodes || reader.NamespaceURI.Length + reader.Name.Length > MaxNameLength)
                    throw new XmlException(
                        $"the document has more than {maxNodes} elements and attributes, or a name longer than {MaxNameLength} characters"
                    );
                if (names.Add((reader.NamespaceURI, reader.LocalName)) && names.Count > maxNames)
                    throw new XmlException($"the document has more than {maxNames} different names");
            } while (reader.MoveToNextAttribute());
        }
    }

    /// <summary>An input stream that stops the XML reader inside an oversized node, in any encoding.</summary>
    private sealed class MeteredInput(byte[] bytes) : MemoryStream(bytes)
    {
        private const int PieceSize = 4096;

        private long _end = MaxNodeBytes;

        public void Allow(int count) => _end = Position + count;

        public override int Read(byte[] buffer, int offset, int count) =>
            Position <= _end
                ? base.Read(buffer, offset, Math.Min(count, PieceSize))
                : throw new XmlException($"a tag or comment has more than {MaxNodeBytes} bytes");
    }
}
