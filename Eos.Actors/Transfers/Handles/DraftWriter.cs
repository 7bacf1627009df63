using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Handles one client's random writes to a file, with no time limit. Writes are stored in a <see cref="Draft"/> before
/// they are acknowledged, and committed on sync, close or disconnect. Failures are permanent. Not thread-safe.
/// </summary>
internal sealed class DraftWriter
{
    /// <summary>The extent count that triggers an automatic commit, to limit memory use.</summary>
    private const int AutoCommitExtents = 1 << 16;
    private const int MaxExtents = 1 << 20;

    /// <summary>The draft size that triggers an automatic commit, to limit disk use.</summary>
    private const long AutoCommitBytes = 1L << 30;

    private readonly HandleDependencies _dependencies;
    private readonly IFilesystemGate _gate;
    private readonly Draft _draft;
    private readonly DiskLane _lane;
    private readonly DraftReader _reader;
    private readonly DraftReservation _reservation;
    private readonly DraftCopier _copier;
    private readonly Action _onEnded;

    /// <summary>The capability of the open, with the latest known quota.</summary>
    private Capability _capability;
    private TransferRefusal? _failure;
    private bool _isFinished;
    private bool _wasLonger;
    private bool _hasCommitted;

    /// <summary>
    /// When a commit failed and left the draft intact, or null. The draft stays until the client is told of the error
    /// at close: without a connection, the XRootD client library reports a successful close without sending it.
    /// </summary>
    private Instant? _commitFailedAt;

    /// <inheritdoc cref="IUpdateWriter.LastAttempt"/>
    private CommitAttempt? _lastAttempt;

    /// <inheritdoc cref="DraftCommit.MayBeCutSince"/>
    private Instant? _mayBeCutSince;

    /// <summary>The latest outage of the server that no uncommitted change has outlasted.</summary>
    private Instant? _pastOutage;

    /// <summary>The time of the last change that an earlier writer has left uncommitted, or null.</summary>
    private Instant? _orphanedAt;

    /// <param name="ended">Called when the writer has released the draft.</param>
    public DraftWriter(HandleDependencies parts, IFilesystemGate gate, Draft draft, Action ended)
    {
        _dependencies = parts;
        _gate = gate;
        _draft = draft;
        _onEnded = ended;
        _pastOutage = parts.Outages.LatestBegan;
        _orphanedAt = draft is { Bytes: > 0, Basis.IsStored: true } ? draft.Modified : null;
        _mayBeCutSince = draft is { Basis.MayBeCut: true, MinLength: not null } ? draft.Modified : null;
        _capability = SignedCapability.Peek(draft.Capability)!;
        _lane = gate.Meter.Scheduler.For(_capability);
        _reader = new DraftReader(parts, gate, draft, _lane);
        _reservation = new DraftReservation(draft, _capability.Content.Layout);
        _copier = new DraftCopier(parts, gate, draft, _lane, _capability);
        Lease = new HandleLease(parts, () => (_capability, File));
    }

    public FileId File => _draft.Basis.File;

    public long Length => _draft.Length;

    /// <summary>The lease that directs <c>stat</c> to this server for the acknowledged length.</summary>
    public HandleLease Lease { get; }

    /// <summary>Whether acknowledged writes extend the file beyond its committed length. Thread-safe.</summary>
    public bool IsLonger => _draft.Basis.IsStored && AcknowledgedEnd > _draft.Basis.Length;

    /// <summary>The capability of the open, and the filesystem that holds the draft.</summary>
    public Admission Admission => new(new ChainGrant(_capability, _draft.Capability, 0), _gate);

    /// <summary>A capability with which the client can find the stored file again at a gateway.</summary>
    public string ReopenCapability => Sign(_capability with { File = File });

    /// <summary>The length with uncommitted changes that others may see, or 0. Thread-safe.</summary>
    public long AcknowledgedEnd => IsChanged && !IsAllOrNothing ? Length : 0;

    public Instant Modified => _capability.Modified ?? _draft.Modified;

