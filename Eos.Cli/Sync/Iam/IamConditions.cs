using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Reads and writes the conditions of an imported key's statements.</summary>
internal static class IamConditions
{
    /// <summary>Parses a condition. Returns null if the policy of a key cannot have it.</summary>
    public static PolicyCondition? Parse(string name, string key, ImmutableArray<string> values)
    {
        if (values.Any(value => value.Contains("${", StringComparison.Ordinal)))
            return null;
        try
        {
            var condition = PolicyCondition.Parse(name, key, values);
            string[] tags = [PolicyCondition.ExistingTag, PolicyCondition.RequestTag];
            return tags.Any(start => condition.Key.StartsWith(start, StringComparison.Ordinal)) ? null : condition;
        }
        catch (EosException)
        {
            return null;
        }
    }

    /// <summary>Writes conditions that must all be met. JSON has room for one with each operator and key.</summary>
    /// <exception cref="EosException">Two of them cannot be combined.</exception>
    public static JsonObject ToJson(IEnumerable<PolicyCondition> conditions)
    {
        var json = new JsonObject();
        var groups = conditions
            .GroupBy(one => (one.Name, one.Key))
            .OrderBy(one => $"{one.Key}", StringComparer.Ordinal);
        foreach (var group in groups)
        {
            var (name, key) = group.Key;
            var tests = group.DistinctBy(one => string.Join('\n', one.Values)).ToList();
            if (tests.Count == 1 || tests[0].IsNegated)
                Add(name, key, tests.SelectMany(one => one.Values).Distinct());
            else if (tests is [{ Operator: not "Null" } first, var second] && !name.Contains(':'))
            {
                // Every key has one value, so the prefix gives the same operator a second name.
                Add(name, key, first.Values);
                Add($"ForAnyValue:{name}", key, second.Values);
            }
            else
                throw Conflict(key);
        }

        return json;

        void Add(string name, string key, IEnumerable<string> values)
        {
            if (!(json[name] ??= new JsonObject()).AsObject().TryAdd(key, IamStatement.ArrayOf(values)))
                throw Conflict(key);
        }
    }

    private static EosException Conflict(string key) =>
        new(Errno.NotSupported, $"the conditions of its policies on '{key}' cannot be combined");
}
