using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>An S3 action, and the grant that allows it.</summary>
internal sealed record S3Action(string Name, S3Right Right)
{
    public static readonly S3Action Get = new("GetObject", S3Right.READ),
        Put = new("PutObject", S3Right.WRITE),
        Delete = new("DeleteObject", S3Right.WRITE),
        List = new("ListBucket", S3Right.READ),
        GetSome = Get with { IsForSomeKeys = true };

    /// <summary>Whether it is enough that the action is allowed for some of the keys in a directory.</summary>
    public bool IsForSomeKeys { get; init; }
}

/// <summary>
/// An entry as a key of one bucket. Lists of access, the console's marks, moves, copies and restores all learn from
/// this type whom the bucket's policy and grants admit.
/// </summary>
/// <param name="Key">The key of a file, or the prefix of a directory.</param>
/// <param name="Way">The directories that the bucket's owner must enter to reach the entry.</param>
internal sealed record BucketSite(DirectoryRecord Bucket, string Key, IReadOnlyList<DirectoryRecord> Way)
{
    /// <summary>The attributes of a bucket that decide whom it admits.</summary>
    public static readonly string[] RuleKeys = [BucketPolicy.Key, GrantRules.BucketKey, PublicAccess.Key];

    /// <summary>A name that stands for every file of a directory, because no policy singles it out.</summary>
    private const string AnyName = "\uFFFD";

    private ImmutableArray<PolicyStatement> Statements => BucketPolicy.Of(Bucket)?.Statements ?? [];

    public static bool HasRules(DirectoryRecord directory) =>
        directory.Attributes.ContainsKey(BucketPolicy.Key) || directory.Attributes.ContainsKey(GrantRules.BucketKey);

    /// <summary>Checks whether a bucket has rules, and may admit others by them than it did earlier.</summary>
    public static bool HasOtherRules(DirectoryRecord bucket, DirectoryRecord earlier) =>
        HasRules(bucket)
        && RuleKeys.Any(key => bucket.Attributes.GetValueOrDefault(key) != earlier.Attributes.GetValueOrDefault(key));

    /// <summary>
    /// Returns the buckets with rules on a path, of which one can be inside another. If there is none, the last
    /// directory stands for one, so that the grants of an object count.
    /// </summary>
    /// <param name="directories">The directories from the root down. A directory is the last one on its path.</param>
    public static ImmutableArray<BucketSite> Find(
        IReadOnlyList<DirectoryRecord> directories,
        IEnumerable<string> names,
        bool isFile
    ) =>
        directories.Count < 2
            ? []
            :
            [
                .. from depth in Enumerable
                    .Range(0, directories.Count)
                    .Where(depth => HasRules(directories[depth]))
                    .DefaultIfEmpty(directories.Count - 1)
                let prefix = string.Concat(names.Skip(depth).Select(name => $"{name}/"))
                select new BucketSite(directories[depth], isFile ? prefix.TrimEnd('/') : prefix, directories),
            ];

    /// <summary>Checks for a condition that one trial cannot settle, such as an address or a header.</summary>
    public static bool VariesByRequest(PolicyStatement statement) =>
        statement.Conditions.Any(condition =>
            condition.Key is not ("aws:userid" or "aws:username" or "aws:securetransport" or "s3:prefix")
            && !condition.Key.StartsWith(PolicyCondition.ExistingTag, StringComparison.Ordinal)
        );

    /// <summary>Returns the users and groups that the policy and the grants in an entry's attributes name.</summary>
    public static IEnumerable<(AclSubject Kind, uint Id, string Name)> SubjectsOf(
        ImmutableSortedDictionary<string, string> attributes,
        UserBook users
    )
    {
        var policy = attributes.TryGetValue(BucketPolicy.Key, out var text) ? BucketPolicy.ParseStored(text) : null;
        var isGroup = (policy?.Statements ?? [])
            .SelectMany(statement => statement.Principals.Values)
            .ToLookup(name => name.StartsWith("group/", StringComparison.Ordinal), name => name.Split('/', 2)[^1]);
        var names = new[] { GrantRules.BucketKey, ObjectAttributes.Grants }
            .SelectMany(key => GrantRules.Parse(attributes.GetValueOrDefault(key, "")))
            .Select(grant => grant.Grantee)
            .Concat(isGroup[false]);
        return
        [
            .. names.Select(users.Uid).OfType<uint>().Select(uid => (AclSubject.User, uid, "")),
            .. isGroup[true]
                .Select(name =>
                    users.Gid(name) is { } gid ? (AclSubject.Group, gid, "") : (AclSubject.EGroup, 0u, name)
                ),
        ];
    }

