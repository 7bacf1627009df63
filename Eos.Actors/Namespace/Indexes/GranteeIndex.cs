using System.Text;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>
/// Defines the index from a user or group to the directories whose bucket policy or S3 ACL allows it something. A key
/// is the grantee, a zero byte and the directory's id. A grantee is <c>u:NAME</c>, <c>u:UID</c> or <c>g:NAME</c>.
/// </summary>
internal static class GranteeIndex
{
    public const string Name = "grantees";

    private const int MaxGranteeLength = 200;

    /// <summary>Returns the grantees that stand for a caller.</summary>
    public static IEnumerable<string> GranteesOf(PolicyCaller caller) =>
        caller.Groups.Select(group => $"g:{group}").Union([$"u:{caller.Uid}", $"u:{caller.Name}"]);

    /// <summary>Returns the users and groups that a bucket names. Grants to everybody name none.</summary>
    public static IEnumerable<string> GranteesOf(DirectoryRecord bucket)
    {
        var ofPolicy =
            from statement in BucketPolicy.Of(bucket)?.Statements ?? []
            where statement.Allows
            from principal in statement.Principals.Values.Select(name => name.Split('/', 2))
            where principal is [_, { Length: <= MaxGranteeLength }]
            select $"{(principal[0] == "group" ? 'g' : 'u')}:{principal[1]}";
        var ofAcl = bucket.Attributes.TryGetValue(GrantRules.BucketKey, out var text) ? GrantRules.Parse(text) : [];
        return ofPolicy.Union(ofAcl.Where(one => GrantRules.IsUid(one.Grantee)).Select(one => $"u:{one.Grantee}"));
    }

    public static byte[] PrefixOf(string grantee) => Encoding.UTF8.GetBytes($"{grantee}\0");

    public static IEnumerable<byte[]> KeysOf(DirectoryRecord bucket) =>
        SourcesOf(bucket) is (null, null)
            ? []
            : GranteesOf(bucket).Select(byte[] (grantee) => [.. PrefixOf(grantee), .. NamespaceIndex.Key(bucket.Id)]);

    /// <summary>Returns the attributes that determine a directory's rows.</summary>
    /// <param name="bucket">The directory, or null if it does not exist.</param>
    public static (string? Policy, string? Grants) SourcesOf(DirectoryRecord? bucket) =>
        (
            bucket?.Attributes.GetValueOrDefault(BucketPolicy.Key),
            bucket?.Attributes.GetValueOrDefault(GrantRules.BucketKey)
        );

    public static Kernel.DirectoryId DirectoryOf(ReadOnlySpan<byte> key) =>
        NamespaceIndex.DirectoryOf(key[^sizeof(ulong)..]);
}
