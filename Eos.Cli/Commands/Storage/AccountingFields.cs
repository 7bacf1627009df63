using System.Text.Json.Nodes;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>
/// Converts <c>sys.accounting.*</c> attributes to fields of the storage resource report. Dots in a key nest objects,
/// and numbers in a key or commas in a value make lists.
/// </summary>
internal static class AccountingFields
{
    private const string Prefix = "sys.accounting.";
    private const int MaxDepth = 8;

    /// <summary>The fields that WLCG's schema defines as lists, even if they have one element.</summary>
    private static readonly string[] Lists = ["vos", "assignedshares", "assignedendpoints", "capabilities"];

    /// <summary>The fields that WLCG's schema defines as integers.</summary>
    private static readonly string[] Integers = ["totalsize", "usedsize", "reservedsize"];

    /// <summary>Adds the fields that an object does not have yet.</summary>
    public static void AddTo(JsonObject target, IEnumerable<KeyValuePair<string, string>> attributes) =>
        AddMissing(
            target,
            ObjectOf(
                GroupByFirstKey(
                    from attribute in attributes
                    where attribute.Key.StartsWith(Prefix, StringComparison.Ordinal)
                    select new Setting(attribute.Key[Prefix.Length..].Split('.', MaxDepth), attribute.Value)
                )
            )
        );

    private static void AddMissing(JsonObject target, JsonObject fields)
    {
        foreach (var (key, value) in fields)
        {
            if (target[key] is JsonObject inner && value is JsonObject more)
                AddMissing(inner, more);
            else
                target[key] ??= value!.DeepClone();
        }
    }

    private static ILookup<string, Setting> GroupByFirstKey(IEnumerable<Setting> settings) =>
        settings
            .Where(one => one.Keys.Length > 0)
            .ToLookup(one => one.Keys[0], one => one with { Keys = one.Keys[1..] });

    private static JsonObject ObjectOf(ILookup<string, Setting> fields) =>
        new(fields.Select(field => KeyValuePair.Create<string, JsonNode?>(field.Key, NodeOf(field))));

    /// <summary>Nested keys take precedence over a plain value, and a list omits the gaps in its numbers.</summary>
    private static JsonNode NodeOf(IGrouping<string, Setting> field)
    {
        var nested = GroupByFirstKey(field);
        if (nested.Count == 0)
            return ValueOf(field.Key, field.First().Value);
        return nested.All(item => Digits.Parse<uint>(item.Key) is not null)
            ? new JsonArray([.. nested.OrderBy(item => Digits.Parse<uint>(item.Key)).Select(NodeOf)])
            : ObjectOf(nested);
    }

    private static JsonNode ValueOf(string key, string value)
    {
        if (Lists.Contains(key) || value.Contains(',', StringComparison.Ordinal))
            return new JsonArray([.. value.Split(',').Select(part => (JsonNode)part)]);
        return Integers.Contains(key) && Digits.Parse<ulong>(value) is { } number ? (JsonNode)number : (JsonNode)value;
    }

    private sealed record Setting(string[] Keys, string Value);
}
