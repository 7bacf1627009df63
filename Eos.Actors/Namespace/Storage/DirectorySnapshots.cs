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
    /// <summary>Pages of no more than this together are stored in the manifest.</summary>
    private const long MaxInManifest = 32 << 10;

    /// <summary>
    /// A snapshot waits until it has so many events for each page that it writes, and one for each that its manifest
    /// names, as long as that is not too many events.
    /// </summary>
    private const int EventsPerPage = 8;

    /// <summary>Fewer events take less room than the snapshot that would replace them.</summary>
    private const int LeastEventsAtRest = 4;

    /// <summary>A manifest has a row for each sub-directory; so many count as a page that it names.</summary>
    private const int ChildrenPerPage = 16;

    /// <summary>Pages that are encoded before the first of them are stored.</summary>
    private const int PagesAtOnce = 64;

    private static readonly Kept None = new(0, [], []);

    private readonly int _every = every;
    private readonly ulong _firstKey = firstKey;
    private ulong _nextKey = firstKey;
    private int _since;
    private int _due = every;
    private DirectoryState? _saving;
    private Kept _last = None;
    private Kept _before = None;
    private ImmutableArray<ulong> _unneeded = [];
    private bool _isSwept;
    private bool _keepsPages;
    private bool _isHurried;
    private bool _isResting;
    private bool _hasOlder;

    /// <summary>What a stored manifest names, and what the one before it named that it does not.</summary>
    private sealed record Kept(long SequenceNr, ImmutableHashSet<ulong> Pages, ImmutableArray<ulong> Replaced);

    /// <summary>These pages are stored.</summary>
    internal sealed record PagesStored(ImmutableArray<(EntryPage Page, ulong Key)> Pages, long SequenceNr)
        : INoSerializationVerificationNeeded;

    /// <summary>The pages of a snapshot could not be stored; there will be another.</summary>
    internal sealed record NotStored(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>All pages that the store has.</summary>
    internal sealed record Listed(ImmutableArray<ulong> Keys) : INoSerializationVerificationNeeded;

    /// <summary>Pages that nobody needs were deleted, or stay a little longer.</summary>
    internal sealed record Dropped(Exception? Cause) : INoSerializationVerificationNeeded;

    /// <summary>There may be something that <see cref="Rest"/> would take away.</summary>
    public bool IsUntidy => _since >= LeastEventsAtRest || _hasOlder;

    /// <summary>A snapshot is being written.</summary>
    public bool IsSaving => _saving is not null;

    /// <summary>The directory woke with that snapshot.</summary>
    public void Restored(DirectoryState state, long sequenceNr) =>
        _last = new Kept(sequenceNr, KeysOf(state), state.ReplacedPages);

    /// <summary>An event behind that snapshot was replayed.</summary>
    public void Replayed() => _since++;

    /// <summary>Let the next turn take a snapshot, if there were events since the last one.</summary>
    public void Hurry() => _isHurried = true;

    /// <summary>The same if the events are many beside the manifest that would be written.</summary>
    public void Rest(DirectoryState state)
    {
        _isResting = true;
        _isHurried |= _since >= Math.Max(LeastEventsAtRest, Named(state) / EventsPerPage);
    }

    /// <summary>Events were stored, and then the state was that: takes a snapshot if it is time.</summary>
    public void Stored(int events, DirectoryState after, long sequenceNr)
    {
        _since += events;
        if (_saving is not null || (_since < _due && !_isHurried))
            return;
        if (_since == 0)
        {
            _isHurried = false;
            return;
        }
        if (!_isHurried && _due == _every)
        {
            _due = EventsUntilDue(after);
            if (_due > _since)
                return;
        }
        _since = 0;
        _due = _every;
        _saving = after;
        _isHurried = false;
        ImmutableArray<(EntryPage Page, ulong Key)> pages =
            after.Entries.Weight + after.Detached.Weight <= MaxInManifest
                ? []
                : [.. after.Pages.Where(p => p.Key == 0).Select(p => (p, ++_nextKey))];
        StoreAsync(pages)
            .PipeTo(self, ActorRefs.NoSender, () => new PagesStored(pages, sequenceNr), cause => new NotStored(cause));
    }

    /// <summary>Now the manifest can name them.</summary>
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
    /// The snapshot is there. Up to which number events are not needed any more, and the manifests before it; 0: all
    /// are.
    /// </summary>
    public long Saved(long sequenceNr)
    {
        if (_saving is not { } saved)
            return 0;
        _hasOlder = true;
        _before = _last;
        _last = new Kept(sequenceNr, KeysOf(saved), saved.ReplacedPages);
        _saving = null;
        _unneeded = [.. _unneeded, .. _before.Replaced];
        return _isResting ? Rested() : _before.SequenceNr;
    }

    /// <summary>As <see cref="Saved"/>, after the turn of <see cref="Rest"/>: only the last snapshot stays.</summary>
    public long Rested()
    {
        if (IsSaving)
            return 0;
        _isResting = false;
        if (!_hasOlder)
            return 0;
        _hasOlder = false;
        _unneeded = [.. _unneeded, .. _last.Replaced];
        _last = _last with { Replaced = [] };
        _before = None;
        return _last.SequenceNr;
    }

    /// <summary>
    /// Somebody reads all pages of now, which take longer than some snapshots: none is deleted until
    /// <see cref="DropPagesAgain"/>.
    /// </summary>
    public void KeepPages() => _keepsPages = true;

    /// <summary>What was kept goes with the next snapshot.</summary>
    public void DropPagesAgain() => _keepsPages = false;

    /// <summary>Older manifests are gone, and with them the need of what only they named.</summary>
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

    /// <summary>What earlier activations left and no manifest names goes.</summary>
    public void DropUnnamed(Listed listed)
    {
        if (_keepsPages)
        {
            _isSwept = false; // with the next snapshot
            return;
        }
        Drop([.. listed.Keys.Where(key => !IsOwn(key) && !IsNamed(key))]);

        bool IsOwn(ulong key) => key >= _firstKey && key <= _nextKey;
        bool IsNamed(ulong key) => _last.Pages.Contains(key) || _before.Pages.Contains(key);
    }

    /// <summary>
    /// Some at a time: a snapshot may have thousands, and the directory has other things to do than to encode them.
    /// </summary>
    private async Task StoreAsync(ImmutableArray<(EntryPage Page, ulong Key)> pages)
    {
        foreach (var some in pages.Chunk(PagesAtOnce))
            await store
                .PutAsync(id, [.. some.Select(p => new PageRow(p.Key, PageStore.Encode(p.Page)))])
                .ConfigureAwait(false);
    }

    private int EventsUntilDue(DirectoryState state)
    {
        var changed = state.Pages.Count(page => page.Key == 0);
        return Math.Clamp(Math.Max(EventsPerPage * changed, Named(state)), _every, EventsPerPage * _every);
    }

    /// <summary>The size of a manifest, in pages that it names.</summary>
    private static int Named(DirectoryState state) => state.Pages.Count() + (state.Totals.Rows.Count / ChildrenPerPage);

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
