using System.Xml.Linq;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>Validates S3 tags and converts them to and from an attribute value.</summary>
internal static class TagList
{
    public const int MaxPerObject = 10,
        MaxPerBucket = 50;

    /// <param name="header">The value of <c>x-amz-tagging</c>.</param>
    public static string Of(string header) => Of([.. ObjectAttributes.ParseTags(header)], MaxPerObject);

    public static string Of(XElement? set, int max) =>
        Of([.. set?.Elements("Tag").Select(tag => (tag.Text("Key") ?? "", tag.Text("Value") ?? "")) ?? []], max);

    public static XElement Xml(string text) =>
        new(
            "TagSet",
            ObjectAttributes
                .ParseTags(text)
                .Select(tag => new XElement("Tag", new XElement("Key", tag.Key), new XElement("Value", tag.Value)))
        );

    private static string Of(List<(string Key, string Value)> tags, int max)
    {
        if (tags.Count > max || tags.DistinctBy(tag => tag.Key).Count() < tags.Count)
            throw new S3Error(400, "InvalidTag", $"at most {max} tags are allowed, and their keys must be unique");
        if (tags.Exists(tag => tag.Key.Length is 0 or > 128 || tag.Value.Length > 256))
            throw new S3Error(
                400,
                "InvalidTag",
                "a tag key must have 1 to 128 characters, and a tag value at most 256"
            );
        return string.Join(
            '&',
            tags.OrderBy(tag => tag.Key, StringComparer.Ordinal)
                .Select(tag => $"{Uri.EscapeDataString(tag.Key)}={Uri.EscapeDataString(tag.Value)}")
        );
    }
}
