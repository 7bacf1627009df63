using System.Globalization;
using System.Xml.Linq;
using Amazon.S3.Model;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Converts the lifecycle rules of another server to the document that Eos stores, all disabled.</summary>
internal static class LifecycleXml
{
    /// <summary>Returns the document, or an empty string if Eos supports none of the rules.</summary>
    public static string Convert(List<LifecycleRule> rules, Action<Omission> drop)
    {
        var kept = new List<XElement>();
        foreach (var (index, rule) in rules.Index())
        {
            var id = string.IsNullOrEmpty(rule.Id) ? $"imported-{index + 1}" : rule.Id;
            var element = ToXml(id, rule);
            try
            {
                ExpiryRule.Validate(new XElement(ExpiryRule.Root, new XElement(element)));
                kept.Add(element);
                if (rule.Transitions?.Count > 0 || rule.NoncurrentVersionTransitions?.Count > 0)
                    drop(new("lifecycle transitions", $"dropped the transitions of the lifecycle rule '{id}'"));
            }
            catch (EosException unsupported)
            {
                drop(new("lifecycle rules", $"dropped the lifecycle rule '{id}': {unsupported.Message}"));
            }
        }

        return kept.Count == 0 ? "" : new XElement(ExpiryRule.Root, kept).ToString(SaveOptions.DisableFormatting);
    }

    private static XElement ToXml(string id, LifecycleRule rule)
    {
        var conditions = ConditionsOf(rule).OfType<XElement>().DistinctBy(one => $"{one}").ToList();
        var (current, others) = (rule.Expiration, rule.NoncurrentVersionExpiration);
        return new(
            "Rule",
            new XElement("ID", id),
            new XElement("Filter", conditions.Count > 1 ? new XElement("And", conditions) : conditions),
            new XElement("Status", "Disabled"),
            Group(
                "Expiration",
                Positive("Days", current?.Days),
                Text(
                    "Date",
                    current?.Date?.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture)
                ),
                Text("ExpiredObjectDeleteMarker", current?.ExpiredObjectDeleteMarker == true ? "true" : null)
            ),
            Group(
                "NoncurrentVersionExpiration",
                Positive("NoncurrentDays", others?.NoncurrentDays),
                Positive("NewerNoncurrentVersions", others?.NewerNoncurrentVersions)
            ),
            Group(
                "AbortIncompleteMultipartUpload",
                Positive("DaysAfterInitiation", rule.AbortIncompleteMultipartUpload?.DaysAfterInitiation)
            )
        );
    }

    /// <summary>Collects the conditions from each of the forms in which the SDK may present them.</summary>
    private static IEnumerable<XElement?> ConditionsOf(LifecycleRule rule)
    {
        var filter = rule.Filter ?? new();
#pragma warning disable CS0618 // Servers still send a prefix outside the filter.
        return
        [
            Text("Prefix", rule.Prefix),
            .. ConditionsOf(filter.LifecycleFilterPredicate),
            Text("Prefix", filter.Prefix ?? filter.And?.Prefix),
            .. (filter.And?.Tags ?? []).Append(filter.Tag).Select(TagOf),
            Number("ObjectSizeGreaterThan", filter.ObjectSizeGreaterThan ?? filter.And?.ObjectSizeGreaterThan),
            Positive("ObjectSizeLessThan", filter.ObjectSizeLessThan ?? filter.And?.ObjectSizeLessThan),
        ];
#pragma warning restore CS0618
    }

    private static IEnumerable<XElement?> ConditionsOf(LifecycleFilterPredicate? predicate) =>
        predicate switch
        {
            LifecycleAndOperator all => (all.Operands ?? []).SelectMany(ConditionsOf),
            LifecyclePrefixPredicate one => [Text("Prefix", one.Prefix)],
            LifecycleTagPredicate one => [TagOf(one.Tag)],
            LifecycleObjectSizeGreaterThanPredicate one => [Number("ObjectSizeGreaterThan", one.ObjectSizeGreaterThan)],
            LifecycleObjectSizeLessThanPredicate one => [Positive("ObjectSizeLessThan", one.ObjectSizeLessThan)],
            _ => [],
        };

    private static XElement? TagOf(Tag? tag) =>
        string.IsNullOrEmpty(tag?.Key)
            ? null
            : new("Tag", new XElement("Key", tag.Key), new XElement("Value", tag.Value));

    private static XElement? Text(string name, string? text) => string.IsNullOrEmpty(text) ? null : new(name, text);

    private static XElement? Number(string name, long? number) => number is null ? null : new(name, number);

    private static XElement? Positive(string name, long? number) => number > 0 ? Number(name, number) : null;

    private static XElement? Group(string name, params XElement?[] parts) =>
        parts.Any(part => part is not null) ? new(name, parts.OfType<XElement>()) : null;
}
