using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The changes of one client to a file, anywhere and for as long as it likes. They go into a <see cref="Draft"/>
/// before they are answered, and from there into the file at a sync, at the close, or when the client is gone. A
/// failure is final. Not thread-safe.
/// </summary>
internal sealed class DraftWriter
{
    /// <summary>More ranges than these are committed without being asked: they take memory.</summary>
    private const int ManyExtents = 1 << 16;
    private const int MaxExtents = 1 << 20;

    /// <summary>The same for bytes, which take room on the disk once more.</summary>
    private const long ManyBytes = 1L << 30;

    private readonly HandleParts _parts;
    private readonly IFilesystemGate _gate;
    private readonly Draft _draft;
    private readonly DraftReader _reader;
    private readonly Action _ended;

    /// <summary>As it was opened, with the quota that was heard last.</summary>
    private Capability _capability;
    private TransferRefusal? _failure;
    private bool _isOver;
    private bool _wasLonger;
    private bool _hasCommitted;

    /// <summary>Blocks that the changes touch, some perhaps counted several times, and the last of them.</summary>
    private long _blocks;
    private long _lastBlock;

    /// <param name="ended">Is called when it has let go of the draft.</param>
    public DraftWriter(HandleParts parts, IFilesystemGate gate, Draft draft, Action ended)
    {
        _parts = parts;
        _gate = gate;
        _draft = draft;
        _ended = ended;
        _reader = new DraftReader(parts, gate, draft);
        _capability = SignedCapability.Peek(draft.Capability)!;
        Lease = new HandleLease(parts, () => (_capability, File));
    }

    public FileId File => _draft.Basis.File;

    public long Length => _draft.Length;

    /// <summary>Through it the file's directory knows where `stat` hears the answered length.</summary>
    public HandleLease Lease { get; }

    /// <summary>Others are to see a greater length than the committed one; any thread may ask.</summary>
    public bool IsLonger => _draft.Basis.IsStored && AnsweredEnd > _draft.Basis.Length;

    /// <summary>The capability of the open, and the filesystem that has the draft.</summary>
    public Admission Admission => new(new ChainGrant(_capability, _draft.Capability, 0), _gate);

    /// <summary>By which the client finds the file again at a gateway, once it is stored.</summary>
    public string HeldAs => Sign(_capability with { File = File });

    /// <summary>Where the changes end that are not committed; any thread may ask.</summary>
    public long AnsweredEnd => IsChanged && !IsAllOrNothing ? Length : 0;

    public Instant Modified => _capability.Modified ?? _draft.Modified;

    /// <summary>The changes since the last commit count only if the client commits them.</summary>
    public bool IsAllOrNothing => _capability.Handle!.IsAllOrNothing || HasCheckpoint;

    /// <summary>The file as it was committed last; null: it never was.</summary>
    public (FileId File, ulong Size)? Stored => _draft.Basis.IsStored ? (File, (ulong)_draft.Basis.Length) : null;

    public bool HasCheckpoint => _draft.Basis.HasCheckpoint;

    public bool IsChanged => _draft.Bytes > 0;

    /// <summary>It has changes that count when its client is gone. After a refusal, a file is not replaced.</summary>
    public bool IsKeptUnasked =>
        IsChanged && !IsAllOrNothing && MayCommitEarly && (_failure is null || _draft.Basis.IsStored);

    /// <summary>Before its first commit, a file that must meet a size or a checksum is not complete.</summary>
    private bool MayCommitEarly =>
        _draft.Basis.IsStored || (!IsAllOrNothing && (ulong)Length >= _capability.Content.MinSize);

    /// <summary>A new name shows an empty file at once. Who loses a race for it asks again.</summary>
    public async Task BeginAsync(CancellationToken cancel)
    {
        if (_draft.Basis.IsStored)
            return;
        if (!_capability.Handle!.IsNew || !MayCommitEarly)
        {
            _gate.End(await _gate.BeginAsync(_capability, cancel)); // the directory need not wait for this open
            return;
        }
        try
        {
            var empty = _capability with { Handle = null, Client = null };
            await new DraftCommit(_parts, _draft, _capability).StoreAsync(new ChainGrant(empty, Sign(empty), 0));
            _hasCommitted = true;
        }
        catch (EosException)
        {
            await CommitAsync();
        }
    }

    public async Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        _failure ??= await TransferStep.Run(AdmitAsync(at, length, cancel));

    public async Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        await ExpectAsync(at, bytes.Length, cancel) ?? await ChangeAsync(now => Write(bytes, at, now));

