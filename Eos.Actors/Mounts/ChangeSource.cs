using Eos.Kernel;
using static Eos.Mounts.KeeperProtocol;

namespace Eos.Mounts;

/// <summary>A node with directories, as one keeper knows it.</summary>
internal sealed class ChangeSource(Action<AskChanges> send)
{
    /// <summary>Counts of the node's changes, and the positions in the book after them.</summary>
    private readonly Queue<(ulong Count, ulong Position)> _unconfirmed = new();

    private ulong _confirmed;

    /// <summary>Its last answer; null: none has come.</summary>
    public Changes? Last { get; private set; }

    public ulong RegisteredOf(LeaseBook book) => Last?.Book == book.Announced.Id ? Last.Registered : 0;

    public void Ask(LeaseBook book, Instant now)
    {
        if (book.Announced.Count - RegisteredOf(book) > ChangeLog.Room)
            book.DropAll(now);
        var (count, leased) = book.Announced.After(RegisteredOf(book));
        var leases = new Registration(book.Announced.Id, RegisteredOf(book), count, leased!.Value, _confirmed);
        send(new AskChanges(Last?.Log ?? 0, Last?.Count ?? 0, now) { Leases = leases });
    }

    public void Learn(Changes changes, LeaseBook book, Instant now)
    {
        if (changes.Sent <= Last?.Sent)
            return;

        if (!changes.IsWhole || changes.Log != Last?.Log)
        {
            book.DropAll(now);
            _unconfirmed.Clear();
            _confirmed = 0;
        }

        // Questions overlap, so an answer may repeat the changes of the last one.
        var isNew = changes.Log != Last?.Log || changes.Count != Last.Count;
        foreach (var directory in isNew ? changes.Directories : [])
            book.NoteChange(directory, now);
        Last = changes;
        _unconfirmed.Enqueue((changes.Count, book.Position));
    }

    /// <summary>The mounts know all changes up to this position.</summary>
    /// <returns>Whether the node waits to hear that.</returns>
    public bool Confirm(ulong position)
    {
        var before = _confirmed;
        while (_unconfirmed.TryPeek(out var next) && next.Position <= position)
            _confirmed = _unconfirmed.Dequeue().Count;
        return _confirmed > before && Last!.IsAwaited;
    }
}
