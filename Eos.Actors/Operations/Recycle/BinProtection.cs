using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Protects what a restore has replaced from early purges, so that the restore can be undone.</summary>
internal static class BinProtection
{
    private const string Field = "restore";

    private static readonly TimeSpan Period = TimeSpan.FromDays(7);

    /// <summary>Marks the trace in the attributes that an entry gets in the bin.</summary>
    public static ImmutableSortedDictionary<string, string> AddTo(ImmutableSortedDictionary<string, string> marks)
    {
        var trace = JsonNode.Parse(marks[RecycleNames.TraceKey])!;
        trace[Field] = true;
        return marks.SetItem(RecycleNames.TraceKey, trace.ToJsonString());
    }

    /// <summary>Returns the earliest time of an item's early purge, in Unix seconds.</summary>
    public static long EndOf(RecycleItem item) =>
        item.Deleted + (RecycleBin.Read<bool>(item.Trace, Field) ? (long)Period.TotalSeconds : 0);
}
