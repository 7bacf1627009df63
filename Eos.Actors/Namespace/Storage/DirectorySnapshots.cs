using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Namespace;

/// <summary>
/// Writes the snapshots of one directory, one at a time, and deletes what nobody needs any more:
/// <code>
///   new pages are stored --> the manifest that names them is stored
///     --> events and manifests up to the last but one are deleted --> pages that only those named are deleted
/// </code>
/// A crash after any step leaves a manifest with all its pages, and the events behind it; at worst pages that nothing
/// names, which the next activation looks for. Small directories have their pages in the manifest. A directory at rest
/// keeps its last snapshot only. Belongs to the directory's actor.
/// </summary>
internal sealed class DirectorySnapshots(
    string id,
    IPageStore store,
    IActorRef manifests,
    IActorRef self,
    int every,
    ulong firstKey
)
{
    /// <summary>The max total size of pages that are stored inline in the manifest, in bytes.</summary>
    private const long MaxInManifest = 32 << 10;

    /// <summary>
    /// A snapshot is delayed until there are this many events per page to write, and one per page that the manifest
    /// lists, but at most this many times the normal interval.
    /// </summary>
    private const int EventsPerPage = 8;

    /// <summary>The minimum number of events for a snapshot when idle; a directory with one file has five.</summary>
    private const int MinEventsWhenIdle = 6;

    /// <summary>The number of subdirectory rows in a manifest that count as one listed page.</summary>
    private const int ChildrenPerPage = 16;

    /// <summary>The number of pages that are encoded and stored in one batch.</summary>
    private const int PageBatchSize = 64;

    private static readonly StoredManifest None = new(0, [], []);

    private readonly int _every = every;
    private readonly ulong _firstKey = firstKey;
    private ulong _nextKey = firstKey;
    private int _eventsSinceSnapshot;
    private int _due = every;
    private DirectoryState? _saving;
    private StoredManifest _last = None;
    private StoredManifest _before = None;
    private ImmutableArray<ulong> _unneeded = [];
    private bool _isSwept;
    private bool _keepsPages;
    private bool _isSnapshotRequested;
    private bool _isCleaningUp;
    private bool _hasOlder;

    /// <summary>The pages that a stored manifest lists, and those that only its predecessor listed.</summary>
    private sealed record StoredManifest(
        long SequenceNr,
        ImmutableHashSet<ulong> Pages,
        ImmutableArray<ulong> Replaced
    );

    /// <summary>Reports that the new pages of a snapshot are stored.</summary>
    internal sealed record PagesStored(ImmutableArray<(EntryPage Page, ulong Key)> Pages, long SequenceNr)
        : INoSerializationVerificationNeeded;

    /// <summary>Reports that a snapshot's pages could not be stored; a later snapshot retries.</summary>
    internal sealed record NotStored(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>Lists all of the directory's pages in the store.</summary>
    internal sealed record Listed(ImmutableArray<ulong> Keys) : INoSerializationVerificationNeeded;

    /// <summary>Reports that unused pages were deleted or, with a cause, that they remain for now.</summary>
    internal sealed record Dropped(Exception? Cause) : INoSerializationVerificationNeeded;

    /// <summary>Whether <see cref="BeginIdleCleanup"/> may find events or snapshots to delete.</summary>
    public bool NeedsCleanup => _eventsSinceSnapshot >= MinEventsWhenIdle || _hasOlder;

    public bool IsSaving => _saving is not null;

    /// <summary>Records the snapshot from which the directory was recovered.</summary>
    public void Restored(DirectoryState state, long sequenceNr) =>
        _last = new StoredManifest(sequenceNr, KeysOf(state), state.ReplacedPages);

    /// <summary>Counts an event that was replayed after the snapshot.</summary>
    public void Replayed() => _eventsSinceSnapshot++;

    /// <summary>Requests a snapshot with the next message, if there were events since the last one.</summary>
    public void RequestSnapshot() => _isSnapshotRequested = true;

    /// <summary>Starts idle cleanup, with a snapshot if there are many events for the manifest's size.</summary>
    public void BeginIdleCleanup(DirectoryState state)
    {
        _isCleaningUp = true;
        _isSnapshotRequested |=
            _eventsSinceSnapshot >= Math.Max(MinEventsWhenIdle, ManifestSize(state) / EventsPerPage);
    }

    /// <summary>Counts newly stored events, and starts a snapshot of the resulting state if one is due.</summary>
    public void Stored(int events, DirectoryState after, long sequenceNr)
    {
        _eventsSinceSnapshot += events;
        if (_saving is not null || (_eventsSinceSnapshot < _due && !_isSnapshotRequested))
            return;
        if (_eventsSinceSnapshot == 0)
        {
            _isSnapshotRequested = false;
            return;
        }
        if (!_isSnapshotRequested && _due == _every)
        {
            _due = EventsUntilDue(after);
            if (_due > _eventsSinceSnapshot)
                return;
        }
        _eventsSinceSnapshot = 0;
        _due = _every;
        _saving = after;
        _isSnapshotRequested = false;
        ImmutableArray<(EntryPage Page, ulong Key)> pages =
            after.Entries.Weight + after.Detached.Weight <= MaxInManifest
                ? []
                : [.. after.Pages.Where(p => p.Key == 0).Select(p => (p, ++_nextKey))];
        StoreAsync(pages)
            .PipeTo(self, ActorRefs.NoSender, () => new PagesStored(pages, sequenceNr), cause => new NotStored(cause));
    }

    /// <summary>Saves the manifest once its pages are stored.</summary>
    public void SaveManifest(PagesStored stored)
    {
        foreach (var (page, key) in stored.Pages)
            page.IsStored(key);
        var names = KeysOf(_saving!);
        _saving = _saving! with { ReplacedPages = [.. _last.Pages.Except(names).Order()] };
        manifests.Tell(new SaveSnapshot(new SnapshotMetadata(id, stored.SequenceNr, DateTime.MinValue), _saving), self);
    }

    public void Failed() => _saving = null;

    /// <summary>
    /// Records a saved snapshot. Returns the sequence number up to which events and older manifests can be deleted, or
    /// 0 if all are needed.
    /// </summary>
    public long Saved(long sequenceNr)
    {
        if (_saving is not { } saved)
            return 0;
        _hasOlder = true;
        _before = _last;
        _last = new StoredManifest(sequenceNr, KeysOf(saved), saved.ReplacedPages);
        _saving = null;
        _unneeded = [.. _unneeded, .. _before.Replaced];
        return _isCleaningUp ? EndIdleCleanup() : _before.SequenceNr;
    }

    /// <summary>Like <see cref="Saved"/>, but ends the idle cleanup and keeps only the last snapshot.</summary>
    public long EndIdleCleanup()
    {
        if (IsSaving)
            return 0;
        _isCleaningUp = false;
        if (!_hasOlder)
            return 0;
        _hasOlder = false;
        _unneeded = [.. _unneeded, .. _last.Replaced];
        _last = _last with { Replaced = [] };
        _before = None;
        return _last.SequenceNr;
    }

    /// <summary>
    /// Suspends page deletion until <see cref="ResumePageDeletion"/>, because a scan of all current pages can outlast
    /// several snapshots.
    /// </summary>
    public void SuspendPageDeletion() => _keepsPages = true;

    /// <summary>Resumes page deletion, starting with the next snapshot.</summary>
    public void ResumePageDeletion() => _keepsPages = false;

    /// <summary>Deletes the pages that only the deleted manifests listed.</summary>
    public void ManifestsDeleted()
    {
        if (_keepsPages)
            return;
        Drop(_unneeded);
        _unneeded = [];
        if (_isSwept)
            return;
        _isSwept = true;
        store.ListAsync(id).PipeTo(self, ActorRefs.NoSender, keys => new Listed(keys), cause => new Dropped(cause));
    }

    /// <summary>Deletes pages that earlier activations left behind and no manifest lists.</summary>
    public void DropUnreferenced(Listed listed)
    {
        if (_keepsPages)
        {
            _isSwept = false; // Retry after the next snapshot.
            return;
        }
        Drop([.. listed.Keys.Where(key => !IsOwn(key) && !IsNamed(key))]);

        bool IsOwn(ulong key) => key >= _firstKey && key <= _nextKey;
        bool IsNamed(ulong key) => _last.Pages.Contains(key) || _before.Pages.Contains(key);
    }

    /// <summary>Stores pages in batches, so that encoding thousands of them does not block the directory.</summary>
    private async Task StoreAsync(ImmutableArray<(EntryPage Page, ulong Key)> pages)
    {
        foreach (var some in pages.Chunk(PageBatchSize))
            await store
                .PutAsync(id, [.. some.Select(p => new PageRow(p.Key, PageStore.Encode(p.Page)))])
                .ConfigureAwait(false);
    }

    private int EventsUntilDue(DirectoryState state)
    {
        var changed = state.Pages.Count(page => page.Key == 0);
        return Math.Clamp(Math.Max(EventsPerPage * changed, ManifestSize(state)), _every, EventsPerPage * _every);
    }

    /// <summary>Returns the size of the state's manifest, measured in listed pages.</summary>
    private static int ManifestSize(DirectoryState state) =>
        state.Pages.Count() + (state.Totals.Rows.Count / ChildrenPerPage);

    private void Drop(ImmutableArray<ulong> keys)
    {
        if (!keys.IsEmpty)
            store
                .DropAsync(id, keys)
                .PipeTo(self, ActorRefs.NoSender, () => new Dropped(null), cause => new Dropped(cause));
    }

    private static ImmutableHashSet<ulong> KeysOf(DirectoryState state) =>
        [.. state.Pages.Where(p => p.Key != 0).Select(p => p.Key)];
}
