using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>Finds the Deny statements that a copy of a folder loses, because it is made without its bucket.</summary>
internal static class BucketDenials
{
    /// <summary>Returns the statements that can keep somebody from reading in a folder, on any protocol.</summary>
    /// <param name="attributes">The attributes of a directory above the folder.</param>
    /// <param name="names">The path from that directory to the folder.</param>
    public static IEnumerable<PolicyStatement> Find(
        ImmutableSortedDictionary<string, string> attributes,
        IEnumerable<string> names
    )
    {
        if (!attributes.TryGetValue(BucketPolicy.Key, out var text) || BucketPolicy.ParseStored(text) is not { } policy)
            return [];

        var prefix = string.Concat(names.Select(name => $"{EntryRoles.VisibleName(name)}/"));
        var context = attributes.Clear().Add("s3:prefix", prefix);
        var listing = new PolicyRequest([], null, context) { IsForeign = true };
        var reading = listing with { Key = prefix, IsTree = true };
        return policy.Statements.Where(one =>
            !one.Allows
            && one.Conditions.All(test => test.AppliesToAllProtocols)
            && (
                (one.Names("GetObject") && (one.Covers(reading) || HasVariables(one)))
                || (
                    one.Names("ListBucket")
                    && one.Covers(listing)
                    && one.Conditions.All(test => test.Key != "s3:prefix" || test.IsMetBy(listing))
                )
            )
        );
    }

    private static bool HasVariables(PolicyStatement statement) =>
        statement.Resources.Values.Any(pattern => pattern.Contains("${aws:", StringComparison.OrdinalIgnoreCase));
}
