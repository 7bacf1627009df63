using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Namespace;

/// <summary>
/// Which pages of one directory are in memory. Decisions and folds are pure, so they are simply tried: one that touches
/// a page that is away has this read it, and is tried again when <see cref="Read"/> comes. Belongs to the directory's
/// actor, which is told what was read.
/// </summary>
internal sealed class DirectoryPager(string id, IPageStore store, IActorRef self, long maxClean)
{
    /// <summary>Pages that are read for messages that wait, ahead of their turn.</summary>
    private const int MaxAhead = 64;

    /// <summary>Pages that are in memory at a time while all are read for their numbers.</summary>
    private const int MaxCounted = 16;

    private readonly HashSet<EntryPage> _coming = [];
    private readonly Queue<EntryPage> _clean = [];
    private long _cleanWeight;

    /// <summary>These pages were read.</summary>
    internal sealed record Read(ImmutableArray<EntryPage> Pages, ImmutableArray<PageRow> Rows)
        : INoSerializationVerificationNeeded;

    /// <summary>Which entry has which number, as it was when that was asked for.</summary>
    internal sealed record NumbersRead(EntryNumbers.Tables Tables) : INoSerializationVerificationNeeded;

    /// <summary>Not all pages could be read for it: whoever wanted to know asks again.</summary>
    internal sealed record NumbersNotRead(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>The store has not given what it must have: the directory can't go on.</summary>
    internal sealed record Failed(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>Whether the work could be done; if not, what it needs is under way.</summary>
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

    /// <summary>Begins to read what the work will need when its turn comes.</summary>
    public void Foresee<T>(Func<T> work)
    {
        if (_coming.Count >= MaxAhead)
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
            // found out again when its turn comes
        }
    }

    /// <summary>Begins to read these pages, if they are away.</summary>
    public void Fetch(IEnumerable<EntryPage> pages)
    {
        ImmutableArray<EntryPage> wanted = [.. pages.Where(p => !p.IsHere && _coming.Add(p))];
        if (wanted.IsEmpty)
            return;
        store
            .ReadAsync(id, [.. wanted.Select(p => p.Key)])
            .PipeTo(self, ActorRefs.NoSender, rows => new Read(wanted, rows), cause => new Failed(cause));
    }

    /// <summary>Takes what was read into memory.</summary>
    public void AddToMemory(Read read)
    {
        foreach (var (page, row) in read.Pages.Zip(read.Rows))
        {
            _coming.Remove(page);
            if (page.IsHere)
                continue;
            page.Fill(Records(row));
            IsClean(page);
        }
    }

    /// <summary>The page is stored, so its records may leave memory.</summary>
    public void IsClean(EntryPage page)
    {
        _clean.Enqueue(page);
        _cleanWeight += page.Weight;
    }

    /// <summary>
    /// Reads all pages once, beside the turns of the directory, and keeps none. Those that are stored must stay in the
    /// store until it has answered <see cref="NumbersRead"/> or <see cref="NumbersNotRead"/>.
    /// </summary>
    public void ReadNumbers(EntryPages entries)
    {
        ImmutableArray<(EntryPage Page, ImmutableArray<byte[]> Held)> pages =
        [
            .. entries.Pages.Select(p => (p, p.Held)),
        ];
        NumbersAsync(pages)
            .PipeTo(self, ActorRefs.NoSender, tables => new NumbersRead(tables), cause => new NumbersNotRead(cause));
    }

    /// <summary>A message has had its turn: stored pages that were not used for a while leave memory.</summary>
    public void TurnEnded()
    {
        for (var looked = 2 * _clean.Count; _cleanWeight > maxClean && looked > 0; looked--)
        {
            var page = _clean.Dequeue();
            if (page.WasTouched)
            {
                page.Rest();
                _clean.Enqueue(page);
                continue;
            }
            page.Unload();
            _cleanWeight -= page.Weight;
        }
    }

    private async Task<EntryNumbers.Tables> NumbersAsync(
        ImmutableArray<(EntryPage Page, ImmutableArray<byte[]> Held)> pages
    )
    {
        // what is in memory is read outside of the turn too
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var numbers = new EntryNumbers.Builder();
        foreach (var some in pages.Chunk(MaxCounted))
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
