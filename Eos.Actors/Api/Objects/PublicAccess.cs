using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The flags of a bucket's public access block. Their names are those of S3, and are stored.</summary>
[Flags]
internal enum PublicAccessBlock
{
    None = 0,

    /// <summary>Requests that set a public ACL are rejected.</summary>
    BlockPublicAcls = 1,

    /// <summary>Stored grants to everybody or to all users have no effect.</summary>
    IgnorePublicAcls = 2,

    /// <summary>Requests that set a public policy are rejected.</summary>
    BlockPublicPolicy = 4,

    /// <summary>A stored policy that is public allows nothing. Its Deny statements still apply.</summary>
    RestrictPublicBuckets = 8,
}

/// <summary>Converts a <see cref="PublicAccessBlock"/> from and to its attribute and its XML document.</summary>
internal static class PublicAccess
{
    public const string Key = ObjectAttributes.User + "public-access-block",
        Root = "PublicAccessBlockConfiguration";

    private static readonly PublicAccessBlock[] Flags = Enum.GetValues<PublicAccessBlock>()[1..];

    public static bool Has(this DirectoryRecord bucket, PublicAccessBlock flag) =>
        Parse(bucket.Attributes.GetValueOrDefault(Key)).HasFlag(flag);

    /// <summary>Parses the attribute, which is null if it is not set. An invalid value blocks everything.</summary>
    public static PublicAccessBlock Parse(string? text)
    {
        if (text is null)
            return PublicAccessBlock.None;
        return Enum.TryParse<PublicAccessBlock>(text, out var block) ? block : Combine(Flags);
    }

    /// <summary>Reads a request's document, in which a missing flag is off.</summary>
    /// <exception cref="EosException">EBADMSG if a value is not a boolean.</exception>
    public static PublicAccessBlock FromXml(XElement body)
    {
        return Combine(Flags.Where(IsOn));

        bool IsOn(PublicAccessBlock flag) =>
            bool.TryParse((string?)body.Element($"{flag}") ?? "false", out var isOn)
                ? isOn
                : throw new EosException(Errno.BadMessage, $"{flag} must be true or false");
    }

    public static IEnumerable<XElement> ToXml(PublicAccessBlock block) =>
        Flags.Select(flag => new XElement($"{flag}", block.HasFlag(flag)));

    private static PublicAccessBlock Combine(IEnumerable<PublicAccessBlock> flags) =>
        flags.Aggregate(PublicAccessBlock.None, (all, flag) => all | flag);
}
