using System.Collections.Immutable;
using System.Text;
using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>A bucket notification rule, which sends selected events of matching keys to a webhook.</summary>
/// <param name="Events">The event names, without the <c>s3:</c> prefix.</param>
internal sealed record NotificationRule(
    string Id,
    string Webhook,
    ImmutableArray<string> Events,
    string Prefix,
    string Suffix
)
{
    public const string Root = "NotificationConfiguration";

    public const string Put = "ObjectCreated:Put",
        Post = "ObjectCreated:Post",
        Copy = "ObjectCreated:Copy",
        AllCreated = "ObjectCreated:*",
        Completed = "ObjectCreated:CompleteMultipartUpload",
        Deleted = "ObjectRemoved:Delete",
        Marked = "ObjectRemoved:DeleteMarkerCreated";

    private const int MaxRules = 100,
        MaxNodes = 10_000;

    public static readonly ImmutableArray<string> SupportedEvents =
    [
        Put,
        Post,
        Copy,
        Completed,
        Deleted,
        Marked,
        AllCreated,
        "ObjectRemoved:*",
    ];

    public static string ArnOf(string webhook) => $"arn:eos:sqs::{webhook}:webhook";

    /// <exception cref="EosException">EINVAL or EBADMSG if the configuration is invalid or unsupported.</exception>
    public static List<NotificationRule> Parse(string text)
    {
        var rules = S3Schema
            .Check(LimitedXml.ParseBare(Encoding.UTF8.GetBytes(text), MaxNodes, Root))
            .Elements()
            .Select(Parse)
            .ToList();
        return rules.Count <= MaxRules
            ? rules
            : throw new EosException(Errno.Invalid, $"a bucket may have at most {MaxRules} notifications");
    }

    /// <summary>Returns the rules of a bucket. A bucket that no longer exists has none.</summary>
    public static List<NotificationRule> AllOf(DirectoryRecord? bucket) =>
        bucket?.Attributes.GetValueOrDefault(ObjectAttributes.Notifications) is { } text ? Parse(text) : [];

    /// <summary>Removes read events, which are never sent but which <c>mc</c> asks for by default.</summary>
    public static void RemoveReadEvents(XElement configuration) =>
        configuration
            .Descendants()
            .Where(one => one is { Name.LocalName: "Event", Value: "s3:ObjectAccessed:*" })
            .Remove();

    public bool Matches(string name, string key) =>
        Events.Any(wanted =>
            wanted == name || (wanted.EndsWith('*') && name.StartsWith(wanted[..^1], StringComparison.Ordinal))
        )
        && key.StartsWith(Prefix, StringComparison.Ordinal)
        && key.EndsWith(Suffix, StringComparison.Ordinal);

    private static NotificationRule Parse(XElement rule)
    {
        var arn = (string?)(rule.Element("Queue") ?? rule.Element("Topic")) ?? "";
        if (arn.Split(':') is not ["arn", _, "sqs" or "sns", _, { Length: > 0 } webhook, "webhook"])
            throw new EosException(Errno.Invalid, $"'{arn}' is not a valid destination; use {ArnOf("NAME")}");
        var events = rule.Elements("Event").Select(one => one.Value).ToList();
        if (events.Count == 0 || events.Except(SupportedEvents.Select(name => $"s3:{name}")).Any())
            throw new EosException(
                Errno.Invalid,
                $"the events must be one or more of s3:{string.Join(", s3:", SupportedEvents)}"
            );
        var filters = rule.Descendants("FilterRule")
            .ToLookup(
                one => ((string?)one.Element("Name"))?.ToUpperInvariant(),
                one => (string?)one.Element("Value") ?? ""
            );
        if (filters.Any(alike => alike.Key is not ("PREFIX" or "SUFFIX") || alike.Count() > 1))
            throw new EosException(Errno.Invalid, "a filter may contain only one prefix rule and one suffix rule");
        return new(
            (string?)rule.Element("Id") ?? "",
            webhook,
            [.. events.Select(name => name["s3:".Length..])],
            filters["PREFIX"].FirstOrDefault(""),
            filters["SUFFIX"].FirstOrDefault("")
        );
    }
}