    /// <summary>A step has failed before it came here. Gives the first failure.</summary>
    public TransferRefusal Fail(TransferRefusal refusal) => _failure ??= refusal;

    /// <summary>
    /// Commits what was answered, if another writer is about to change some of it. A failure is that writer's, unless
    /// this draft is damaged.
    /// </summary>
    /// <param name="end">Behind the last byte; of a new length, the greatest number.</param>
    public async Task<TransferRefusal?> YieldAsync(long start, long end)
    {
        if (_isOver || !_draft.Basis.IsStored || !IsKeptUnasked)
            return null;
        if (!(_draft.FindFrom(start)?.Start < end || _draft.Cut < end))
            return null;
        var commit = CommitAsync();
        var refusal = await TransferStep.Run(commit);
        if (commit.Exception?.InnerException is not DiskFault { IsDamage: true })
            return refusal;
        _failure ??= refusal;
        await EndAsync(keepsDraft: false);
        return null;
    }

    public async Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        await ExpectAsync(length, 0, cancel) ?? await ChangeAsync(now => _draft.SetLength(length, now));

    public Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        (_capability.IsWriteOnly ? TransferRefusal.WriteOnly : _failure) is { } refusal
            ? Task.FromResult(new TransferOutcome<int>(0, refusal))
            : TransferStep.Run(_reader.ReadAsync(into, at, cancel));

    /// <summary>Null: the changes are in the file, on stable storage.</summary>
    public async Task<TransferRefusal?> SyncAsync() =>
        _failure ?? (IsChanged && MayCommitEarly && !HasCheckpoint ? await StepAsync(CommitAsync) : null);

    /// <summary>Commits; the changes from here on count together, at the checkpoint's end.</summary>
    public async Task<TransferRefusal?> BeginCheckpointAsync()
    {
        if (HasCheckpoint)
            return new TransferRefusal(Errno.Invalid, "the file has a checkpoint already");
        if (IsChanged && !MayCommitEarly)
            return new TransferRefusal(Errno.NotSupported, "a file that counts only as a whole has no checkpoints");
        return await SyncAsync() ?? await ChangeAsync(_ => _draft.Rebase(_draft.Basis with { HasCheckpoint = true }));
    }

    /// <param name="counts">False: the file is as it was at the checkpoint's begin.</param>
    public async Task<TransferRefusal?> EndCheckpointAsync(bool counts)
    {
        if (_failure is not null || !HasCheckpoint)
            return _failure ?? new TransferRefusal(Errno.NoEntry, "the file has no checkpoint");
        if (counts && IsChanged && MayCommitEarly)
            return await StepAsync(CommitAsync);
        return await ChangeAsync(_ =>
        {
            if (!counts)
                _draft.Restart(_draft.Basis);
            _draft.Rebase(_draft.Basis with { HasCheckpoint = false });
        });
    }

    /// <summary>Null: all that was answered is in the file. After a refused write, what came before it is.</summary>
    public async Task<TransferRefusal?> CloseAsync()
    {
        if (_isOver)
            return _failure;
        if (HasCheckpoint)
            await EndCheckpointAsync(counts: false);
        if (_failure is null ? IsChanged || !_draft.Basis.IsStored : IsKeptUnasked)
            await StepAsync(CommitAsync);
        await EndAsync(keepsDraft: false);
        var untold = await TellClosedAsync();
        return _failure ??= untold;
    }

    public Task AbandonAsync() => EndAsync(keepsDraft: false);

    /// <summary>
    /// The client is gone. Its draft stays, for it may come back; so do changes that can't be committed now.
    /// </summary>
    /// <returns>Why they are not committed; null: they are, or were not to be.</returns>
    public async Task<TransferRefusal?> LeaveAsync(Instant since)
    {
        if (_isOver)
            return null;
        var refusal = IsKeptUnasked ? await TransferStep.Run(CommitAsync(since)) : null;
        var mayPass = refusal?.Why is not (Errno.Stale or Errno.NotPermitted or Errno.AccessDenied or Errno.Exists);
        await EndAsync(keepsDraft: refusal is null ? _failure is null : mayPass);
        await TellClosedAsync();
        return refusal;
    }

    private async Task<TransferRefusal?> TellClosedAsync() =>
        _hasCommitted ? await _parts.TellClosedAsync(_capability, File) : null;

