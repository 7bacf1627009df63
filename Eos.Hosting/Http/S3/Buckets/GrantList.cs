using System.Collections.Immutable;
using System.Globalization;
using System.Xml.Linq;
using Eos.Api;
using static Eos.Api.GrantRules;

namespace Eos.Host.Http;

/// <summary>The S3 access control list of a bucket or an object.</summary>
/// <param name="Grants">The grants; each grantee is a uid or an AWS group.</param>
internal sealed record GrantList(ImmutableArray<(string Grantee, S3Right Right)> Grants)
{
    private const int MaxGrants = 100;

    private const string Groups = "http://acs.amazonaws.com/groups/global/";

    /// <summary>The list in the form stored in the attribute.</summary>
    public string Text =>
        Grants.IsEmpty ? "none" : string.Join(',', Grants.Select(one => $"{one.Grantee}:{one.Right}"));

    /// <param name="text">The stored list, or null for full control by the owner only.</param>
    public static GrantList Parse(string? text, uint owner) =>
        text is null ? Private(owner) : new(GrantRules.Parse(text));

    /// <summary>Returns the ACL specified in the headers, or null if there is none.</summary>
    public static GrantList? FromHeaders(IReadOnlyDictionary<string, string> headers, uint owner, uint bucketOwner)
    {
        var named = (
            from right in Enum.GetValues<S3Right>()
            let header = headers.GetValueOrDefault(
                $"x-amz-grant-{right.ToString().ToLowerInvariant().Replace('_', '-')}"
            )
            from grantee in header?.Split(',', StringSplitOptions.TrimEntries) ?? []
            select (
                grantee.Split('=', 2) is [var kind, var value] ? GranteeOf(kind, value.Trim('"')) : GranteeOf("", ""),
                right
            )
        ).ToList();
        var canned = headers.GetValueOrDefault("x-amz-acl") is { Length: > 0 } given ? given : null;
        if (named.Count > 0)
            return canned is null
                ? Create(named)
                : throw S3Error.Request("x-amz-acl and x-amz-grant cannot be combined");
        (string, S3Right)[]? more = canned switch
        {
            null => null,
            "private" => [],
            "public-read" => [(Everybody, S3Right.READ)],
            "public-read-write" => [(Everybody, S3Right.READ), (Everybody, S3Right.WRITE)],
            "authenticated-read" => [(Users, S3Right.READ)],
            "bucket-owner-read" => [($"{bucketOwner}", S3Right.READ)],
            "bucket-owner-full-control" => [($"{bucketOwner}", S3Right.FULL_CONTROL)],
            _ => throw S3Error.NotImplemented($"the ACL {canned}"),
        };
        return more is null ? null : Create([.. more, .. Private(owner).Grants]);
    }

    /// <summary>Reads the ACL from the headers or the body of a <c>PUT ?acl</c> request.</summary>
    public static async Task<GrantList> ReadAsync(S3Call call, uint owner)
    {
        var body = await S3Xml.ReadOptionalAsync(call, "AccessControlPolicy");
        if (FromHeaders(call.Request.Headers, owner, call.Bucket.Owner.Uid) is { } said)
            return body is null
                ? said
                : throw S3Error.Request("grants must be in either the headers or the body, not both");
        if (body is null)
            throw new S3Error(400, "MissingSecurityHeader", "the request has no grants");
        return Create(
            from grant in body.Elements("AccessControlList").Elements("Grant")
            let who = grant.Element("Grantee")?.Elements().FirstOrDefault(part => part.Name != "DisplayName")
            select (
                GranteeOf(who?.Name.LocalName ?? "", who?.Value ?? ""),
                RightOf(grant.Text("Permission")) ?? throw new S3Error(400, "MalformedACLError", "no such permission")
            )
        );
    }

    public static GrantList Private(uint owner) => new([($"{owner}", S3Right.FULL_CONTROL)]);

    public GrantList Without(uint uid) => new(Grants.RemoveAll(one => one.Grantee == $"{uid}"));

    /// <summary>Returns the attribute value to store, or an empty string for the owner's default ACL.</summary>
    public string TextFor(uint owner) => Text == Private(owner).Text ? "" : Text;

    /// <summary>Returns <see cref="TextFor"/> for an object, unless the public access block rejects it.</summary>
    public string TextForObject(Bucket bucket, uint owner)
    {
        var text = TextFor(owner);
        if (Namespace.Authorization.CheckPublicAccess(bucket.Record, ObjectAttributes.Grants, text) is { } blocked)
            throw bucket.IsCached ? new StaleBucketException() : S3Error.Denied(blocked.Text);
        return text;
    }

    /// <summary>Responds with the grants that are in effect, which excludes ignored public ones.</summary>
    public Task AnswerAsync(S3Call call, uint owner) =>
        call.AnswerAsync(
            "AccessControlPolicy",
            call.UserXml("Owner", owner),
            new XElement(
                "AccessControlList",
                Grants
                    .Where(one => IsUid(one.Grantee) || !call.Bucket.Record.Has(PublicAccessBlock.IgnorePublicAcls))
                    .Select(one => new XElement(
                        "Grant",
                        GranteeXml(call, one.Grantee),
                        new XElement("Permission", one.Right)
                    ))
            )
        );

    private static XElement GranteeXml(S3Call call, string grantee) =>
        IsUid(grantee)
            ? new(
                "Grantee",
                new XAttribute("type", "CanonicalUser"),
                call.UserXml("User", uint.Parse(grantee, CultureInfo.InvariantCulture)).Elements()
            )
            : new("Grantee", new XAttribute("type", "Group"), new XElement("URI", Groups + grantee));

    private static GrantList Create(IEnumerable<(string, S3Right)> grants) =>
        grants.Distinct().ToImmutableArray() is { Length: <= MaxGrants } all
            ? new(all)
            : throw new S3Error(400, "MalformedACLError", $"an ACL may have at most {MaxGrants} grants");

    private static string GranteeOf(string kind, string value) =>
        kind.ToLowerInvariant() switch
        {
            "id" when IsUid(value) => value,
            "uri" when value is Groups + Everybody or Groups + Users => value[Groups.Length..],
            "emailaddress" => throw new S3Error(
                400,
                "UnresolvableGrantByEmailAddress",
                "users must be specified by uid, not by email address"
            ),
            _ => throw S3Error.Argument($"'{value}' is not a uid or one of the groups {Everybody} and {Users}"),
        };
}
