using System.Collections.Immutable;
using System.Diagnostics;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Traffic;
using Eos.Transfers;
using Eos.Views;
using static Eos.Fst.InlineProtocol;

namespace Eos.Operations;

/// <summary>
/// One attempt to store a small file without an open: it sends the replicas to all filesystems at once, and tells them
/// the outcome when it is disposed. Replicas are dropped only if no commit can still succeed. In doubt, the
/// filesystems query the directory themselves.
/// </summary>
internal sealed class InlineUpload : IDisposable
{
    private readonly IOperationContext _context;
    private readonly OperationFacts _facts;
    private readonly ImmutableArray<FsId> _locations;
    private readonly OpId _attempt;
    private readonly ulong _epoch;
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly Task<List<Response>> _stored;
    private ImmutableArray<FsId> _committed = [];
    private int _resendsBeforeCommit;
    private bool _isInDoubt;

    public InlineUpload(
        IOperationContext context,
        OperationFacts facts,
        ReplicaRecord record,
        ReadOnlyMemory<byte> bytes,
        ImmutableArray<FsId> locations
    )
    {
        _context = context;
        _facts = facts;
        _locations = locations;
        _attempt = facts.NewOp();
        Record = record;
        _epoch = facts.Cache.EpochOf(record.Directory);
        // A local filesystem is last, and so can't delay the others while it syncs on this thread.
        _stored = facts.Inline.AskAsync(context, [.. locations.Reverse().Select(RequestFor)]);

        IRequest RequestFor(FsId fs)
        {
            var order = new StoreReplica(fs, _attempt, record, bytes);
            return UploadPlan.IsBulk(bytes) && ViewRules.RemotePlaces(facts.View(), [fs]) is [var place]
                ? new BulkReplica(order, place)
                : order;
        }
    }

    public ReplicaRecord Record { get; }

    public bool IsCommitted => !_committed.IsEmpty;

    /// <summary>Waits for the filesystems. Returns true if all replicas are on stable storage.</summary>
    public async Task<bool> AreReplicasStoredAsync() => (await _stored).Count == _locations.Length;

    /// <summary>Returns the commit to send. Its outcome is in doubt until <see cref="EndCommit"/>.</summary>
    public DirectoryProtocol.InlineCommit BeginCommit(ulong? bucketDigest)
    {
        _resendsBeforeCommit = _context.Resends;
        _isInDoubt = true;
        return new(_epoch, Record.Checksum, Record.Modified, bucketDigest);
    }

    /// <summary>Records the reply. A rejection is not final if the commit was resent, as a copy may succeed.</summary>
    public void EndCommit(DirectoryProtocol.IReply? reply)
    {
        _isInDoubt = _context.Resends != _resendsBeforeCommit;
        if (reply is DirectoryProtocol.FileOpened { Open: { Plan.IsInline: true } open } && open.File == Record.File)
            _committed = open.Plan.Locations;
    }

    /// <summary>Counts the stored file in the I/O statistics, as the head of an upload does.</summary>
    public void CountTraffic(TransferClient client, uint gid, string path)
    {
        var transfer = new TransferContext(
            client,
            Record.Uid,
            gid,
            path,
            Record.File,
            _locations[0],
            Record.Layout,
            Size: 0,
            Writes: true
        );
        using var account = _facts.Traffic?.Begin(transfer, hearsCalls: false);
        account?.Record(isWrite: true, at: 0, (long)Record.Size, _began);
        account?.Stored = (Record.File, Record.Size);
    }

    public void Dispose() =>
        _context.Order([
            .. from fs in _locations
            let isKept = _committed.Contains(fs)
            where isKept || !_isInDoubt
            select new SettleReplicas(fs, [_attempt], isKept ? Settlement.Keep : Settlement.Drop),
        ]);
}
