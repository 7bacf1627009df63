using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Namespace;

/// <summary>
/// Manages which pages of a directory are in memory, on behalf of its actor. Deciding commands and applying events are
/// pure, so work that touches an unloaded page starts a read and is retried when the actor receives <see cref="Read"/>.
/// </summary>
internal sealed class DirectoryPager(string id, IPageStore store, IActorRef self, long maxClean)
{
    /// <summary>The max number of pages being prefetched for queued messages.</summary>
    private const int MaxPrefetchedPages = 64;

    /// <summary>The max number of pages in memory at a time while the id table is built.</summary>
    private const int ScanBatchSize = 16;

    private readonly HashSet<EntryPage> _loading = [];
    private readonly Queue<EntryPage> _clean = [];
    private long _cleanWeight;

    /// <summary>Delivers pages that were read from the store.</summary>
    internal sealed record Read(ImmutableArray<EntryPage> Pages, ImmutableArray<PageRow> Rows)
        : INoSerializationVerificationNeeded;

    /// <summary>Delivers the table of entry ids, as of the time it was requested.</summary>
    internal sealed record NumbersRead(EntryIdIndex.Tables Tables) : INoSerializationVerificationNeeded;

    /// <summary>Reports that the id table could not be built; the callers retry.</summary>
    internal sealed record NumbersNotRead(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>Reports that a required page could not be read, so the directory cannot continue.</summary>
    internal sealed record Failed(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>Runs the work. If it needs unloaded pages, starts reading them and returns false.</summary>
    public bool Try<T>(Func<T> work, [MaybeNullWhen(false)] out T result)
    {
        try
        {
            result = work();
            return true;
        }
        catch (PagesAwayException away)
        {
            result = default;
            Fetch(away.Pages);
            return false;
        }
    }

    /// <summary>Prefetches the pages that queued work will need.</summary>
    public void Prefetch<T>(Func<T> work)
    {
        if (_loading.Count >= MaxPrefetchedPages)
            return;
        try
        {
            work();
        }
        catch (PagesAwayException away)
        {
            Fetch(away.Pages);
        }
        catch (NumbersAwayException)
        {
            // The work throws this again, and it is handled, when the message is processed.
        }
    }

    /// <summary>Starts reading the pages that are not in memory.</summary>
    public void Fetch(IEnumerable<EntryPage> pages)
    {
        ImmutableArray<EntryPage> wanted = [.. pages.Where(p => !p.IsHere && _loading.Add(p))];
        if (wanted.IsEmpty)
            return;
        store
            .ReadAsync(id, [.. wanted.Select(p => p.Key)])
            .PipeTo(self, ActorRefs.NoSender, rows => new Read(wanted, rows), cause => new Failed(cause));
    }

    public void AddToMemory(Read read)
    {
        foreach (var (page, row) in read.Pages.Zip(read.Rows))
        {
            _loading.Remove(page);
            if (page.IsHere)
                continue;
            page.Fill(Records(row));
            MarkClean(page);
        }
    }

    /// <summary>Marks a page as stored, so that it may be evicted from memory.</summary>
    public void MarkClean(EntryPage page)
    {
        _clean.Enqueue(page);
        _cleanWeight += page.Weight;
    }

    /// <summary>
    /// Builds the id table in the background by reading every page once, without caching. Stored pages must not be
    /// deleted until the actor receives <see cref="NumbersRead"/> or <see cref="NumbersNotRead"/>.
    /// </summary>
    public void ReadNumbers(EntryPages entries)
    {
        ImmutableArray<(EntryPage Page, ImmutableArray<byte[]> Held)> pages =
        [
            .. entries.Pages.Select(p => (p, p.Held)),
        ];
        BuildIdTablesAsync(pages)
            .PipeTo(self, ActorRefs.NoSender, tables => new NumbersRead(tables), cause => new NumbersNotRead(cause));
    }

    /// <summary>Evicts stored pages that were not used recently. Called after each message.</summary>
    public void EvictUnusedPages()
    {
        for (var looked = 2 * _clean.Count; _cleanWeight > maxClean && looked > 0; looked--)
        {
            var page = _clean.Dequeue();
            if (page.WasTouched)
            {
                page.ClearTouched();
                _clean.Enqueue(page);
                continue;
            }
            page.Unload();
            _cleanWeight -= page.Weight;
        }
    }

    private async Task<EntryIdIndex.Tables> BuildIdTablesAsync(
        ImmutableArray<(EntryPage Page, ImmutableArray<byte[]> Held)> pages
    )
    {
        // Yield, so that pages in memory are also decoded off the actor's thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var numbers = new EntryIdIndex.Builder();
        foreach (var some in pages.Chunk(ScanBatchSize))
        {
            ImmutableArray<ulong> away = [.. some.Where(p => p.Held.IsDefault).Select(p => p.Page.Key)];
            var rows = away.IsEmpty ? [] : await store.ReadAsync(id, away).ConfigureAwait(false);
            var records = some.Where(p => !p.Held.IsDefault).Select(p => p.Held).Concat(rows.Select(Records));
            numbers.Add([.. records.SelectMany(page => page).Select(EntryRecord.Read)]);
        }
        return numbers.ToTables();
    }

    private ImmutableArray<byte[]> Records(PageRow row) =>
        row.Bytes.IsEmpty
            ? throw new InvalidDataException($"{id}: page {row.Key:x} is not in the store")
            : PageStore.Decode(row.Bytes);
}
