using System.Xml;
using System.Xml.Linq;

namespace Eos.Kernel;

/// <summary>Reads XML of users. No DTD is read, so there are no entities.</summary>
internal static class LimitedXml
{
    public const int MostDepth = 64;

    public const int MostNameLength = 256;

    private static readonly XmlReaderSettings Reading = new() { DtdProcessing = DtdProcessing.Prohibit };

    /// <param name="mostNodes">Elements and attributes.</param>
    /// <param name="why">The errno of what is not valid.</param>
    /// <exception cref="EosException">It is not valid, or over a limit.</exception>
    public static XElement Parse(byte[] bytes, int mostNodes, Errno why)
    {
        try
        {
            using (var reader = XmlReader.Create(new MemoryStream(bytes), Reading))
                CheckLimits(reader, mostNodes);

            using var again = XmlReader.Create(new MemoryStream(bytes), Reading);
            return XElement.Load(again, LoadOptions.PreserveWhitespace);
        }
        catch (Exception bad) when (bad is XmlException or ArgumentException)
        {
            throw new EosException(why, $"the XML is not valid: {bad.Message}");
        }
    }

    /// <summary>The same without namespaces and attributes. EBADMSG: it is not valid, or has another root.</summary>
    public static XElement ParseBare(byte[] bytes, int mostNodes, string root)
    {
        var top = Parse(bytes, mostNodes, Errno.BadMessage);
        foreach (var element in top.DescendantsAndSelf())
        {
            element.Name = element.Name.LocalName;
            // Only a grantee has an attribute, its type. Any other would be ignored, such as a filter's prefix.
            if (element.Name != "Grantee" && element.Attributes().Any(IsOfContent))
                throw new EosException(Errno.BadMessage, $"{element.Name} has no attributes");
            element.RemoveAttributes();
        }

        return top.Name == root ? top : throw new EosException(Errno.BadMessage, $"the XML is no {root}");
    }

    private static bool IsOfContent(XAttribute attribute) =>
        !attribute.IsNamespaceDeclaration && attribute.Name.Namespace == XNamespace.None;

    private static void CheckLimits(XmlReader reader, int mostNodes)
    {
        for (var nodes = 0; reader.Read(); )
        {
            if (reader.Depth > MostDepth)
                throw new XmlException($"it is nested deeper than {MostDepth}");
            if (reader.NodeType != XmlNodeType.Element)
                continue;
            do
            {
                if (++nodes > mostNodes || reader.NamespaceURI.Length + reader.Name.Length > MostNameLength)
                    throw new XmlException($"more than {mostNodes} names, or one longer than {MostNameLength}");
            } while (reader.MoveToNextAttribute());
        }
    }
}
