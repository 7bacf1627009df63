using System.Collections.Immutable;
using System.Globalization;

namespace Eos.Api;

/// <summary>What a grant allows, by the names of S3. New values may only be appended.</summary>
internal enum S3Right
{
    READ,
    WRITE,
    READ_ACP,
    WRITE_ACP,
    FULL_CONTROL,
}

/// <summary>Says which grant of S3 would allow a request. The gateway finds out whether the caller has it.</summary>
/// <param name="Version">Of the object whose grants count; empty: the latest. Null: those of the bucket count.</param>
internal sealed record GrantQuery(KeyAddress At, S3Right Right, string? Version)
{
    /// <summary>Null: the bucket had no policy when the request came.</summary>
    public PolicyRequest? Policy { get; init; }

    /// <summary>No grant allows the request, whatever <see cref="Right"/> is.</summary>
    public bool IsPolicyOnly { get; init; }
}

/// <summary>
/// The grants of buckets and objects. A grant lends the permissions of the bucket's owner, by S3 alone and for what is
/// granted alone. So it never gives more than the owner has. Pure.
/// </summary>
internal static class GrantRules
{
    public const string Everybody = "AllUsers",
        Users = "AuthenticatedUsers";

    /// <summary>The attribute of a bucket.</summary>
    public const string BucketKey = ObjectAttributes.User + "grants";

    /// <summary>A grantee is a uid, or a group of AWS. What is not a grant is left out.</summary>
    public static ImmutableArray<(string Grantee, S3Right Right)> Parse(string text) =>
        [
            .. from pair in text.Split(',').Select(grant => grant.Split(':'))
            where pair.Length == 2 && (pair[0] is Everybody or Users || IsUid(pair[0])) && RightOf(pair[1]) is not null
            select (pair[0], RightOf(pair[1])!.Value),
        ];

    /// <param name="uid">Null: nobody.</param>
    /// <param name="file">The object whose grants count. Null: those of the bucket do.</param>
    public static bool Allow(uint? uid, S3Right right, DirectoryRecord bucket, FileRecord? file = null) =>
        Parse(
                file is null
                    ? bucket.Attributes.GetValueOrDefault(BucketKey, "")
                    : file.Attributes.GetValueOrDefault(ObjectAttributes.Grants, "")
            )
            .Any(one =>
                (one.Right == right || one.Right == S3Right.FULL_CONTROL)
                && (one.Grantee == Everybody || (uid is not null && (one.Grantee == Users || one.Grantee == $"{uid}")))
            );

    public static bool IsUid(string text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var uid) && text == $"{uid}";

    public static S3Right? RightOf(string? name) =>
        Enum.GetNames<S3Right>().Contains(name) ? Enum.Parse<S3Right>(name!) : null;
}
