using System.Collections.Immutable;
using System.ComponentModel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Stores pages in the metadata store, under the fence of their persistence id's journal. Writes go in small batches,
/// so that a large snapshot does not hold up the Raft log.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftPageStore(KvGroup group, JournalSettings settings) : IPageStore
{
    /// <summary>The number of pages per read request. The response has as many as fit in one message.</summary>
    private const int PagesPerRead = 64;

    private const int KeysPerEntry = 10_000;

    public async Task PutAsync(string persistenceId, ImmutableArray<PageRow> pages)
    {
        var fence = await group.FenceOfAsync(persistenceId, settings.Patience).ConfigureAwait(false);
        ImmutableArray<PageRow> stored =
        [
            .. pages.Select(page => page with { Bytes = Compression.Compress(page.Bytes) }),
        ];
        foreach (var wave in Batches(stored).Chunk(settings.ChunksInFlight))
            await Task.WhenAll(
                    wave.Select(some => ExecuteAsync(persistenceId, new PutPages(persistenceId, fence, some)))
                )
                .ConfigureAwait(false);
    }

    public async Task<ImmutableArray<PageRow>> ReadAsync(string persistenceId, ImmutableArray<ulong> keys)
    {
        var parts = await Task.WhenAll(
                keys.Chunk(PagesPerRead).Select(some => ReadBatchAsync(persistenceId, [.. some]))
            )
            .ConfigureAwait(false);
        return [.. parts.SelectMany(p => p).Select(page => page with { Bytes = Compression.Decompress(page.Bytes) })];
    }

    public async Task DropAsync(string persistenceId, ImmutableArray<ulong> keys)
    {
        var fence = await group.FenceOfAsync(persistenceId, settings.Patience).ConfigureAwait(false);
        foreach (var some in keys.Chunk(KeysPerEntry))
            await ExecuteAsync(persistenceId, new DropPages(persistenceId, fence, [.. some])).ConfigureAwait(false);
    }

    public async Task<ImmutableArray<ulong>> ListAsync(string persistenceId)
    {
        var keys = ImmutableArray.CreateBuilder<ulong>();
        for (var from = 0ul; ; )
        {
            var part = await QueryAsync<PageKeys>(persistenceId, new ListPages(persistenceId, from))
                .ConfigureAwait(false);
            keys.AddRange(part.Keys);
            if (!part.More)
                return keys.ToImmutable();
            from = part.Keys[^1] + 1;
        }
    }

    private async Task<List<PageRow>> ReadBatchAsync(string id, ImmutableArray<ulong> keys)
    {
        var found = new List<PageRow>();
        while (found.Count < keys.Length)
            found.AddRange(
                (await QueryAsync<PagesRead>(id, new ReadPages(id, keys[found.Count..])).ConfigureAwait(false)).Pages
            );
        return found;
    }

    /// <summary>Splits the pages into batches of about the size of a snapshot chunk.</summary>
    private IEnumerable<ImmutableArray<PageRow>> Batches(ImmutableArray<PageRow> pages)
    {
        var first = 0;
        var size = 0;
        for (var i = 0; i < pages.Length; i++)
        {
            if (i > first && size + pages[i].Bytes.Length > settings.ChunkBytes)
            {
                yield return pages[first..i];
                first = i;
                size = 0;
            }
            size += pages[i].Bytes.Length;
        }
        if (first < pages.Length)
            yield return pages[first..];
    }

    private async Task ExecuteAsync(string id, Kv.KvProtocol.IEntry entry)
    {
        var answer = await group.Client.DoAsync(entry, settings.Patience).ConfigureAwait(false);
        if (answer is not Done)
            throw RaftJournal.ToException(id, answer);
    }

    private async Task<T> QueryAsync<T>(string id, Kv.KvProtocol.IQuestion question)
        where T : class =>
        await group.Client.LookAsync(question, settings.Patience).ConfigureAwait(false) is var answer
        && answer is T found
            ? found
            : throw RaftJournal.ToException(id, answer);
}
