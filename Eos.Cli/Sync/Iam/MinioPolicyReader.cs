using System.Collections.Immutable;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Translates the policies of a user of MinIO into statements that mean the same in Eos. Where that is impossible, an
/// Allow is dropped, and a Deny is widened.
/// </summary>
/// <param name="user">The name for which the variables of the policies stand.</param>
/// <param name="drop">Receives each right that is lost.</param>
internal sealed partial class MinioPolicyReader(string user, Action<Omission> drop)
{
    private static readonly string[] Fields =
    [
        "Sid",
        "Effect",
        "Action",
        "NotAction",
        "Resource",
        "NotResource",
        "Condition",
    ];

    private readonly PolicyRequest _identity = new(
        [],
        null,
        ImmutableSortedDictionary<string, string>.Empty.Add("aws:username", user).Add("aws:userid", user)
    );

    [GeneratedRegex(@"\$\{[^}]*\}?")]
    private static partial Regex Variable { get; }

    /// <summary>Whether the policies are those of a service account itself, which only narrow its parent's.</summary>
    public bool IsOfServiceAccount { get; init; }

    /// <param name="name">What a message calls the policy.</param>
    /// <exception cref="EosException">The policy is not valid, or has an unknown element.</exception>
    public List<IamStatement> Read(string name, JsonNode policy)
    {
        try
        {
            return
            [
                .. BucketAccessMap
                    .ItemsOf(policy["Statement"])
                    .SelectMany((node, index) => ReadStatement($"statement {index + 1} of {name}", node.AsObject()))
                    .Where(statement => !statement.IsEmpty),
            ];
        }
        catch (Exception invalid) when (invalid is InvalidOperationException or ArgumentException)
        {
            throw new EosException(Errno.Invalid, $"{name} is not valid");
        }
    }

    private static ImmutableArray<string> TextsOf(JsonNode? node) =>
        [.. BucketAccessMap.ItemsOf(node).Select(item => $"{item}").Order(StringComparer.Ordinal)];

    private static PolicyList ActionsOf(JsonObject statement) =>
        TextsOf(statement["Action"]) is [_, ..] listed
            ? new(listed, false)
            : new(TextsOf(statement["NotAction"]), true);

    /// <summary>MinIO matches a request for a bucket as <c>BUCKET/</c>, so <c>BUCKET/*</c> includes it.</summary>
    private static ImmutableArray<string> PatternsFor(PolicyTargets target, ImmutableArray<string> patterns)
    {
        if (target == PolicyTargets.Objects)
            return Wildcards.Intersect(patterns, ["*/*"]);

        var names = patterns.Where(pattern => !pattern.AsSpan().ContainsAny('*', '?'));
        var matched = Wildcards.Intersect(patterns, ["*/"]).Select(pattern => pattern[..^1]);
        return Wildcards.Union(names.Concat(matched).Where(name => name.Length > 0 && !name.Contains('/')));
    }

    private static bool CanHave(PolicyTargets target, string key) =>
        key switch
        {
            "s3:prefix" or "s3:delimiter" or "s3:max-keys" => target == PolicyTargets.Bucket,
            "s3:versionid" => target == PolicyTargets.Objects,
            _ => true,
        };

    /// <summary>Later releases of MinIO let a service account delete versions only if its policy names that.</summary>
    private ImmutableSortedSet<string> SelectActions(string name, PolicyTargets target, bool allows, PolicyList listed)
    {
        const string action = MinioActions.DeleteVersion;
        var actions = MinioActions.Select(target, allows, listed);
        if (!IsOfServiceAccount || !allows || !actions.Contains(action) || MinioActions.Names(listed, action))
            return actions;

        drop(new(IamKinds.VersionDeletion, $"cannot delete versions, because {name} lacks s3:{action}"));
        return actions.Remove(action);
    }

