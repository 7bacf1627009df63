using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>A bucket lifecycle rule, which selects keys and specifies when they expire.</summary>
internal sealed record ExpiryRule(string Id, string Prefix)
{
    public const string Root = "LifecycleConfiguration";

    private const int MaxNodes = 8192,
        MaxDays = 36_500;

    public ImmutableArray<(string Key, string Value)> Tags { get; init; } = [];

    public long? LargerThan { get; init; }

    public long? SmallerThan { get; init; }

    /// <summary>The number of days after its upload at which the current version expires.</summary>
    public long? Days { get; init; }

    public DateTimeOffset? Date { get; init; }

    /// <summary>Whether a delete marker is removed once no earlier version remains.</summary>
    public bool RemovesLoneMarkers { get; init; }

    /// <summary>The number of days after the next version's upload at which a noncurrent version expires.</summary>
    public long? NoncurrentDays { get; init; }

    /// <summary>The number of newest noncurrent versions to keep.</summary>
    public long NewerVersions { get; init; }

    /// <summary>The number of days after its start at which an unfinished upload is aborted.</summary>
    public long? UploadDays { get; init; }

    /// <summary>Validates a lifecycle configuration before it is stored.</summary>
    /// <exception cref="EosException">EBADMSG (malformed), EINVAL (bad value) or ENOTSUP (transition).</exception>
    public static void Validate(XElement lifecycle)
    {
        var all = lifecycle.Elements("Rule").Select(Parse).ToList();
        if (all.Count == 0)
            throw new EosException(Errno.BadMessage, "a lifecycle configuration must have at least one rule");
        if (all.Exists(rule => rule.Id.Length > 255) || all.DistinctBy(rule => rule.Id).Count() < all.Count)
            throw new EosException(Errno.Invalid, "rule ids must be unique and at most 255 characters long");
    }

    /// <summary>Parses the enabled rules of a stored lifecycle configuration, skipping invalid ones.</summary>
    /// <returns>The rules, and the error of the first invalid rule or null.</returns>
    /// <exception cref="EosException">EBADMSG if the text is not a lifecycle configuration.</exception>
    public static (ImmutableArray<ExpiryRule> Rules, Refusal? Error) ParseStored(string text)
    {
        var rules = ImmutableArray.CreateBuilder<ExpiryRule>();
        Refusal? error = null;
        foreach (var rule in LimitedXml.ParseBare(Encoding.UTF8.GetBytes(text), MaxNodes, Root).Elements("Rule"))
        {
            try
            {
                var parsed = Parse(rule);
                if ((string?)rule.Element("Status") == "Enabled")
                    rules.Add(parsed);
            }
            catch (EosException invalid)
            {
                var id = (string?)rule.Element("ID");
                error ??= new Refusal(invalid.Why, $"the lifecycle rule '{id}' is ignored: {invalid.Message}");
            }
        }

        return (rules.ToImmutable(), error);
    }

    /// <summary>Adds days to a time and rounds up to the next midnight UTC.</summary>
    public static DateTimeOffset After(Instant start, long days) =>
        new(start.ToDateTimeOffset().UtcDateTime.Date.AddDays(days + 1), TimeSpan.Zero);

    public bool Matches(string key, FileRecord file) =>
        key.StartsWith(Prefix, StringComparison.Ordinal)
        && !((long)file.Content.Size <= LargerThan || (long)file.Content.Size >= SmallerThan)
        && !Tags.Except(ObjectAttributes.ParseTags(file.Attributes.GetValueOrDefault(ObjectAttributes.Tags, ""))).Any();

    /// <summary>Returns when the current version of a key expires, or null if this rule does not apply.</summary>
    public DateTimeOffset? EndOf(string key, FileRecord file) =>
        !Matches(key, file) ? null : Date ?? (Days is { } days ? After(file.StoredAt(), days) : null);

    private static ExpiryRule Parse(XElement rule)
    {
        if ((string?)S3Schema.Check(rule).Element("Status") is not ("Enabled" or "Disabled"))
            throw new EosException(Errno.BadMessage, "the Status of a rule must be Enabled or Disabled");
        if (rule.Elements().Any(part => part.Name.LocalName.EndsWith("Transition", StringComparison.Ordinal)))
            throw new EosException(
                Errno.NotSupported,
                "transitions are not supported because there is only one storage class"
            );
        var filter = rule.Element("Filter")?.Element("And") ?? rule.Element("Filter") ?? rule;
        var (current, others) = (rule.Element("Expiration"), rule.Element("NoncurrentVersionExpiration"));
        var uploads = rule.Element("AbortIncompleteMultipartUpload");
        if ((current ?? others ?? uploads) is null || current?.Elements().Count() is 0 or > 1)
            throw new EosException(
                Errno.BadMessage,
                "a rule must specify what expires, and its Expiration must have exactly one element"
            );
        if (filter != rule && (rule.Element("Prefix") is not null || rule.Element("Filter")!.Elements().Count() > 1))
            throw new EosException(
                Errno.BadMessage,
                "a rule may have only one filter; combine several conditions with And"
            );
        if (
            filter is { Name.LocalName: "And", HasElements: false }
            || filter.Elements("Tag").Any(tag => tag.Element("Key") is null)
        )
            throw new EosException(Errno.BadMessage, "And must contain a condition, and Tag must contain a Key");
        return new ExpiryRule((string?)rule.Element("ID") ?? "", (string?)filter.Element("Prefix") ?? "")
        {
            Tags =
            [
                .. filter
                    .Elements("Tag")
                    .Select(tag => ((string?)tag.Element("Key") ?? "", (string?)tag.Element("Value") ?? "")),
            ],
            LargerThan = ParseNumber(filter, "ObjectSizeGreaterThan", 0, long.MaxValue),
            SmallerThan = ParseNumber(filter, "ObjectSizeLessThan", 0, long.MaxValue),
            Days = ParseNumber(current, "Days", 1, MaxDays),
            Date = current?.Element("Date") is { } date ? ParseMidnight(date.Value) : null,
            RemovesLoneMarkers = (string?)current?.Element("ExpiredObjectDeleteMarker") == "true",
            NoncurrentDays = ParseNumber(others, "NoncurrentDays", 1, MaxDays),
            NewerVersions = ParseNumber(others, "NewerNoncurrentVersions", 1, 100) ?? 0,
            UploadDays = ParseNumber(uploads, "DaysAfterInitiation", 1, MaxDays),
        };
    }

    private static long? ParseNumber(XElement? parent, string name, long least, long max)
    {
        if (parent?.Element(name) is not { } element)
            return null;
        return
            long.TryParse(element.Value, CultureInfo.InvariantCulture, out var number)
            && number >= least
            && number <= max
            ? number
            : throw new EosException(Errno.Invalid, $"{name} must be a number from {least} to {max}");
    }

    private static DateTimeOffset ParseMidnight(string text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date)
        && date.UtcDateTime.TimeOfDay == TimeSpan.Zero
            ? date
            : throw new EosException(Errno.Invalid, "Date must be at midnight UTC");
}
