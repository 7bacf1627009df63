using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The permission that a grant gives, named as in S3. New values may only be appended.</summary>
internal enum S3Right
{
    READ,
    WRITE,
    READ_ACP,
    WRITE_ACP,
    FULL_CONTROL,
}

/// <summary>Names the S3 grant that would allow a request. The gateway checks whether the caller has it.</summary>
/// <param name="Version">The version whose grants apply (empty for the latest), or null for the bucket's.</param>
[Wire("grant-query")]
internal sealed partial record GrantQuery(
    [Field(1)] KeyAddress At,
    [Field(2)] S3Right Right,
    [Field(3, 4, As = nameof(KernelShapes.OptionalText))] string? Version
)
{
    /// <summary>The request to check against the bucket policy, or null if the bucket had none on arrival.</summary>
    [Field(5)]
    public PolicyRequest? Policy { get; init; }

    /// <summary>Whether only the policy can allow the request, regardless of <see cref="Right"/>.</summary>
    [Field(6)]
    public bool IsPolicyOnly { get; init; }
}

/// <summary>
/// Evaluates bucket and object grants, without side effects. A grant lends the bucket owner's permissions, through S3
/// only and for the granted actions only, so it never gives more than the owner has.
/// </summary>
internal static class GrantRules
{
    public const string Everybody = "AllUsers",
        Users = "AuthenticatedUsers";

    /// <summary>The attribute that stores the grants of a bucket.</summary>
    public const string BucketKey = ObjectAttributes.User + "grants";

    /// <summary>Parses stored grants and skips invalid ones. A grantee is a uid or an AWS group.</summary>
    public static ImmutableArray<(string Grantee, S3Right Right)> Parse(string text) =>
        [
            .. from pair in text.Split(',').Select(grant => grant.Split(':'))
            where pair.Length == 2 && (pair[0] is Everybody or Users || IsUid(pair[0])) && RightOf(pair[1]) is not null
            select (pair[0], RightOf(pair[1])!.Value),
        ];

    /// <param name="uid">The caller's user id, or null for an anonymous caller.</param>
    /// <param name="file">The object whose grants apply, or null for the bucket's grants.</param>
    public static bool Allow(uint? uid, S3Right right, DirectoryRecord bucket, FileRecord? file = null) =>
        Parse(
                file is null
                    ? bucket.Attributes.GetValueOrDefault(BucketKey, "")
                    : file.Attributes.GetValueOrDefault(ObjectAttributes.Grants, "")
            )
            .Where(one => IsUid(one.Grantee) || !bucket.Has(PublicAccessBlock.IgnorePublicAcls))
            // An ACL names the object's writer by default, which must not outlast the writer's place in the team.
            .Where(one => file is null || !bucket.IsOfTeam() || one.Grantee != $"{file.Owner.Uid}")
            .Any(one =>
                (one.Right == right || one.Right == S3Right.FULL_CONTROL)
                && (one.Grantee == Everybody || (uid is not null && (one.Grantee == Users || one.Grantee == $"{uid}")))
            );

    /// <summary>
    /// Checks whether somebody other than the owner of an object's directory has set its ACL, or could have. Such an
    /// ACL applies only to the present contents, so that an uploader never reads what others write later.
    /// </summary>
    public static bool EndWithContents(DirectoryRecord directory, FileRecord file)
    {
        if (!file.Attributes.TryGetValue(ObjectAttributes.Grants, out var text))
            return false;

        string[] owners = ["0", $"{directory.Owner.Uid}"];
        return !owners.Contains($"{file.Owner.Uid}")
            || (ObjectOrigin.Of(file) is { } origin && !owners.Contains($"{origin.Uid}"))
            || Parse(text)
                .Any(one => one.Right is S3Right.FULL_CONTROL or S3Right.WRITE_ACP && !owners.Contains(one.Grantee));
    }

    /// <summary>Checks whether stored grants give a right to everybody or to all users.</summary>
    public static bool ArePublic(string text) => Parse(text).Any(one => !IsUid(one.Grantee));

    public static bool IsUid(string text) => Digits.TryParse(text, out uint uid) && text == $"{uid}";

    public static S3Right? RightOf(string? name) =>
        Enum.GetNames<S3Right>().Contains(name) ? Enum.Parse<S3Right>(name!) : null;
}
