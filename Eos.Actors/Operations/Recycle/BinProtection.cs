using System.Collections.Immutable;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Protects what a restore has replaced from early purges, so that the restore can be undone.</summary>
internal static class BinProtection
{
    private const string Field = "restore";

    /// <summary>Records in an entry's trace that a restore has moved it to the bin.</summary>
    /// <param name="marks">The attributes that the entry gets in the bin.</param>
    public static ImmutableSortedDictionary<string, string> AddTo(ImmutableSortedDictionary<string, string> marks) =>
        TraceFlags.Set(marks, Field);

    /// <summary>Returns the earliest time of an item's early purge, in Unix seconds.</summary>
    public static long EndOf(RecycleItem item) =>
        item.Deleted + (RecycleBin.Read<bool>(item.Trace, Field) ? (long)VersionProtection.Period.TotalSeconds : 0);
}
