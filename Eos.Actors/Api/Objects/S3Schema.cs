using System.Collections.Frozen;
using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Which elements the request documents of S3 may have, and where. An element that is ignored changes their meaning: a
/// misspelt filter selects every key, and a misspelt version id the current version.
/// </summary>
internal static class S3Schema
{
    private const string Repeated = "*",
        Anything = "...",
        Conditions = "Prefix ObjectSizeGreaterThan ObjectSizeLessThan";

    /// <summary>
    /// The children of `PARENT/ELEMENT`, or of a root. They occur once, unless a star follows. All others have text.
    /// </summary>
    private static readonly FrozenDictionary<string, string[]> Children = new Dictionary<string, string>
    {
        ["/LifecycleConfiguration"] = "Rule*",
        ["LifecycleConfiguration/Rule"] =
            "ID Status Prefix Filter Expiration NoncurrentVersionExpiration AbortIncompleteMultipartUpload "
            + "Transition* NoncurrentVersionTransition*",
        ["Rule/Filter"] = $"{Conditions} Tag And",
        ["Filter/And"] = $"{Conditions} Tag*",
        ["Filter/Tag"] = "Key Value",
        ["And/Tag"] = "Key Value",
        ["Rule/Expiration"] = "Days Date ExpiredObjectDeleteMarker",
        ["Rule/NoncurrentVersionExpiration"] = "NoncurrentDays NewerNoncurrentVersions",
        ["Rule/AbortIncompleteMultipartUpload"] = "DaysAfterInitiation",
        ["Rule/Transition"] = Anything,
        ["Rule/NoncurrentVersionTransition"] = Anything,

        ["/NotificationConfiguration"] = "QueueConfiguration* TopicConfiguration*",
        ["NotificationConfiguration/QueueConfiguration"] = "Id Queue Event* Filter",
        ["NotificationConfiguration/TopicConfiguration"] = "Id Topic Event* Filter",
        ["QueueConfiguration/Filter"] = "S3Key",
        ["TopicConfiguration/Filter"] = "S3Key",
        ["Filter/S3Key"] = "FilterRule*",
        ["S3Key/FilterRule"] = "Name Value",

        ["/Delete"] = "Object* Quiet",
        ["Delete/Object"] = "Key VersionId ETag LastModifiedTime Size",

        ["/VersioningConfiguration"] = "Status MfaDelete",

        ["/ObjectLockConfiguration"] = "ObjectLockEnabled Rule",
        ["ObjectLockConfiguration/Rule"] = "DefaultRetention",
        ["Rule/DefaultRetention"] = "Mode Days Years",
        ["/Retention"] = "Mode RetainUntilDate",
        ["/LegalHold"] = "Status",

        ["/AccessControlPolicy"] = "Owner AccessControlList",
        ["AccessControlPolicy/Owner"] = "ID DisplayName",
        ["AccessControlPolicy/AccessControlList"] = "Grant*",
        ["AccessControlList/Grant"] = "Grantee Permission",
        ["Grant/Grantee"] = "ID URI EmailAddress DisplayName Type",

        ["/CORSConfiguration"] = "CORSRule*",
        ["CORSConfiguration/CORSRule"] = "ID AllowedHeader* AllowedMethod* AllowedOrigin* ExposeHeader* MaxAgeSeconds",

        ["/Tagging"] = "TagSet",
        ["Tagging/TagSet"] = "Tag*",
        ["TagSet/Tag"] = "Key Value",

        ["/CompleteMultipartUpload"] = "Part*",
        ["CompleteMultipartUpload/Part"] = Anything,

        ["/CreateBucketConfiguration"] = Anything,
    }.ToFrozenDictionary(one => one.Key, one => one.Value.Split(' '));

    /// <summary>Checks a document, or an element of one, whose names have no namespaces.</summary>
    /// <exception cref="EosException">EBADMSG: something is unknown, repeated or misplaced.</exception>
    public static XElement Check(XElement element)
    {
        var allowed = Children.GetValueOrDefault($"{element.Parent?.Name}/{element.Name}", []);
        if (allowed is [Anything])
            return element;
        if (allowed.Length > 0 && element.Nodes().OfType<XText>().Any(text => !string.IsNullOrWhiteSpace(text.Value)))
            throw new EosException(Errno.BadMessage, $"{element.Name} contains text instead of elements");

        var seen = new HashSet<string>();
        foreach (var child in element.Elements())
        {
            var name = child.Name.LocalName;
            if (!allowed.Contains(name) && !allowed.Contains(name + Repeated))
                throw new EosException(Errno.BadMessage, $"{name} is not an element of {element.Name}");
            if (!seen.Add(name) && allowed.Contains(name))
                throw new EosException(Errno.BadMessage, $"{element.Name} has more than one {name}");
            Check(child);
        }

        return element;
    }
}
