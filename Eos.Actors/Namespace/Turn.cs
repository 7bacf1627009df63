using Eos.Api;
using Eos.Kernel;
using Eos.Views;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.OpenStateProtocol;

namespace Eos.Namespace;

/// <summary>Holds what a <see cref="DirectoryTurn"/> reads besides the directory's state and the message.</summary>
/// <param name="Op">An unused operation id, for the events of a timer.</param>
/// <param name="KeepsRows">Whether the journal stores index rows.</param>
internal sealed record TurnContext(
    Facts Facts,
    PendingReports Reports,
    BufferedOpens Opens,
    Func<ViewState> View,
    OpId Op,
    bool KeepsRows
);

/// <summary>Holds the result of a <see cref="DirectoryTurn"/>.</summary>
/// <param name="Stored">The decision's events as they are passed to the journal.</param>
internal sealed record Turn(
    object Message,
    Decision Decision,
    PendingReports Reports,
    List<object> Stored,
    DirectoryState After
)
{
    /// <summary>The <see cref="MountAuthor"/> whose lease outlasts this change, or 0 for none.</summary>
    public ulong Author { get; init; }

    /// <summary>Whether the directory compacts its journal after this turn.</summary>
    public bool IsCompaction => Message is CompactJournal or Condense;

    /// <summary>Whether the reply acknowledges no change that a lease could hide.</summary>
    public bool IsQuery => Message is IQuery or Hold && !RequestsDelegation;

    private bool RequestsDelegation =>
        Message is Hold { Kind: HoldKind.Delegate or HoldKind.Reserve } or Hold { Delegates: true };

    /// <summary>Checks whether the turn changes the <c>stat</c> result of the directory or an entry.</summary>
    public bool IsVisibleChangeOf(DirectoryState before)
    {
        if (OpenStateRules.CanDefer(Decision.Events) && !RequestsDelegation)
            return false;
        if (Message is Begin)
            return false; // The parent's entry has shown the same record so far.
        return !ReferenceEquals(After.Entries, before.Entries)
            || !ReferenceEquals(After.Self, before.Self)
            || After.Life != before.Life;
    }
}

/// <summary>A directory's message to itself, which compacts the journal once all earlier turns are stored.</summary>
internal sealed record CompactJournal;
