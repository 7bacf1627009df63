using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>What a request does, in the terms of bucket policies.</summary>
/// <param name="Actions">Without `s3:`. It needs all of them.</param>
/// <param name="Key">Null: it is about the bucket.</param>
/// <param name="Context">The values of condition keys, by their names in lower case.</param>
internal sealed record PolicyRequest(
    ImmutableArray<string> Actions,
    string? Key,
    ImmutableSortedDictionary<string, string> Context
)
{
    /// <summary>It has not come by S3. Statements with conditions on what only S3 has do not apply.</summary>
    public bool IsForeign { get; init; }

    /// <summary>It is about all objects whose keys begin with <see cref="Key"/>.</summary>
    public bool IsTree { get; init; }
}

/// <summary>Who asks, as policies name users.</summary>
/// <param name="Uid">Null: an anonymous caller.</param>
internal sealed record PolicyCaller(uint? Uid, string Name, ImmutableArray<string> Groups);

internal enum PolicyEffect
{
    None,
    Allow,
    Deny,
}

/// <summary>
/// The policy of a bucket. An Allow lends the permissions of the bucket's owner, by S3 alone, as a grant does. A Deny
/// beats every permission, by every protocol. Pure.
/// </summary>
internal sealed record BucketPolicy(ImmutableArray<PolicyStatement> Statements)
{
    public const string Key = ObjectAttributes.User + "policy";

    public const int MaxBytes = 20 << 10;

    private static readonly ConditionalWeakTable<string, BucketPolicy> Parsed = [];

    /// <summary>Whether it allows something to everybody, from anywhere.</summary>
    public bool IsPublic =>
        Statements.Any(one =>
            one.Allows && one.Principals.Values.Contains("*") && !one.Conditions.Any(test => test.NamesCallers)
        );

    public bool ReadsTags =>
        Statements.Any(one =>
            one.Conditions.Any(test => test.Key.StartsWith(PolicyCondition.ExistingTag, StringComparison.Ordinal))
        );

    /// <summary>Null: the directory has none, or the attribute is no policy.</summary>
    public static BucketPolicy? Of(DirectoryRecord bucket)
    {
        try
        {
            return bucket.Attributes.TryGetValue(Key, out var text)
                ? Parsed.GetValue(text, json => PolicyParser.Parse(json, null))
                : null;
        }
        catch (EosException)
        {
            return null;
        }
    }

    public PolicyEffect Evaluate(PolicyCaller caller, PolicyRequest request)
    {
        if (caller.Uid is { } uid)
            request = request with
            {
                Context = request.Context.SetItem("aws:userid", $"{uid}").SetItem("aws:username", caller.Name),
            };
        if (request.Actions.Any(action => Statements.Any(one => !one.Allows && one.Applies(caller, action, request))))
            return PolicyEffect.Deny;
        return request.Actions.All(action => Statements.Any(one => one.Allows && one.Applies(caller, action, request)))
            ? PolicyEffect.Allow
            : PolicyEffect.None;
    }
}

/// <summary>The values of `Action`, or of `NotAction`, and the like.</summary>
internal sealed record PolicyList(ImmutableArray<string> Values, bool IsNegated)
{
    public bool Matches(Func<string, bool> fits) => Values.Any(fits) != IsNegated;
}

/// <param name="Principals">`*`, `user/NAME`, `user/UID` or `group/NAME`.</param>
/// <param name="Resources">Empty: the bucket. `/PATTERN`: objects.</param>
internal sealed record PolicyStatement(
    bool Allows,
    PolicyList Principals,
    PolicyList Actions,
    PolicyList Resources,
    ImmutableArray<PolicyCondition> Conditions
)
{
    public bool Applies(PolicyCaller caller, string action, PolicyRequest request) =>
        Actions.Matches(pattern => PolicyPattern.Fits(pattern.ToLowerInvariant(), $"s3:{action}".ToLowerInvariant()))
        && Principals.Matches(name => IsMeant(name, caller))
        && Covers(request)
        && Conditions.All(test => test.Holds(request));

    private static bool IsMeant(string name, PolicyCaller caller) =>
        name == "*"
        || (
            caller.Uid is { } uid
            && (
                name == $"user/{uid}"
                || name == $"user/{caller.Name}"
                || caller.Groups.Any(group => name == $"group/{group}")
            )
        );

    private bool Covers(PolicyRequest request)
    {
        if (request.Key is not { } key)
            return Resources.Matches(pattern => pattern.Length == 0);
        var patterns = Resources
            .Values.Where(pattern => pattern.Length > 0)
            .Select(pattern => PolicyPattern.Expand(pattern[1..], request.Context));
        if (!request.IsTree)
            return patterns.Any(pattern => PolicyPattern.Fits(pattern, key)) != Resources.IsNegated;
        return Resources.IsNegated
            ? !patterns.Any(pattern => pattern.EndsWith('*') && PolicyPattern.Fits(pattern, key))
            : patterns.Any(pattern => PolicyPattern.MayFitBelow(pattern, key));
    }
}

/// <summary>Patterns with `*`, `?` and the variables `${aws:username}` and `${aws:userid}`.</summary>
internal static class PolicyPattern
{
    public static bool Fits(string pattern, string text)
    {
        var (at, next, star, resume) = (0, 0, -1, 0);
        while (at < text.Length)
        {
            if (next < pattern.Length && pattern[next] == '*')
                (star, resume) = (next++, at);
            else if (next < pattern.Length && (pattern[next] == '?' || pattern[next] == text[at]))
                (at, next) = (at + 1, next + 1);
            else if (star >= 0)
                (at, next) = (++resume, star + 1);
            else
                return false;
        }
        return !pattern.AsSpan(next).ContainsAnyExcept('*');
    }

    /// <summary>Whether some text that begins with the prefix fits.</summary>
    public static bool MayFitBelow(string pattern, string prefix)
    {
        var head = pattern.Split('*')[0];
        var common = Math.Min(head.Length, prefix.Length);
        return (head.Length >= prefix.Length || head != pattern) && Fits(head[..common], prefix[..common]);
    }

    /// <summary>A variable without a value becomes a NUL, which no key has.</summary>
    public static string Expand(string pattern, IReadOnlyDictionary<string, string> context) =>
        pattern
            .Replace(
                "${aws:username}",
                context.GetValueOrDefault("aws:username", "\0"),
                StringComparison.OrdinalIgnoreCase
            )
            .Replace(
                "${aws:userid}",
                context.GetValueOrDefault("aws:userid", "\0"),
                StringComparison.OrdinalIgnoreCase
            );
}
