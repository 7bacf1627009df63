using Akka.Actor;

namespace Eos.Namespace;

/// <remarks>This part handles requests that need all entries. See <see cref="EntryNumbers"/>.</remarks>
public sealed partial class DirectoryActor
{
    /// <summary>How long the id index stays in memory after its last use.</summary>
    private static readonly TimeSpan NumbersKept = TimeSpan.FromSeconds(30);

    private readonly Queue<(object Message, IActorRef Asker)> _setAside = new();

    private sealed record ForgetNumbers;

    /// <summary>
    /// Defers a lookup by id until all pages of a large directory have been indexed. Other requests continue in the
    /// meantime, and their changes are tracked.
    /// </summary>
    private void SetAside(object message, IActorRef asker)
    {
        _setAside.Enqueue((message, asker));
        if (_setAside.Count > 1)
            return;
        _snapshots.KeepPages();
        _state = _state with { Entries = _state.Entries.AwaitingNumbers() };
        _pager.ReadNumbers(_state.Entries);
    }

    private void HandleNumbersRead(DirectoryPager.NumbersRead read)
    {
        _snapshots.DropPagesAgain();
        _state = _state with { Entries = _state.Entries.With(read.Tables) };
        Timers.StartSingleTimer("numbers", new ForgetNumbers(), NumbersKept);
        while (_setAside.TryDequeue(out var next))
            _waiting.Enqueue(next);
        RunTurns();
    }

    private void HandleNumbersNotRead(DirectoryPager.NumbersNotRead failure)
    {
        Warn("failed to index the entries by id", failure.Cause);
        _snapshots.DropPagesAgain();
        _state = _state with { Entries = _state.Entries.WithoutNumbers() };
        while (_setAside.TryDequeue(out var next))
        {
            if (UnknownOf(next.Message) is { } unknown)
                next.Asker.Tell(unknown);
        }
    }

    /// <summary>
    /// Drops the id index if it is unused. It takes memory for every entry and is needed only in bursts: after a
    /// filesystem starts, or for changes to a whole tree.
    /// </summary>
    private void ForgetIdleNumbers()
    {
        if (_state.Entries.WereNumbersUsed())
            Timers.StartSingleTimer("numbers", new ForgetNumbers(), NumbersKept);
        else if (_setAside.Count == 0)
            _state = _state with { Entries = _state.Entries.WithoutNumbers() };
    }
}