    private IEnumerable<IamStatement> ReadStatement(string name, JsonObject statement)
    {
        var effect = $"{statement["Effect"]}";
        var hasBoth = TextsOf(statement["Action"]).Length > 0 && TextsOf(statement["NotAction"]).Length > 0;
        if (effect is not ("Allow" or "Deny") || hasBoth || statement.Any(field => !Fields.Contains(field.Key)))
            throw new EosException(Errno.NotSupported, $"{name} has an element that Eos does not know");

        var (allows, actions) = (effect == "Allow", ActionsOf(statement));
        if (
            allows
            && !actions.IsNegated
            && actions.Values.Any(one => one.StartsWith("admin:", StringComparison.Ordinal))
        )
            drop(new(IamKinds.Administration, $"dropped {name}, which allows administering MinIO"));

        var parts = new[] { PolicyTargets.Bucket, PolicyTargets.Objects }
            .Select(target => new IamStatement(allows, target, SelectActions(name, target, allows, actions), []))
            .Where(part => !part.Actions.IsEmpty)
            .ToList();
        if (parts.Count == 0 || ReadConditions(name, statement, allows) is not { } conditions)
            return [];

        var isUnlimited = TextsOf(statement["Resource"]).IsEmpty && (!allows || statement["NotResource"] is not null);
        var included = isUnlimited ? ["*"] : ReadResources(name, statement["Resource"], mayGrow: !allows);
        var excluded = ReadResources(name, statement["NotResource"], mayGrow: allows);
        return from part in parts
            where conditions.All(test => CanHave(part.Target, test.Key) || test.IsMetWithoutKey)
            let whole = part with
            {
                Resources = PatternsFor(part.Target, included),
                Conditions = conditions.RemoveAll(test => !CanHave(part.Target, test.Key)),
            }
            select whole.Except(PatternsFor(part.Target, excluded));
    }

    /// <param name="mayGrow">Whether it is safe to match more than the patterns do, as opposed to less.</param>
    private ImmutableArray<string> ReadResources(string name, JsonNode? node, bool mayGrow)
    {
        var patterns = ImmutableArray.CreateBuilder<string>();
        foreach (var text in TextsOf(node).Select(text => text == "*" ? PolicyParser.ResourcePrefix + text : text))
        {
            if (!text.StartsWith(PolicyParser.ResourcePrefix, StringComparison.Ordinal))
                continue;

            var pattern = Expand(text[PolicyParser.ResourcePrefix.Length..]);
            if (Variable.Match(pattern) is { Success: true } variable)
                drop(new(IamKinds.Rights, $"loses rights, because {name} has the variable '{variable}'"));
            if (mayGrow || !Variable.IsMatch(pattern))
                patterns.Add(Variable.Replace(pattern, "*"));
        }

        return patterns.ToImmutable();
    }

    /// <summary>Returns the conditions that depend on the request, or null if the statement is to be dropped.</summary>
    private ImmutableArray<PolicyCondition>? ReadConditions(string name, JsonObject statement, bool allows)
    {
        var conditions = ImmutableArray.CreateBuilder<PolicyCondition>();
        foreach (var (test, keys) in statement["Condition"]?.AsObject() ?? [])
        {
            foreach (var (key, values) in keys?.AsObject() ?? [])
            {
                var condition = IamConditions.Parse(test, key, [.. TextsOf(values).Select(Expand)]);
                if (condition is null)
                {
                    drop(new(IamKinds.Rights, $"loses rights, because Eos cannot test '{key}' as {name} does"));
                    if (allows)
                        return null;
                }
                else if (!_identity.Context.ContainsKey(condition.Key))
                    conditions.Add(condition with { IsOfDeny = !allows });
                else if (!condition.IsMetBy(_identity))
                    return null;
            }
        }

        return conditions.ToImmutable();
    }

    /// <remarks>In Eos, the variables would stand for the key's new owner.</remarks>
    private string Expand(string text) =>
        text.Replace("${aws:username}", user, StringComparison.Ordinal)
            .Replace("${aws:userid}", user, StringComparison.Ordinal);
}
