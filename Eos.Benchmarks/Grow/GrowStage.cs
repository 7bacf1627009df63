using System.Collections.Immutable;
using Eos.Api;
using Eos.Journal;
using Eos.Kv;
using Eos.Namespace;
using Eos.Wire;
using static Eos.Benchmarks.GrowLayout;
using static Eos.Kv.SystemProtocol;

namespace Eos.Benchmarks;

/// <summary>Fills an empty directory with subdirectories of files, in one transaction.</summary>
internal sealed class GrowStage
{
    private const string Lease = "bench-grow";

    private static readonly Manifest SnapshotCodec = DirectoryStore.Manifests.Single(m =>
        m.Type == typeof(DirectoryState)
    );

    private readonly GrowStore _store;
    private readonly DigestTrackingStore _rows;
    private readonly SystemSpace _system;
    private readonly Fence _fence;

    public GrowStage(GrowStore store)
    {
        _store = store;
        _rows = new DigestTrackingStore(store);
        _system = new SystemSpace(new KeySpace(_rows, KeySpace.System));
        _fence = new Fence(Lease, Apply<LeaseGranted>(new AcquireLease(Lease, Lease, TimeSpan.FromSeconds(10))).Token);
    }

    public void Write(DirectoryRecord self, GrowEncoder encoder, int firstFile)
    {
        var parent = DirectoryState.Unborn with { Life = Life.Live, Self = self };
        var loaded = default(KvDigest);
        var children = Enumerable
            .Range(0, DirectoriesPerStage)
            .Select(directory => firstFile + (directory * FilesPerDirectory))
            .AsParallel()
            .AsOrdered()
            .WithMergeOptions(ParallelMergeOptions.NotBuffered)
            .Select(file => (file, encoder.Encode(self, file)));
        foreach (var (file, child) in children)
        {
            WriteDirectory(child.State, child.Pages, []);
            loaded = _store.Load(child.IndexRows, loaded);
            parent = parent.WithEntry(new ChildEntry(DirectoryName(file), child.State.Self!));
            parent = parent with { Totals = parent.Totals.Heard([child.State.Report]) };
        }

        // The running node passes these totals up to the root.
        var due = parent.Totals with { Version = FilesPerStage, IsDue = true };
        parent = parent with { Totals = due };
        WriteDirectory(parent, [], [.. IndexRules.RowsOf(parent)]);
        Apply<Done>(new ReleaseLease(Lease, _fence.Token));
        _store.Commit(_store.Mark with { Digest = Sum(_rows.Digest, loaded) });
    }

    private static KvDigest Sum(KvDigest a, KvDigest b) =>
        new(unchecked(a.High + b.High), unchecked(a.Low + b.Low), a.Rows + b.Rows);

    /// <summary>Stores a directory. An empty event, trimmed at once, gives the snapshot its sequence number.</summary>
    private void WriteDirectory(DirectoryState state, ImmutableArray<PageRow> pages, ImmutableArray<IndexOp> index)
    {
        var id = DirectorySharding.PersistenceIdOf(state.Self!.Id);
        var last = Apply<Claimed>(new ClaimJournal(id, _fence)).HighestSequenceNr;
        Apply<Done>(new AppendJournal(id, _fence, last, [ReadOnlyMemory<byte>.Empty], index));
        Apply<Done>(new PutPages(id, _fence, pages));

        var snapshot = new StoredSnapshot(SnapshotCodec.Encode(state), EosSerializer.Id, SnapshotCodec.Name);
        var bytes = Compression.Compress(StoredSnapshot.Codec.Encode(snapshot));
        Apply<Done>(new PutSnapshot(id, _fence, last + 1, Timestamp: 0, Chunk: 0, Chunks: 1, bytes));
        Apply<Done>(new TrimJournal(id, _fence, last + 1));
    }

    private T Apply<T>(KvProtocol.IEntry entry)
        where T : class
    {
        var answer = _system.Apply(entry, new Moment(_store.Mark.Applied, _store.Mark.LogTime));
        return answer as T ?? throw new InvalidOperationException($"{entry.GetType().Name} failed: {answer}");
    }
}
