using System.Collections.Immutable;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Operations;
using static Eos.Kv.SystemProtocol;

namespace Eos.Services;

/// <summary>
/// Stores the job runner's service state in the metadata store. Writes are fenced, so a former master can't write.
/// Changes made during a write are batched into the next write.
/// </summary>
/// <param name="client">Null if the instance has no indexes; nothing is stored then.</param>
/// <param name="runInActor">Runs an action inside the job runner actor.</param>
internal sealed class ServiceStore(KvClient? client, ulong token, Action<Action> runInActor)
{
    /// <summary>The journal that owns the service rows. It has no events.</summary>
    private const string Journal = "services";

    private const int MaxBatchSize = 1000;

    private readonly Fence _fence = new(MasterProtocol.LeaseName, token);
    private readonly Queue<(IndexOp? Change, Action? Stored)> _waiting = new();
    private bool _isWriting;

    /// <summary>Raised when a write is rejected: this node is no longer master, or must reclaim the journal.</summary>
    public event Action<string>? Refused;

    /// <summary>Makes this master the only writer, then reads all rows of the given indexes.</summary>
    public async Task<ILookup<string, KvRow>> OpenAsync(params string[] indexes)
    {
        List<(string Index, KvRow Row)> rows = [];
        if (
            client is not null
            && await client.DoAsync(new ClaimJournal(Journal, _fence)).ConfigureAwait(false)
                is not Claimed
                    and var answer
        )
            throw new EosException(Errno.Stale, $"can't claim the service state in the metadata store: {answer}");

        foreach (var index in client is null ? [] : indexes)
        {
            var pages = PageReader.ReadAsync(
                Array.Empty<byte>(),
                after => ReadPageAsync(index, after),
                Listings.NextCursor
            );
            await foreach (var page in pages.ConfigureAwait(false))
                rows.AddRange(page.Rows.Select(row => (index, row)));
        }

        return rows.ToLookup(row => row.Index, row => row.Row);
    }

    private async Task<IndexRows> ReadPageAsync(string index, byte[] after) =>
        await client!.LookAsync(new ScanIndex(index, default, after, MaxBatchSize)).ConfigureAwait(false) as IndexRows
        ?? throw new EosException(Errno.TryAgain, "can't read the service state from the metadata store");

    /// <summary>Sets a row, or deletes it if <c>value</c> is null.</summary>
    public void Set(string index, byte[] key, byte[]? value) =>
        Add(new IndexOp(index, key, value is null ? IndexChange.Delete : IndexChange.Set, value, 0), null);

    /// <summary>Runs the action once all earlier changes are stored.</summary>
    public void WhenStored(Action act) => Add(null, act);

    private void Add(IndexOp? change, Action? stored)
    {
        _waiting.Enqueue((change, stored));
        if (_isWriting)
            return;

        _isWriting = true;
        runInActor(WriteNext);
    }

    private void WriteNext()
    {
        var batch = new List<(IndexOp? Change, Action? Stored)>();
        while (batch.Count < MaxBatchSize && _waiting.TryDequeue(out var next))
            batch.Add(next);

        ImmutableArray<IndexOp> changes = [.. batch.Select(one => one.Change).OfType<IndexOp>()];
        if (client is null || changes.IsEmpty)
            OnWritten(batch, Done.Instance);
        else
            client.Do(new AppendJournal(Journal, _fence, 0, [], changes), null, answer =>
                runInActor(() => OnWritten(batch, answer))
            );
    }

    private void OnWritten(List<(IndexOp? Change, Action? Stored)> batch, IAnswer answer)
    {
        if (answer is not Done)
        {
            Refused?.Invoke(answer.ToString()!);
            return;
        }

        batch.ForEach(one => one.Stored?.Invoke());
        _isWriting = _waiting.Count > 0;
        if (_isWriting)
            runInActor(WriteNext);
    }
}
