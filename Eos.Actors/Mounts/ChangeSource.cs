using Eos.Kernel;
using static Eos.Mounts.LeaseManagerProtocol;

namespace Eos.Mounts;

/// <summary>Tracks one node that hosts directories, on behalf of a lease manager.</summary>
internal sealed class ChangeSource(Action<AskChanges> send)
{
    /// <summary>The node's unconfirmed change counts, each with the lease table's position after it.</summary>
    private readonly Queue<(ulong Count, ulong Position)> _unconfirmed = new();

    private ulong _confirmed;

    /// <summary>The node's latest response, or null if none has arrived.</summary>
    public Changes? Last { get; private set; }

    public ulong RegisteredOf(MountLeaseTable book) => Last?.Book == book.Announced.Id ? Last.Registered : 0;

    public void Poll(MountLeaseTable book, Instant now)
    {
        if (book.Announced.Count - RegisteredOf(book) > ChangeLog.Capacity)
            book.DropAll(now);
        var (count, leased, authors) = book.Announced.After(RegisteredOf(book));
        var leases = new Registration(book.Announced.Id, RegisteredOf(book), count, leased!.Value, _confirmed)
        {
            Authors = authors,
        };
        send(new AskChanges(Last?.Log ?? 0, Last?.Count ?? 0, now) { Leases = leases });
    }

    public void HandleChanges(Changes changes, MountLeaseTable book, Instant now)
    {
        if (changes.Sent <= Last?.Sent)
            return;

        if (!changes.IsWhole || changes.Log != Last?.Log)
        {
            book.DropAll(now);
            _unconfirmed.Clear();
            _confirmed = 0;
        }

        // Polls overlap, so a response may repeat the changes of the previous one.
        var isNew = changes.Log != Last?.Log || changes.Count != Last.Count;
        foreach (var (index, directory) in isNew ? changes.Directories.Index() : [])
            book.NoteChange(directory, now, changes.Authors.ElementAtOrDefault(index));
        Last = changes;
        _unconfirmed.Enqueue((changes.Count, book.Position));
    }

    /// <summary>Records that the mounts have seen all changes up to this position.</summary>
    /// <returns>Whether the node is waiting for this confirmation.</returns>
    public bool Confirm(ulong position)
    {
        var before = _confirmed;
        while (_unconfirmed.TryPeek(out var next) && next.Position <= position)
            _confirmed = _unconfirmed.Dequeue().Count;
        return _confirmed > before && Last!.IsAwaited;
    }
}