    /// <summary>Whether pending changes are discarded unless the client commits them.</summary>
    public bool IsAllOrNothing => _capability.Handle!.IsAllOrNothing || HasCheckpoint;

    /// <summary>The file id and size at the last commit, or null if never committed.</summary>
    public (FileId File, ulong Size)? Stored => _draft.Basis.IsStored ? (File, (ulong)_draft.Basis.Length) : null;

    /// <summary>Whether all changes come in one request, which the client resends if it gets no response.</summary>
    public bool IsOneRequest { get; set; }

    public bool HasCheckpoint => _draft.Basis.HasCheckpoint;

    public bool IsChanged => _draft.Bytes > 0;

    /// <summary>Whether there are changes to commit on disconnect. After a failed write, no file is replaced.</summary>
    public bool CommitsOnDisconnect =>
        IsChanged
        && !IsAllOrNothing
        && MayCommitEarly
        && (_failure is null || _commitFailedAt is not null || _draft.Basis.IsStored);

    /// <summary>Whether to allow a commit before close. A new file may have to match a size or checksum.</summary>
    private bool MayCommitEarly =>
        _draft.Basis.IsStored || (!IsAllOrNothing && (ulong)Length >= _capability.Content.MinSize);

    /// <summary>Creates a new name as an empty file immediately. Retries if another writer wins the race.</summary>
    public async Task BeginAsync(CancellationToken cancel)
    {
        if (_draft.Basis.IsStored)
            return;
        if (!_capability.Handle!.IsNew || !MayCommitEarly)
        {
            _gate.End(await _gate.BeginAsync(_capability, cancel)); // The directory can stop waiting.
            return;
        }
        try
        {
            var empty = _capability with { Handle = null, Client = null };
            await new DraftCommit(_dependencies, _draft, _lane, _copier, _capability).StoreAsync(
                new ChainGrant(empty, Sign(empty), 0)
            );
            _hasCommitted = true;
        }
        catch (Exception failure) when (failure is EosException or TransferFault)
        {
            await CommitAsync();
        }
    }

    public async Task<TransferRefusal?> ExpectAsync(long at, long length, CancellationToken cancel) =>
        _failure ??= await TransferStep.Run(AdmitAsync(at, length, cancel));

