using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Describes a request for evaluation by a bucket policy.</summary>
/// <param name="Actions">The actions that must all be allowed, without the <c>s3:</c> prefix.</param>
/// <param name="Key">The object key, or null for a request on the bucket itself.</param>
/// <param name="Context">The values of the condition keys, by lowercase name.</param>
[Wire("policy-request")]
internal sealed partial record PolicyRequest(
    [Field(1, As = nameof(PolicyRequest.ActionsField))] ImmutableArray<string> Actions,
    [Field(2, 3, As = nameof(KernelShapes.OptionalText))] string? Key,
    [Field(4)] ImmutableSortedDictionary<string, string> Context
)
{
    /// <summary>Further actions that the request performs. They need no Allow, but a Deny of one rejects it.</summary>
    [Field(5, As = nameof(SideActionsField))]
    public ImmutableArray<string> SideActions { get; init; } = [];

    /// <summary>Whether the request did not come through S3. Statements with S3-only conditions are skipped.</summary>
    [NotEncoded]
    public bool IsForeign { get; init; }

    /// <summary>Whether the request covers all objects whose keys start with <see cref="Key"/>.</summary>
    [NotEncoded]
    public bool IsTree { get; init; }

    private static void ActionsField(FieldWriter w, int field, ImmutableArray<string> value) =>
        w.Text(field, string.Join(' ', value));

    private static ImmutableArray<string> ActionsField(FieldReader r, int field) => [.. r.Text(field).Split(' ')];

    private static void SideActionsField(FieldWriter w, int field, ImmutableArray<string> value) =>
        ActionsField(w, field, value);

    private static ImmutableArray<string> SideActionsField(FieldReader r, int field) =>
        [.. r.Text(field).Split(' ', StringSplitOptions.RemoveEmptyEntries)];
}

/// <summary>The identity of a caller, for matching the principals of a policy.</summary>
/// <param name="Uid">The user id, or null for an anonymous caller.</param>
internal sealed record PolicyCaller(uint? Uid, string Name, ImmutableArray<string> Groups)
{
    /// <summary>The caller's groups, which decide whether the caller owns a team's bucket.</summary>
    public ImmutableArray<uint> Gids { get; init; } = [];

    /// <summary>Returns the request with the condition keys and variables that name this caller.</summary>
    public PolicyRequest AddTo(PolicyRequest request) =>
        Uid is { } uid
            ? request with
            {
                Context = request.Context.SetItem("aws:userid", $"{uid}").SetItem("aws:username", Name),
            }
            : request;
}

internal enum PolicyEffect
{
    None,
    Allow,
    Deny,
}

/// <param name="Action">The action that is denied or that no statement allows; empty for an Allow.</param>
/// <param name="Denial">The Deny statement that applies, or null.</param>
internal readonly record struct PolicyDecision(PolicyEffect Effect, string Action, PolicyStatement? Denial);

/// <summary>
/// Evaluates a policy, without side effects. In the policy of a bucket, an Allow lends the bucket owner's permissions
/// through S3, and a Deny overrides every permission on every protocol. The policy of a key or session only narrows.
/// </summary>
internal sealed record BucketPolicy(ImmutableArray<PolicyStatement> Statements)
{
    public const string Key = ObjectAttributes.User + "policy";

    public const int MaxBytes = 20 << 10;

    private static readonly ConditionalWeakTable<string, BucketPolicy> Parsed = [];

    /// <summary>Whether the policy allows some action to everyone, from any address.</summary>
    public bool IsPublic =>
        Statements.Any(one =>
            one.Allows && one.Principals.Values.Contains("*") && !one.Conditions.Any(test => test.RestrictsCallers)
        );

    public bool ReadsTags =>
        Statements.Any(one =>
            one.Conditions.Any(test => test.Key.StartsWith(PolicyCondition.ExistingTag, StringComparison.Ordinal))
        );

    /// <summary>Returns the policy of a bucket, or null if there is none or the stored text is invalid.</summary>
    public static BucketPolicy? Of(DirectoryRecord bucket) =>
        bucket.Attributes.TryGetValue(Key, out var text) ? ParseStored(text) : null;

