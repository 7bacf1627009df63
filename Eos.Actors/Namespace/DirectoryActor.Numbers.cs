using Akka.Actor;

namespace Eos.Namespace;

/// <remarks>This part handles requests that need all entries. See <see cref="EntryIdIndex"/>.</remarks>
public sealed partial class DirectoryActor
{
    /// <summary>How long the id index stays in memory after its last use.</summary>
    private static readonly TimeSpan IdIndexLifetime = TimeSpan.FromSeconds(30);

    private readonly Queue<(object Message, IActorRef Asker)> _awaitingIdIndex = new();

    private sealed record DropIdIndex;

    /// <summary>Defers a lookup by id until all pages are indexed, and tracks other requests' changes.</summary>
    private void DeferUntilIndexed(object message, IActorRef asker)
    {
        _awaitingIdIndex.Enqueue((message, asker));
        if (_awaitingIdIndex.Count > 1)
            return;
        _snapshots.SuspendPageDeletion();
        _state = _state with { Entries = _state.Entries.BeginIdIndex() };
        _pager.ReadNumbers(_state.Entries);
    }

    private void HandleNumbersRead(DirectoryPager.NumbersRead read)
    {
        _snapshots.ResumePageDeletion();
        _state = _state with { Entries = _state.Entries.With(read.Tables) };
        Timers.StartSingleTimer("numbers", new DropIdIndex(), IdIndexLifetime);
        while (_awaitingIdIndex.TryDequeue(out var next))
            _waiting.Enqueue(next);
        RunTurns();
    }

    private void HandleNumbersNotRead(DirectoryPager.NumbersNotRead failure)
    {
        Warn("failed to index the entries by id", failure.Cause);
        _snapshots.ResumePageDeletion();
        _state = _state with { Entries = _state.Entries.WithoutIdIndex() };
        _reportsDue = null; // The totals' tick may be among the dropped messages.
        while (_awaitingIdIndex.TryDequeue(out var next))
        {
            if (UnansweredRequests.UnknownOf(next.Message) is { } unknown)
                next.Asker.Tell(unknown);
        }
    }

    /// <summary>
    /// Drops the id index if it is unused. It takes memory for every entry and is needed only in bursts: after a
    /// filesystem starts, or for changes to a whole tree.
    /// </summary>
    private void DropIdleIdIndex()
    {
        if (_state.Entries.WasIdIndexUsed())
            Timers.StartSingleTimer("numbers", new DropIdIndex(), IdIndexLifetime);
        else if (_awaitingIdIndex.Count == 0)
            _state = _state with { Entries = _state.Entries.WithoutIdIndex() };
    }
}
