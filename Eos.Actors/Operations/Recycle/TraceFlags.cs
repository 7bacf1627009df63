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
    )
    {
        var trace = JsonNode.Parse(marks[RecycleNames.TraceKey])!;
        trace[flag] = true;
        return marks.SetItem(RecycleNames.TraceKey, trace.ToJsonString());
    }
}
