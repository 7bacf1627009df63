using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>The rights of an imported key: a request needs an Allow, and must match no Deny.</summary>
internal sealed record IamPolicy(ImmutableArray<IamStatement> Statements)
{
    public bool AllowsAnything => Statements.Any(one => one.Allows);

    private IEnumerable<IamStatement> Allows => Statements.Where(one => one.Allows);

    private IEnumerable<IamStatement> Denials => Statements.Where(one => !one.Allows);

    /// <summary>Returns the policy that allows what both policies allow.</summary>
    public IamPolicy Intersect(IamPolicy other)
    {
        var allows = Allows.SelectMany(one => other.Allows.Select(one.Intersect)).Where(one => !one.IsEmpty);
        return new([.. allows, .. Denials, .. other.Denials]);
    }

    /// <summary>Narrows the statements that have both resources and exclusions, which no policy can express.</summary>
    public IamPolicy FitToKey(Action<Omission> drop)
    {
        return new([.. Statements.Select(one => one.FitsPolicyOf("*") ? one : Narrow(one)).Where(one => !one.IsEmpty)]);

        IamStatement Narrow(IamStatement statement)
        {
            var affected = statement.Resources.Where(one => !Wildcards.Intersect([one], statement.Excluded).IsEmpty);
            drop(new(IamKinds.Rights, $"loses rights in '{affected.First()}', because of a NotResource"));
            return statement with
            {
                Resources = statement.Allows ? statement.Resources.RemoveRange(affected) : statement.Resources,
                Excluded = [],
            };
        }
    }

    /// <summary>Adds denials for those of the buckets that the policy would otherwise open.</summary>
    public IamPolicy Close(IReadOnlyCollection<string> buckets)
    {
        var denials =
            from allow in Allows
            from bucket in buckets
            let opened = allow.Within([IamStatement.AllOf(allow.Target, bucket)])
            where !opened.IsEmpty
            group (allow.Actions, bucket) by allow.Target into found
            select new IamStatement(
                Allows: false,
                found.Key,
                found.SelectMany(one => one.Actions).ToImmutableSortedSet(StringComparer.Ordinal),
                Wildcards.Union(found.Select(one => IamStatement.AllOf(found.Key, one.bucket)))
            );
        return new([.. Statements, .. denials]);
    }

    /// <summary>
    /// Returns the statements that give the same rights in the policy of one bucket. A Deny would affect all keys of
    /// the owner there, so it is subtracted from the Allows instead, if the result can be expressed.
    /// </summary>
    public List<IamStatement> ForBucket(string bucket)
    {
        var local = new IamPolicy([
            .. Statements
                .Select(one => one.Within([IamStatement.AllOf(one.Target, bucket)]))
                .Where(one => !one.IsEmpty),
        ]);
        var denials = local.Denials.ToLookup(one => one is { Conditions.IsEmpty: true, Excluded.IsEmpty: true });
        var subtracted = denials[true].Aggregate(local.Allows.ToList(), Subtract);
        var (allows, left) = subtracted.TrueForAll(one => one.FitsPolicyOf(bucket))
            ? (subtracted, denials[false])
            : (local.Allows.ToList(), local.Denials);
        return [.. allows.Select(KeepOutOfSnapshots), .. left.Where(denial => allows.Exists(denial.Overlaps))];

        // What an Allow leaves out must not be readable under its name in a snapshot.
        IamStatement KeepOutOfSnapshots(IamStatement allow) =>
            allow.Excluded.IsEmpty
                ? allow
                : allow.Except([
                    $"{bucket}/{TreeSnapshotSettings.DirectoryName}/*",
                    $"{bucket}/*/{TreeSnapshotSettings.DirectoryName}/*",
                ]);
    }

    /// <summary>Returns the statements as JSON, in a fixed order. Similar ones are merged.</summary>
    public IEnumerable<JsonObject> ToJson() =>
        Statements
            .GroupBy(one => (one with { Resources = [] }).ToJson().ToJsonString())
            .OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => group.First() with { Resources = Wildcards.Union(group.SelectMany(one => one.Resources)) })
            .Select(merged => merged.ToJson());

    private static List<IamStatement> Subtract(List<IamStatement> allows, IamStatement denial) =>
        [
            .. allows
                .SelectMany<IamStatement, IamStatement>(allow =>
                    allow.Overlaps(denial)
                        ?
                        [
                            allow with
                            {
                                Actions = allow.Actions.Except(denial.Actions),
                            },
                            allow.Except(denial.Resources) with
                            {
                                Actions = allow.Actions.Intersect(denial.Actions),
                            },
                        ]
                        : [allow]
                )
                .Where(allow => !allow.IsEmpty),
        ];
}