    private async Task AdmitAsync(long at, long bytes, CancellationToken cancel)
    {
        var end = (ulong)at + (ulong)bytes;
        if (end > _capability.Allowed && _draft.Basis.IsStored)
        {
            var now = await _parts.Reopen(new Reopening(_draft.Capability, File, null, null), cancel);
            _capability = _capability with { Allowed = Reopening.GrantOf(now).Capability.Allowed };
        }
        SizeLimits.Check(_capability, end);
        var zeros = (long)Math.Min(end, long.MaxValue) - _draft.Basis.Length - _draft.Bytes - bytes;
        if (!_draft.Basis.IsStored || HoleLimit.Applies(_capability.Content.Layout.Checksum))
            HoleLimit.Check(zeros);
        if (_draft.Extents.Count >= MaxExtents)
            throw new EosException(Errno.OutOfMemory, $"{MaxExtents} ranges were written without a sync");

        if (TryReserve(at, bytes))
            return;
        if (IsChanged && _draft.Basis.IsStored && !IsAllOrNothing)
        {
            await CommitAsync();
            if (TryReserve(at, bytes))
                return;
        }
        throw new EosException(Errno.NoSpace, $"filesystem {_gate.Id} has no room for {bytes} more bytes");
    }

    /// <summary>
    /// Room for the bytes in the draft, and for its commit. That of a stored file puts whole blocks beside the file and
    /// then folds them in; that of a whole file can do with the room of its draft.
    /// </summary>
    private bool TryReserve(long at, long bytes)
    {
        const int size = BlockTable.UsualBlockSize;
        var blocks = Math.Min((IsChanged ? _blocks : 0) + NewBlocksIn(at, bytes), Math.Max(Length, at + bytes) / size);
        var forCommit = size * (_draft.Basis.IsStored ? (2 * blocks / _capability.Content.Layout.Needed) + 3 : 1);
        var heads = DraftLog.HeadSize * (1 + (bytes / DraftLog.LargestBody));
        return bytes == 0 || _draft.Space.TryReserve(bytes + heads + forCommit);
    }

    /// <summary>Blocks of the range but the one in which the write before it has ended.</summary>
    private long NewBlocksIn(long at, long bytes)
    {
        var (first, last) = (at / BlockTable.UsualBlockSize, (at + bytes - 1) / BlockTable.UsualBlockSize);
        return last - first + (IsChanged && first == _lastBlock ? 0 : 1);
    }

    private void Write(ReadOnlyMemory<byte> bytes, long at, Instant now)
    {
        _blocks = (IsChanged ? _blocks : 0) + NewBlocksIn(at, bytes.Length);
        _lastBlock = (at + bytes.Length - 1) / BlockTable.UsualBlockSize;
        _draft.Write(bytes, at, now);
    }

    private Task<TransferRefusal?> ChangeAsync(Action<Instant> change) =>
        StepAsync(async () =>
        {
            change(_parts.Server.Clock.Now);
            var isLarge = _draft.Extents.Count >= ManyExtents || _draft.Bytes >= Math.Max(ManyBytes, LargeForStripes);
            if (isLarge && _draft.Basis.IsStored && !IsAllOrNothing)
                await CommitAsync();
            if (IsLonger && (!_wasLonger || Lease.Age > 2 * OpenHandles.SweepInterval))
            {
                _wasLonger = true;
                await Lease.RenewAsync();
            }
        });

    /// <summary>A commit of stripes may read all of the file: its drafts grow with it.</summary>
    private long LargeForStripes => _capability.Content.Layout.IsCoded ? _draft.Basis.Length : 0;

    /// <summary>After a failure nobody knows what the draft has: it goes.</summary>
    private async Task<TransferRefusal?> StepAsync(Func<Task> step)
    {
        if (!_isOver && await TransferStep.Run(RunAsync(step)) is { } refusal)
        {
            _failure ??= refusal;
            await EndAsync(keepsDraft: false);
        }
        return _failure;

        static async Task RunAsync(Func<Task> step) => await step();
    }

    private string Sign(Capability capability) => SignedCapability.Sign(capability, _parts.Server.Keys().Current);

    private Task CommitAsync() => CommitAsync(goneSince: null);

    private async Task CommitAsync(Instant? goneSince)
    {
        await _reader.DisposeAsync();
        await new DraftCommit(_parts, _draft, _capability).RunAsync(goneSince);
        _hasCommitted = true;
    }

    private async Task EndAsync(bool keepsDraft)
    {
        if (_isOver)
            return;
        _isOver = true;
        try
        {
            await _reader.DisposeAsync();
            if (keepsDraft && !IsKeptUnasked)
                _draft.Rebase(_draft.Basis); // its wait begins now
            else if (!keepsDraft)
                _draft.Remove();
        }
        catch (DiskFault fault)
        {
            _parts.Server.Notice($"the draft of {_capability.Path}: {fault.Message}");
        }
        finally
        {
            _draft.Dispose();
            _ended();
        }
    }
}