    public async Task<TransferRefusal?> WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken cancel) =>
        await ExpectAsync(at, bytes.Length, cancel) ?? await ChangeAsync(bytes.Length, now => Write(bytes, at, now));

    /// <summary>Records a failure that occurred outside the writer. Returns the first failure.</summary>
    public TransferRefusal Fail(TransferRefusal refusal) => _failure ??= refusal;

    /// <summary>
    /// Commits the acknowledged changes if another writer is about to overlap them. A failure is returned to that
    /// writer, unless this draft is damaged.
    /// </summary>
    /// <param name="end">The exclusive end offset, or <c>long.MaxValue</c> for a length change.</param>
    public async Task<TransferRefusal?> CommitIfOverlappingAsync(long start, long end)
    {
        if (_isFinished || !_draft.Basis.IsStored || !CommitsOnDisconnect)
            return null;
        if (!(_draft.FindFrom(start)?.Start < end || _draft.MinLength < end))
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
        await ExpectAsync(length, 0, cancel) ?? await ChangeAsync(bytes: 0, now => _draft.SetLength(length, now));

    public Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        (_capability.IsWriteOnly ? TransferRefusal.WriteOnly : _failure) is { } refusal
            ? Task.FromResult(new TransferOutcome<int>(0, refusal))
            : TransferStep.Run(_reader.ReadAsync(into, at, cancel));

    /// <summary>Commits the changes. Returns null once they are durable.</summary>
    public async Task<TransferRefusal?> SyncAsync() =>
        _failure ?? (IsChanged && MayCommitEarly && !HasCheckpoint ? await StepAsync(CommitAsync) : null);

    /// <summary>Commits, then makes the following changes atomic until the checkpoint ends.</summary>
    public async Task<TransferRefusal?> BeginCheckpointAsync()
    {
        if (HasCheckpoint)
            return new TransferRefusal(Errno.Invalid, "the file has a checkpoint already");
        if (IsChanged && !MayCommitEarly)
            return new TransferRefusal(
                Errno.NotSupported,
                "checkpoints are not supported for a file that is committed only as a whole"
            );
        return await SyncAsync()
            ?? await ChangeAsync(bytes: 0, _ => _draft.Rebase(_draft.Basis with { HasCheckpoint = true }));
    }

    /// <param name="counts">True to commit, false to roll back to the start of the checkpoint.</param>
    public async Task<TransferRefusal?> EndCheckpointAsync(bool counts)
    {
        if (_failure is not null || !HasCheckpoint)
            return _failure ?? new TransferRefusal(Errno.NoEntry, "the file has no checkpoint");
        if (counts && IsChanged && MayCommitEarly)
            return await StepAsync(CommitAsync);
        return await ChangeAsync(bytes: 0, _ =>
        {
            if (!counts)
                _draft.Restart(_draft.Basis);
            _draft.Rebase(_draft.Basis with { HasCheckpoint = false });
        });
    }

    /// <summary>Commits all acknowledged writes, even if a later write was rejected. Returns null on success.</summary>
    public async Task<TransferRefusal?> CloseAsync()
    {
        if (_commitFailedAt is not null)
            await AbandonAsync();
        if (_isFinished)
            return _failure;
        if (HasCheckpoint)
            await EndCheckpointAsync(counts: false);
        if (_failure is null ? IsChanged || !_draft.Basis.IsStored : CommitsOnDisconnect)
            await StepAsync(CommitAsync);
        await EndAsync(keepsDraft: false);
        var untold = await NotifyClosedAsync();
        return _failure ??= untold;
    }

    public Task AbandonAsync() => EndAsync(keepsDraft: false);

    /// <summary>
    /// Handles a client disconnect. Keeps the draft for a reconnect, and any changes that can't be committed now.
    /// </summary>
    /// <returns>The commit error, or null if it succeeded or none was needed.</returns>
    public async Task<TransferRefusal?> DisconnectAsync(Instant since)
    {
        if (_isFinished)
            return null;
        var refusal = CommitsOnDisconnect ? await TransferStep.Run(CommitAsync(_commitFailedAt ?? since)) : null;
        await EndAsync(keepsDraft: refusal is null ? _failure is null : IsRetryable(refusal));
        await NotifyClosedAsync();
        return refusal;
    }

    private static bool IsRetryable(TransferRefusal refusal) =>
        refusal.Why is not (Errno.Stale or Errno.NotPermitted or Errno.AccessDenied or Errno.Exists);

    private async Task<TransferRefusal?> NotifyClosedAsync() =>
        _hasCommitted ? await _dependencies.NotifyClosedAsync(_capability, File) : null;

    private async Task AdmitAsync(long at, long bytes, CancellationToken cancel)
    {
        await _dependencies.WaitUntilInServiceAsync(cancel);
        var end = (ulong)at + (ulong)bytes;
        if (end > _capability.Allowed && _draft.Basis.IsStored)
        {
            var now = await _dependencies.Reopen(new DraftReopenRequest(_draft.Capability, File, null, null), cancel);
            _capability = _capability with { Allowed = DraftReopenRequest.GrantOf(now).Capability.Allowed };
        }
        SizeLimits.Check(_capability, end);
        var zeros = (long)Math.Min(end, long.MaxValue) - _draft.Basis.Length - _draft.Bytes - bytes;
        if (!_draft.Basis.IsStored || HoleLimit.Applies(_capability.Content.Layout.Checksum))
            HoleLimit.Check(zeros);
        if (_draft.Extents.Count >= MaxExtents)
            throw new EosException(Errno.OutOfMemory, $"{MaxExtents} ranges were written without a sync");

        if (await _lane.Express.RunAsync(() => _reservation.TryReserve(at, bytes), cancel))
            return;
        if (IsChanged && _draft.Basis.IsStored && !IsAllOrNothing)
        {
            await CommitAsync();
            if (await _lane.Express.RunAsync(() => _reservation.TryReserve(at, bytes), cancel))
                return;
        }
        throw new EosException(Errno.NoSpace, $"filesystem {_gate.Id} has no space for {bytes} more bytes");
    }

    private void Write(ReadOnlyMemory<byte> bytes, long at, Instant now)
    {
        _reservation.Count(at, bytes.Length);
        _draft.Write(bytes, at, now);
    }

    private Task<TransferRefusal?> ChangeAsync(int bytes, Action<Instant> change) =>
        StepAsync(async () =>
        {
            _lastAttempt = null; // That attempt lacks this change.
            await _lane.ForPiece(_draft.Bytes, bytes).RunAsync(() => change(_dependencies.Server.Clock.Now));
            _copier.Advance();
            var isLarge =
                _draft.Extents.Count >= AutoCommitExtents
                || _draft.Bytes >= Math.Max(AutoCommitBytes, StripedAutoCommitBytes);
            if (isLarge && _draft.Basis.IsStored && !IsAllOrNothing)
                await CommitAsync();
            if (IsLonger && (!_wasLonger || Lease.Age > 2 * OpenHandles.SweepInterval))
            {
                _wasLonger = true;
                await Lease.RenewAsync();
            }
        });

    /// <summary>The auto-commit size for an erasure-coded file, whose commit may read the whole file.</summary>
    private long StripedAutoCommitBytes => _capability.Content.Layout.IsCoded ? _draft.Basis.Length : 0;

    /// <summary>Runs a step. A disk fault discards the draft, as does a commit that can never succeed.</summary>
    private async Task<TransferRefusal?> StepAsync(Func<Task> step)
    {
        if (_isFinished)
            return _failure;
        var running = RunAsync(step);
        if (await TransferStep.Run(running) is not { } refusal)
            return _failure;

        _failure ??= refusal;
        if (running.Exception?.InnerException is not DiskFault && IsRetryable(refusal))
            _commitFailedAt = _dependencies.Server.Clock.Now;
        else
            await EndAsync(keepsDraft: false);
        return _failure;

        static async Task RunAsync(Func<Task> step) => await step();
    }

    private string Sign(Capability capability) =>
        SignedCapability.Sign(capability, _dependencies.Server.Keys().Current);

    private Task CommitAsync() => CommitAsync(goneSince: null);

    private async Task CommitAsync(Instant? goneSince)
    {
        await _reader.DisposeAsync();
        var commit = new DraftCommit(_dependencies, _draft, _lane, _copier, _capability)
        {
            LastAttempt = _lastAttempt,
            IsOneRequest = IsOneRequest,
            MayBeCutSince = _mayBeCutSince,
            AbsentSince = () =>
                _orphanedAt ?? (_dependencies.Outages.LatestBegan is var at && at != _pastOutage ? at : null),
        };
        try
        {
            await commit.RunAsync(goneSince);
        }
        catch (EosException) when (commit.IsConsumed)
        {
            await EndAsync(keepsDraft: false);
            throw;
        }
        finally
        {
            _lastAttempt = commit.LastAttempt;
        }
        _mayBeCutSince = _orphanedAt = null;
        _pastOutage = _dependencies.Outages.LatestBegan;
        _hasCommitted = true;
    }

    private async Task EndAsync(bool keepsDraft)
    {
        if (_isFinished)
            return;
        _isFinished = true;
        _copier.Reset();
        try
        {
            await _reader.DisposeAsync();
            if (keepsDraft && !CommitsOnDisconnect)
                await _lane.Express.RunAsync(() => _draft.Rebase(_draft.Basis)); // Restarts the draft's expiry time.
            else if (!keepsDraft)
                await _lane.Express.RunAsync(_draft.Remove);
        }
        catch (DiskFault fault)
        {
            _dependencies.Server.Notice($"can't release the draft of {_capability.Path}: {fault.Message}");
        }
        finally
        {
            _draft.Dispose();
            _onEnded();
        }
    }
}
