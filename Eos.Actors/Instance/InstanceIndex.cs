using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Eos.Instance;

/// <summary>The change of one value of the configuration. Null stands for a value that is not set.</summary>
internal readonly record struct RowEdit(string Section, string Key, string? Before, string? After)
{
    public bool IsOfAccount => AccountSections.Contains(Section);

    /// <summary>The old value to remove from an index, and then the new value to add.</summary>
    public IEnumerable<(string Row, bool IsPresent)> Steps
    {
        get
        {
            if (Before is not null)
                yield return (Before, false);
            if (After is not null)
                yield return (After, true);
        }
    }
}

/// <summary>Keeps all indexes up to date when a state is derived from another.</summary>
internal abstract class InstanceIndex
{
    private static ImmutableList<InstanceIndex> _all = [];

    protected InstanceIndex() => ImmutableInterlocked.Update(ref _all, all => all.Add(this));

    public static void UpdateAll(InstanceState before, InstanceState after, ImmutableArray<RowEdit> edits) =>
        Volatile.Read(ref _all).ForEach(index => index.Update(before, after, edits));

    protected abstract void Update(InstanceState before, InstanceState after, ImmutableArray<RowEdit> edits);
}

/// <summary>
/// Holds an immutable, parsed table for each state. The table of a new state is derived from that of its predecessor,
/// so a change costs the same however many rows there are. Store it in a static field. Thread-safe.
/// </summary>
/// <param name="apply">Returns the table after an edit. The result must not depend on the order of the rows.</param>
internal sealed class InstanceIndex<T>(T empty, Func<T, RowEdit, T> apply) : InstanceIndex
    where T : class
{
    private readonly ConditionalWeakTable<object, T> _tables = [];

    public T Of(InstanceState state) =>
        _tables.TryGetValue(state.Sections, out var table) ? table : _tables.GetOrAdd(state.Sections, Build(state));

    protected override void Update(InstanceState before, InstanceState after, ImmutableArray<RowEdit> edits) =>
        _tables.TryAdd(after.Sections, edits.Aggregate(Of(before), apply));

    private T Build(InstanceState state) =>
        state
            .Sections.SelectMany(
                section => section.Value,
                (section, row) => new RowEdit(section.Key, row.Key, null, row.Value)
            )
            .Aggregate(empty, apply);
}
