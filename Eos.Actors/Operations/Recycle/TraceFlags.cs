using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Adds facts to the trace of a deletion, which is a JSON object in an attribute of the bin's entry.</summary>
internal static class TraceFlags
{
    public static ImmutableSortedDictionary<string, string> Set(
        ImmutableSortedDictionary<string, string> marks,
        string flag
    ) => Set(marks, flag, true);

    public static ImmutableSortedDictionary<string, string> Set(
        ImmutableSortedDictionary<string, string> marks,
        string field,
        JsonNode value
    )
    {
        var trace = JsonNode.Parse(marks[RecycleNames.TraceKey])!;
        trace[field] = value;
        return marks.SetItem(RecycleNames.TraceKey, trace.ToJsonString());
    }
}
