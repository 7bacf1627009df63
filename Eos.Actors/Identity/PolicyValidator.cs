using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// Finds the statements of a policy that cannot do what they say. They keep a new policy from being stored, whereas a
/// stored policy stays in force. An Allow may name unsuitable resources or accounts, because it then grants nothing.
/// </summary>
internal static partial class PolicyValidator
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The patterns of the headers that a condition can test, without <c>s3:x-amz-</c>.</summary>
    private static readonly string[] Headers = (
        "acl bypass-governance-retention checksum-* content-sha256 copy-source copy-source-* grant-full-control "
        + "grant-read grant-read-acp grant-write grant-write-acp metadata-directive object-lock-legal-hold "
        + "object-lock-mode object-lock-retain-until-date object-ownership server-side-encryption "
        + "server-side-encryption-* storage-class tagging tagging-directive website-redirect-location"
    ).Split(' ');

    [GeneratedRegex(
        "^(Null|(ForAnyValue:|ForAllValues:)?(String(Not)?(Equals|EqualsIgnoreCase|Like)|Bool|(Not)?IpAddress"
            + "|(Numeric|Date)((Not)?Equals|(Less|Greater)Than(Equals)?))(IfExists)?)$"
    )]
    private static partial Regex Operator { get; }

    [GeneratedRegex(@"\$\{(?!aws:(username|userid)\})[^}]*\}", RegexOptions.IgnoreCase)]
    private static partial Regex UnknownVariable { get; }

    /// <summary>The forms of a date that AWS accepts: Unix time, and the W3C profile of ISO 8601.</summary>
    [GeneratedRegex(@"\A(\d+|\d{4}-\d\d(-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)?)?)?)\z")]
    private static partial Regex Date { get; }

    /// <summary>Checks whether a statement has a date in another form, such as 02.01.2027.</summary>
    public static bool HasAmbiguousDate(PolicyStatement statement) =>
        statement.Conditions.Any(test => FindAmbiguousDate(test) is not null);

    /// <summary>Returns the first error of each statement that has one.</summary>
    public static IEnumerable<(PolicyStatement Statement, string Text)> FindErrors(
        BucketPolicy policy,
        UserBook users
    ) => FindErrors(policy, statement => FindUnknownNames(statement, users).Concat(FindUselessParts(statement)));

    /// <summary>Returns the first error in the policy of a key or session, or null if there is none.</summary>
    public static string? FindCredentialError(BucketPolicy policy) =>
        FindErrors(policy, FindCredentialErrors).FirstOrDefault().Text;

    /// <summary>Adds the users that a policy names and that only the system's directory service knows.</summary>
    public static async Task<UserBook> AddSystemUsersAsync(BucketPolicy policy, UserBook users)
    {
        foreach (var principal in policy.Statements.SelectMany(one => one.Principals.Values).Distinct())
        {
            if (principal.Split('/', 2) is not ["user" or "account", var name] || users.Uid(name) is not null)
                continue;
            try
            {
                if (await SystemUsers.FindAsync(name, LookupTimeout) is var (uid, gid))
                    users = users.With(new SystemUser(name, uid, [new(gid, "")]));
            }
            catch (TimeoutException)
            {
                break; // The remaining names are reported as unknown.
            }
        }

        return users;
    }

    private static IEnumerable<(PolicyStatement Statement, string Text)> FindErrors(
        BucketPolicy policy,
        Func<PolicyStatement, IEnumerable<string>> find
    ) =>
        from statement in policy.Statements
        let error = find(statement).FirstOrDefault()
        where error is not null
        select (statement, $"{policy.NameOf(statement)}: {error}");

    private static IEnumerable<string> FindCredentialErrors(PolicyStatement statement)
    {
        var plain = statement with
        {
            Resources = statement.Resources with { Values = WithoutEscapes(statement.Resources.Values) },
            Conditions = [.. statement.Conditions.Select(test => test with { Values = WithoutEscapes(test.Values) })],
        };
        var tags =
            from test in statement.Conditions
            where
                test.Key.StartsWith(PolicyCondition.ExistingTag, StringComparison.Ordinal)
                || test.Key.StartsWith(PolicyCondition.RequestTag, StringComparison.Ordinal)
            select $"the condition key '{test.Key}' is not supported in the policy of a key or session";
        var errors = FindUnknownNames(plain, UserBook.Empty).Concat(tags);

        // These can match any kind of resource, or a request that has none.
        var resources = plain.Resources;
        if (resources.IsNegated || (resources.Values.Contains("/*") && plain.Names("ListAllMyBuckets")))
            return errors;
        var inBucket = resources with { Values = [.. resources.Values.SelectMany(KindsOf)] };
        return errors.Concat(FindUselessParts(plain with { Resources = inBucket }));

        static ImmutableArray<string> WithoutEscapes(ImmutableArray<string> values) =>
            [.. values.Select(PolicyPattern.WithoutEscapes)];

        static string[] KindsOf(string resource) =>
            resource[1..].Contains('/') ? ["/*"]
            : resource.Contains('*') ? ["", "/*"]
            : [""];
    }

    private static IEnumerable<string> FindUnknownNames(PolicyStatement statement, UserBook users)
    {
        foreach (var pattern in statement.Actions.Values)
            if (!PolicyActions.All.Any(action => PolicyActions.IsMatch(pattern, action.Name)))
                yield return $"there is no action '{pattern}'; use a name such as s3:DeleteObject, or a pattern";

        foreach (var principal in statement.Principals.Values)
            if (ValidatePrincipal(statement, principal, users) is { } error)
                yield return error;

        foreach (var text in statement.Resources.Values.Concat(statement.Conditions.SelectMany(test => test.Values)))
            if (UnknownVariable.Match(text) is { Success: true } variable)
                yield return $"the variable '{variable}' is not supported; use ${{aws:username}} or ${{aws:userid}}";

        foreach (var test in statement.Conditions)
        {
            if (!Operator.IsMatch(test.Name))
                yield return $"there is no operator '{test.Name}'";
            if (test.IsOfHeader && !Headers.Any(name => PolicyPattern.IsMatch(PolicyCondition.Header + name, test.Key)))
                yield return $"the condition key '{test.Key}' is not supported";
            if (FindAmbiguousDate(test) is { } date)
                yield return $"the date '{date}' must be a Unix time, or have a form such as 2027-01-31T12:00:00Z";
        }
    }

    private static string? FindAmbiguousDate(PolicyCondition test) =>
        test.Operator.StartsWith("Date", StringComparison.Ordinal)
            ? test.Values.FirstOrDefault(value => !Date.IsMatch(value))
            : null;

    private static string? ValidatePrincipal(PolicyStatement statement, string principal, UserBook users)
    {
        if (principal.Split('/', 2) is not [var kind, var name] || (kind == "account" && statement.Allows))
            return null;
        if (kind == "group")
            return users.Gid(name) is { } gid && users.Group(gid) == name ? null : $"no group has the name '{name}'";
        if (users.Uid(name) is not { } uid || (name != $"{uid}" && name != users.User(uid)))
            return $"there is no user '{name}'; use a user's name or uid";
        return statement is { Allows: false, Principals.IsNegated: false } && uid is 0 or VirtualIdentity.NobodyId
            ? $"a Deny cannot apply to '{name}': root is exempt, and only \"*\" matches anonymous callers"
            : null;
    }

    /// <summary>Finds the actions of a Deny that no request can match, and the conditions that none can meet.</summary>
    private static IEnumerable<string> FindUselessParts(PolicyStatement statement)
    {
        if (statement.Allows)
            yield break;

        var targets = TargetsOf(statement.Resources);
        var denied = PolicyActions
            .All.Where(action => (action.Target & targets) != PolicyTargets.None && statement.Names(action.Name))
            .ToList();
        const string forms = "objects are named as BUCKET/*, and the bucket itself as BUCKET";
        foreach (var pattern in statement.Actions.IsNegated ? [] : statement.Actions.Values)
            if (!denied.Exists(action => PolicyActions.IsMatch(pattern, action.Name)))
                yield return $"the action '{pattern}' does not apply to any of its resources; {forms}";
        if (denied.Count == 0)
            yield return $"no action applies to any of its resources; {forms}";

        foreach (var test in statement.Conditions.Where(test => !test.IsMetWithoutKey))
            if (!denied.Exists(action => HasKey(action.Name, action.Target, test.Key)))
                yield return $"the condition key '{test.Key}' does not apply to any of its actions";
    }

    private static PolicyTargets TargetsOf(PolicyList resources)
    {
        var hasBucket = resources.Matches(pattern => pattern.Length == 0);
        var hasObjects = resources.IsNegated
            ? !resources.Values.Contains("/*")
            : resources.Values.Any(pattern => pattern.Length > 1);
        return (hasBucket ? PolicyTargets.Bucket : default) | (hasObjects ? PolicyTargets.Objects : default);
    }

    /// <summary>Checks whether the requests for an action can have a condition key.</summary>
    private static bool HasKey(string action, PolicyTargets target, string key)
    {
        if (key is "s3:prefix" or "s3:delimiter" or "s3:max-keys")
            return action.StartsWith("ListBucket", StringComparison.Ordinal)
                || (
                    key == "s3:prefix"
                    && target == PolicyTargets.Bucket
                    && action.StartsWith("Get", StringComparison.Ordinal)
                );
        if (key.StartsWith(PolicyCondition.RequestTag, StringComparison.Ordinal))
            return action is "PutObject" or "PutObjectTagging" or "PutObjectVersionTagging";
        if (key.StartsWith(PolicyCondition.ExistingTag, StringComparison.Ordinal))
            return target == PolicyTargets.Objects
                && action is not ("PutObject" or "DeleteObject" or "DeleteObjectVersion");
        return key != "s3:versionid" || target == PolicyTargets.Objects;
    }
}