    /// <summary>Parses the attribute. Returns null if it is invalid.</summary>
    public static BucketPolicy? ParseStored(string text)
    {
        try
        {
            return Parsed.GetValue(text, json => PolicyParser.Parse(json, null));
        }
        catch (EosException)
        {
            return null;
        }
    }

    /// <summary>Names one of the statements by its position and id, for a message.</summary>
    public string NameOf(PolicyStatement statement) =>
        $"statement {Statements.IndexOf(statement) + 1}{(statement.Sid.Length > 0 ? $" ('{statement.Sid}')" : "")}";

    public PolicyEffect Evaluate(PolicyCaller caller, PolicyRequest request) => Decide(caller, request).Effect;

    public PolicyDecision Decide(PolicyCaller caller, PolicyRequest request)
    {
        request = caller.AddTo(request);
        foreach (var action in request.Actions.Concat(request.SideActions))
            if (Statements.FirstOrDefault(one => !one.Allows && one.Applies(caller, action, request)) is { } denial)
                return new(PolicyEffect.Deny, action, denial);

        foreach (var action in request.Actions)
            if (!Statements.Any(one => one.Allows && one.Applies(caller, action, request)))
                return new(PolicyEffect.None, action, null);
        return new(PolicyEffect.Allow, "", null);
    }
}

/// <summary>The values of a statement field such as <c>Action</c>, or of its negation <c>NotAction</c>.</summary>
internal sealed record PolicyList(ImmutableArray<string> Values, bool IsNegated)
{
    public bool Matches(Func<string, bool> fits) => Values.Any(fits) != IsNegated;
}

/// <param name="Principals">
/// Each is <c>*</c>, <c>group/NAME</c>, or a user's name or uid after <c>user/</c> or <c>account/</c>.
/// </param>
/// <param name="Resources">
/// The resources: empty for the bucket, or <c>/PATTERN</c> for objects. In the policy of a credential, each is
/// <c>/PATTERN</c>, and matches <c>BUCKET</c> or <c>BUCKET/KEY</c>.
/// </param>
internal sealed record PolicyStatement(
    bool Allows,
    PolicyList Principals,
    PolicyList Actions,
    PolicyList Resources,
    ImmutableArray<PolicyCondition> Conditions
)
{
    /// <summary>The statement's id, or empty if it has none.</summary>
    public string Sid { get; init; } = "";

    public bool Names(string action) => Actions.Matches(pattern => PolicyActions.IsMatch(pattern, action));

    public bool Names(PolicyCaller caller) => Principals.Matches(name => MatchesPrincipal(name, caller));

    public bool Applies(PolicyCaller caller, string action, PolicyRequest request) =>
        Names(action) && Names(caller) && Covers(request) && Conditions.All(test => test.IsMetBy(request));

    /// <summary>Checks the resources only. For a tree, it is enough that they can match one of its keys.</summary>
    public bool Covers(PolicyRequest request)
    {
        if (request.Key is not { } key)
            return Resources.Matches(pattern => pattern.Length == 0);
        var patterns = Resources
            .Values.Where(pattern => pattern.Length > 0)
            .Select(pattern => PolicyPattern.Expand(pattern[1..], request.Context));
        if (!request.IsTree)
            return patterns.Any(pattern => PolicyPattern.IsMatch(pattern, key)) != Resources.IsNegated;
        return Resources.IsNegated
            ? !patterns.Any(pattern => pattern.EndsWith('*') && PolicyPattern.IsMatch(pattern, key))
            : patterns.Any(pattern => PolicyPattern.CanMatchWithPrefix(pattern, key));
    }

    private static bool MatchesPrincipal(string name, PolicyCaller caller) =>
        name.Split('/', 2) switch
        {
            ["group", var group] => caller.Uid is not null && caller.Groups.Contains(group),
            [_, var user] => caller.Uid is { } uid && (user == $"{uid}" || user == caller.Name),
            _ => name == "*",
        };
}
