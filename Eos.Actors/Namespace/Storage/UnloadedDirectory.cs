using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Answers queries from the stored state of one directory. It decodes the manifest once. Each query reads the later
/// events and the pages that it needs, which covers every acknowledged change. Queries may run concurrently.
/// </summary>
internal sealed class UnloadedDirectory(DirectoryId id, DirectoryParts dependencies, SleepStores stores)
{
    /// <summary>The max number of attempts to read a directory that keeps changing.</summary>
    private const int MaxTries = 5;

    private readonly string _journal = DirectorySharding.PersistenceIdOf(id);
    private readonly ConcurrentQueue<EntryPage> _loadedPages = new();

    /// <summary>Any earlier state with its sequence number, or null if the manifest must be read.</summary>
    private volatile Task<(DirectoryState State, long Number)>? _known;

    public DirectoryId Id => id;

    /// <summary>The number of running queries, as counted by the <see cref="SleepReader"/>.</summary>
    public int Queries { get; set; }

    /// <summary>The number of files and subdirectories that the last query saw.</summary>
    public ulong EntryCount { get; private set; }

    public async Task<object> AnswerAsync(ISleepQuery query)
    {
        for (var tries = 0; tries < MaxTries; tries++)
        {
            if (await TryAnswerAsync(query).ConfigureAwait(false) is { } reply)
                return reply;
            _known = null;
        }
        return new Unknown(id, query.Op);
    }

    /// <summary>Releases the entries that queries have read. A query that still needs them reads them again.</summary>
    public void UnloadPages()
    {
        while (_loadedPages.TryDequeue(out var page))
            page.Unload();
    }

    /// <summary>Returns null if events or pages were deleted after a newer manifest was stored.</summary>
    private async Task<object?> TryAnswerAsync(ISleepQuery query)
    {
        var (state, number) = await (_known ??= LoadManifestAsync()).ConfigureAwait(false);
        if (await stores.Events.ReadAsync(_journal, number).ConfigureAwait(false) is not { } events)
            return null;
        if (await ReplayAsync(state, events).ConfigureAwait(false) is not { } current)
            return null;

        _known = Task.FromResult((current, number + events.Count));
        EntryCount = current.Counts.Files + current.Counts.Directories;
        var facts = new Facts(dependencies.Clock.Now, dependencies.Settings);
        return await TryAsync(() => DirectoryRules.Decide(current, query.Waking, facts).Reply!).ConfigureAwait(false);
    }

    /// <summary>Applies the events, or returns null if the directory has changed in the meantime.</summary>
    private async Task<DirectoryState?> ReplayAsync(DirectoryState state, IEnumerable<object> events)
    {
        foreach (var e in events)
        {
            var before = state;
            if (await TryAsync(() => before.Apply((IEvent)e)).ConfigureAwait(false) is not { } after)
                return null;
            state = after;
        }
        return state;
    }

    private async Task<(DirectoryState State, long Number)> LoadManifestAsync()
    {
        var answer = await stores
            .Snapshots.Ask<object>(new LoadSnapshot(_journal, SnapshotSelectionCriteria.Latest, long.MaxValue))
            .ConfigureAwait(false);
        return answer switch
        {
            LoadSnapshotResult { Snapshot: { } found } => ((DirectoryState)found.Snapshot, found.Metadata.SequenceNr),
            LoadSnapshotResult => (DirectoryState.Unborn, 0),
            LoadSnapshotFailed failure => throw failure.Cause,
            _ => throw new InvalidOperationException(
                $"{_journal}: unexpected response {answer.GetType().Name} from the snapshot store"
            ),
        };
    }

    /// <summary>
    /// Runs the work, reading the pages that it needs. Returns null if a page is missing because the directory was
    /// loaded and changed.
    /// </summary>
    private async Task<T?> TryAsync<T>(Func<T> work)
        where T : class
    {
        while (true)
        {
            ImmutableArray<EntryPage> away;
            try
            {
                return work();
            }
            catch (PagesAwayException e)
            {
                away = [.. e.Pages.Where(p => !p.IsHere)];
            }
            var rows = await stores.Pages.ReadAsync(_journal, [.. away.Select(p => p.Key)]).ConfigureAwait(false);
            foreach (var (page, row) in away.Zip(rows))
            {
                if (row.Bytes.IsEmpty)
                    return null;
                page.Fill(PageStore.Decode(row.Bytes));
                _loadedPages.Enqueue(page);
            }
        }
    }
}