    /// <summary>Returns the users whom a policy with variables or conditions may single out for this key.</summary>
    public IEnumerable<uint> FindImpliedUsers(UserBook users) =>
        Bucket
            .Attributes.GetValueOrDefault(BucketPolicy.Key, "")
            .Contains("aws:user", StringComparison.OrdinalIgnoreCase)
            ? Statements
                .SelectMany(statement => statement.Conditions.SelectMany(condition => condition.Values))
                .Concat(Key.Split('/', StringSplitOptions.RemoveEmptyEntries))
                .Select(users.Uid)
                .OfType<uint>()
            : [];

    /// <summary>Applies the policy and the grants to an S3 request.</summary>
    /// <param name="file">The entry if it is a file. To get a directory means to get the files in it.</param>
    /// <returns>Also the identity whose permissions the user borrows, or null if the user's own apply.</returns>
    public (Verdict Verdict, VirtualIdentity? Grantee) Decide(
        VirtualIdentity user,
        S3Action action,
        FileRecord? file,
        OperationFacts facts
    )
    {
        var needsPublicBucket = user.Uid == VirtualIdentity.NobodyId && facts.Vid.RefusesAnonymous;
        if (needsPublicBucket && !(facts.Vid.AllowsPublicBuckets && PublicBuckets.AdmitsAnonymous(Bucket)))
            return default;

        var isGet = action.Name == S3Action.Get.Name;
        var found = isGet && file is not null ? new KeyProtocol.KeyFound(default, "", file) : null;
        var query = new GrantQuery(new("", Bucket.Id, Key), action.Right, found is null ? null : "")
        {
            Policy = RequestOf(action, file, user.Host, facts.Now),
            IsPolicyOnly = isGet && file is null,
        };
        var (verdict, grant) = Authorization.FindGrant(user.ToPolicyCaller(), query, Bucket, found);
        return grant is null || Bucket.IsOwnedBy(user.Uid, user.Gids)
            ? (verdict, null)
            : (verdict, GrantOperation.GranteeOf(user, Bucket, verdict.Rule, grant, facts));
    }

    /// <summary>Checks whether a Deny keeps a user out on all protocols, wherever the request comes from.</summary>
    public bool Denies(VirtualIdentity user, S3Action action, FileRecord? file, Instant now)
    {
        var denials = Statements.Where(statement => !statement.Allows).ToList();
        if (denials.Count == 0 || denials.Exists(VariesByRequest))
            return false;

        var request = RequestOf(action with { IsForSomeKeys = false }, file, user.Host, now) with { IsForeign = true };
        var query = new GrantQuery(new("", Bucket.Id, Key), action.Right, null) { Policy = request };
        return !Authorization.FindGrant(user.ToPolicyCaller(), query, Bucket, null).Verdict.IsAllowed;
    }

    /// <summary>Returns the policy if it may open the entry to readers whom no trial finds, or else null.</summary>
    public string? FindUncertainPolicy(FileRecord? file, Instant now)
    {
        var request = RequestOf(S3Action.GetSome, file, "", now);
        var hasVaryingDenial = Statements.Any(statement => !statement.Allows && VariesByRequest(statement));
        return Statements.Any(statement =>
            statement.Allows
            && statement.Names(S3Action.Get.Name)
            && statement.Covers(request)
            && (hasVaryingDenial || VariesByRequest(statement))
        )
            ? Bucket.Attributes[BucketPolicy.Key]
            : null;
    }

    private PolicyRequest RequestOf(S3Action action, FileRecord? file, string host, Instant now)
    {
        var values = PolicyCondition.ContextOf(host, now).Add("aws:securetransport", "true");
        if (action == S3Action.List)
            return new([action.Name], null, values.Add("s3:prefix", Key));
        if (file is not null || action.Name != S3Action.Get.Name)
            return new([action.Name], Key, values);
        return new([action.Name], action.IsForSomeKeys ? Key : Key + AnyName, values) { IsTree = action.IsForSomeKeys };
    }
}
