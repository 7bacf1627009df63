using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>A statement of an imported key, for either buckets or objects, and without variables.</summary>
/// <param name="Actions">The names of actions of Eos, without the <c>s3:</c> prefix.</param>
/// <param name="Resources">The patterns of <c>BUCKET</c>, or for objects of <c>BUCKET/KEY</c>.</param>
internal sealed record IamStatement(
    bool Allows,
    PolicyTargets Target,
    ImmutableSortedSet<string> Actions,
    ImmutableArray<string> Resources
)
{
    /// <summary>The patterns of the resources to which the statement does not apply after all.</summary>
    public ImmutableArray<string> Excluded { get; init; } = [];

    public ImmutableArray<PolicyCondition> Conditions { get; init; } = [];

    public bool IsEmpty => Actions.IsEmpty || Resources.IsEmpty;

    /// <summary>Returns the pattern for all resources of a kind in the buckets that a pattern matches.</summary>
    public static string AllOf(PolicyTargets target, string buckets) =>
        target == PolicyTargets.Bucket ? buckets : $"{buckets}/*";

    /// <summary>Checks whether a policy for these buckets can say it with either Resource or NotResource.</summary>
    public bool FitsPolicyOf(string buckets) =>
        Excluded.IsEmpty || Resources.Any(pattern => Wildcards.Covers(pattern, AllOf(Target, buckets)));

    /// <summary>Returns the statement for only those of its resources that the patterns match.</summary>
    public IamStatement Within(ImmutableArray<string> patterns) =>
        (this with { Resources = Wildcards.Intersect(Resources, patterns) }).Except([]);

    /// <summary>Returns the statement for only those of its resources that the patterns do not match.</summary>
    public IamStatement Except(ImmutableArray<string> patterns)
    {
        var excluded = Excluded.AddRange(patterns);
        var left = Resources.RemoveAll(resource => excluded.Any(pattern => Wildcards.Covers(pattern, resource)));
        return this with { Resources = left, Excluded = Wildcards.Intersect(excluded, left) };
    }

    /// <summary>Returns the statement for the requests to which another one applies too.</summary>
    public IamStatement Intersect(IamStatement other)
    {
        var both = this with { Actions = Actions.Intersect(other.Actions) };
        return both.IsEmpty
            ? both
            : both.Within(other.Resources).Except(other.Excluded) with
            {
                Conditions = Conditions.AddRange(other.Conditions),
            };
    }

    /// <summary>Checks whether some request may match both statements.</summary>
    public bool Overlaps(IamStatement other) => !Intersect(other).IsEmpty;

    /// <summary>Returns the statement as JSON. It must <see cref="FitsPolicyOf">fit</see> its policy.</summary>
    public JsonObject ToJson()
    {
        var json = new JsonObject
        {
            ["Effect"] = Allows ? "Allow" : "Deny",
            ["Action"] = ArrayOf(Actions.Select(action => $"s3:{action}")),
            [Excluded.IsEmpty ? "Resource" : "NotResource"] = ArrayOf(
                (Excluded.IsEmpty ? Resources : Excluded).Select(pattern => PolicyParser.ResourcePrefix + pattern)
            ),
        };
        if (!Conditions.IsEmpty)
            json["Condition"] = IamConditions.ToJson(Conditions);
        return json;
    }

    public static JsonArray ArrayOf(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);
}
