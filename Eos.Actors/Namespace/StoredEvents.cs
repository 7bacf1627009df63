using Eos.Journal;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Prepares a decision's events for the journal, with the rows that are stored in the same commit.</summary>
internal static class StoredEvents
{
    /// <returns>The decision with the handovers of preserved files, its events, and the state after them.</returns>
    public static (Decision Decision, List<object> Events, DirectoryState After) Build(
        DirectoryState before,
        object message,
        Decision decision,
        DirectoryParts dependencies,
        Facts facts
    )
    {
        var stored = new List<object>(decision.Events.Length);
        var after = ApplyNewEvents(before, decision, stored, dependencies);
        decision = PreservationRules.Add(before, decision, after);
        after = ApplyNewEvents(after, decision, stored, dependencies);
        if (stored is [.., Indexed last])
            stored[^1] = last with
            {
                Rows = last
                    .Rows.AddRange(TreeRules.RowsFor(before, message, decision, after, facts))
                    .AddRange(UndoRules.RowsFor(before, message, decision, after)),
            };
        return (decision, stored, after);
    }

    /// <summary>Applies the decision's events that are not in the list yet, and adds them to it.</summary>
    private static DirectoryState ApplyNewEvents(
        DirectoryState state,
        Decision decision,
        List<object> stored,
        DirectoryParts dependencies
    )
    {
        foreach (var e in decision.Events.AsSpan()[stored.Count..])
        {
            var before = state;
            state = before.Apply(e);
            stored.Add(dependencies.KeepsRows ? WithRows(before, e, state, dependencies) : e);
        }
        return state;
    }

    private static Indexed WithRows(DirectoryState before, IEvent e, DirectoryState after, DirectoryParts dependencies)
    {
        var format = dependencies.Format();
        var changes = IndexRules.Changes(before, e, after, format);
        var hasCrowdedIndex = format >= Levels.VerifiedMetadata;
        return new(
            e,
            hasCrowdedIndex ? CrowdedIndex.AddChanges(changes, before, e, after, dependencies.View()) : changes
        );
    }
}
