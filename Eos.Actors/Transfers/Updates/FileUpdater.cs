using System.Buffers;
using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Updates one file in place at a data server, with writes, reads and truncation at any offset. Changes are invisible
/// to others until the file is closed, and then take effect atomically on all online replicas. Not thread-safe.
/// </summary>
/// <remarks>
/// The head collects the changes next to its replica. On close, it sends the changed blocks to the other locations,
/// compares their results, and commits once for all. After an earlier failure, the file is unchanged, and disposing the
/// updater removes all temporary data.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FileUpdater : IAsyncDisposable
{
    private readonly DataServerParts _dependencies;
    private readonly TransferSettings _settings;
    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Admission _to;
    private ChainGrant _grant;
    private readonly IFilesystemGate _gate;
    private HeadCommit _commit;
    private readonly Pacer _pacer;
    private readonly Instant _began;
    private TransferId _transfer;
    private IFileChanges? _changes;
    private AppendDetector? _appends;
    private bool _isChanged;
    private bool _isFinished;
    private TransferRefusal? _failure;

    private FileUpdater(
        DataServerParts parts,
        TransferSettings settings,
        Admission to,
        Instant? modified,
        TransferId transfer
    )
    {
        _dependencies = parts;
        _settings = settings;
        _to = to;
        _grant = to.Grant;
        _gate = to.Gate;
        _commit = new HeadCommit(parts, settings, to.Grant, to.Gate);
        _transfer = transfer;
        var capability = _grant.Capability;
        _pacer = new Pacer(IsHead ? capability.Pace.Bandwidth : 0, settings.Burst);
        _began = modified ?? parts.Clock.Now;
    }

    public long Length => _changes!.Length;

    /// <summary>The number of bytes written so far, including repeated writes to the same range.</summary>
    public long Received { get; private set; }

    /// <summary>The capability of the open that will be committed next.</summary>
    internal Capability Capability => _grant.Capability;

    /// <summary>After the close, the capability of a mount's next update, or null if none was opened.</summary>
    internal string? FollowUp { get; private set; }

    /// <inheritdoc cref="SeriesRequest.Unwritten"/>
    private string Unwritten { get; init; } = "";

    private bool IsHead => _grant.Position == 0;

    /// <summary>The idle timeout. Only the head times out a slow client, which aborts the update everywhere.</summary>
    private TimeSpan WaitTimeout => IsHead ? _settings.ClientTimeout : Timeout.InfiniteTimeSpan;

    internal static async Task<FileUpdater> OpenAsync(
        DataServerParts parts,
        TransferSettings settings,
        Admission to,
        Instant? modified,
        SeriesRequest series,
        CancellationToken cancel
    )
    {
        var transfer = await to.Gate.BeginAsync(to.Grant.Capability, cancel);
        var updater = new FileUpdater(parts, settings, to, modified, transfer) { Unwritten = series.Unwritten };
        try
        {
            await updater.ReportFaultsAsync(updater.BeginAsync(cancel));
            return updater;
        }
        catch
        {
            await updater.DisposeAsync();
            throw;
        }
    }

    /// <summary>Writes the data at the offset. Returns null on success.</summary>
    public Task<TransferRefusal?> WriteAsync(long at, ReadOnlySequence<byte> bytes, CancellationToken cancel) =>
        StepAsync(() => StoreAsync(at, bytes, cancel));

    /// <summary>Writes all data from the source, starting at the offset.</summary>
    public Task<TransferRefusal?> ReceiveAsync(long at, PipeReader source, CancellationToken cancel) =>
        StepAsync(() => ReceiveAllAsync(at, source, cancel));

    /// <summary>Applies the changes from the source, which are encoded as <see cref="UpdateFrames"/>.</summary>
    public async Task<TransferRefusal?> ReceiveChangesAsync(PipeReader source, CancellationToken cancel)
    {
        using var bytes = new IdleTimeoutReader(source, WaitTimeout, cancel);
        return await StepAsync(async () =>
        {
            var draft = await DraftInput.OpenAsync(_to);
            try
            {
                await UpdateFrames.ApplyAsync(
                    bytes,
                    (at, piece, _) => StoreAsync(at, new(piece), cancel),
                    ResizeAsync,
                    cancel,
                    draft
                );
            }
            finally
            {
                await _to.Lane.CloseAsync(draft);
            }
        });
    }

    /// <summary>Reads the file with the pending changes applied. Returns 0 only at the end of the file.</summary>
    public Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        (_grant.Capability.IsWriteOnly ? TransferRefusal.WriteOnly : _failure) is { } refusal
            ? Task.FromResult(new TransferOutcome<int>(0, refusal))
            : TransferStep.Run(_changes!.ReadAsync(into, at, cancel).AsTask());

    /// <summary>Truncates the file or extends it with zeros.</summary>
    public Task<TransferRefusal?> SetLengthAsync(long length, CancellationToken cancel) =>
        StepAsync(() => ResizeAsync(length, cancel));

    /// <summary>
    /// Commits the changes so far, like <see cref="CloseAsync"/>, but keeps the file open. Returns null on success.
    /// After an error, no further changes are accepted.
    /// </summary>
    public Task<TransferRefusal?> SyncAsync(CancellationToken cancel) =>
        StepAsync(() => _isChanged ? CommitAndContinueAsync(cancel) : Task.CompletedTask);

    /// <summary>
    /// Ends the update and commits the changes. Completes when the directory has accepted them and they are on stable
    /// storage at all locations.
    /// </summary>
    public async Task<TransferOutcome<ReplicaRecord>> CloseAsync(CancellationToken cancel)
    {
        var record = default(ReplicaRecord);
        var refusal = await StepAsync(async () => record = await CommitAndCloseAsync(cancel));
        return new TransferOutcome<ReplicaRecord>(record, refusal);
    }

    /// <summary>Releases the update. If it was not closed or closing failed, the file is unchanged.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isFinished)
            return;
        _isFinished = true;
        if (_changes is not null)
            await _changes.DisposeAsync();
        _gate.End(_transfer);
        // If the update never started, the other locations hold data of an earlier attempt, which may be committed.
        if (IsHead && _changes is not null)
            _commit.Settle(Settlement.Drop);
    }

    private async Task StoreAsync(long at, ReadOnlySequence<byte> bytes, CancellationToken cancel)
    {
        CheckSize((ulong)at + (ulong)bytes.Length);
        CheckOffset(at);
        _isChanged = true;
        var began = Stopwatch.GetTimestamp();
        foreach (var piece in bytes)
        {
            await _appends!.NoteWriteAsync(_changes!, piece, at, cancel);
            await _changes!.WriteAsync(piece, at, cancel);
            at += piece.Length;
            _gate.Meter.Wrote(piece.Length);
        }
        Received += bytes.Length;
        await _to.MovedAsync(isWrite: true, at - bytes.Length, bytes.Length, began, cancel);
        await _pacer.WentAsync(bytes.Length, cancel);
    }

    private async Task ResizeAsync(long length, CancellationToken cancel)
    {
        CheckSize((ulong)length);
        CheckOffset(length);
        _isChanged = true;
        _appends!.NoteLength(length);
        await _changes!.SetLengthAsync(length, cancel);
    }

    /// <summary>
    /// Runs a step. Any failure is final, since the step may leave a partial write or a commit with unknown outcome.
    /// </summary>
    private async Task<TransferRefusal?> StepAsync(Func<Task> step) =>
        _failure ??= await TransferStep.Run(ReportFaultsAsync(step()));

    /// <summary>Tells the gateways of a failure of the local disk, because a plain HTTP client does not.</summary>
    private async Task ReportFaultsAsync(Task step)
    {
        try
        {
            await step;
        }
        catch (DiskFault fault) when (fault.Why is Errno.InputOutput or Errno.NoSpace)
        {
            _gate.ReportFailedUpdate(Capability.File);
            throw;
        }
    }

    private async Task BeginAsync(CancellationToken cancel)
    {
        var to = new Admission(_grant, _gate) { BasisSigner = new(_dependencies) };
        _changes =
            IsHead && _grant.Capability.Content.Layout.IsCoded
                ? await StripeChanges.OpenAsync(
                    _dependencies.Peers,
                    _settings,
                    to,
                    CreateBasisGrant(),
                    Modified,
                    cancel
                )
                : await LoggedChanges.TryOpenAsync(to, Modified, cancel)
                    ?? await ReplicaChanges.OpenAsync(_dependencies.Peers, _settings, to, Modified, cancel);
        _appends = new AppendDetector(to, _changes.Length);
    }

    /// <summary>Creates a capability to read the old data, part of which is at other locations.</summary>
    private ChainGrant CreateBasisGrant()
    {
        var before = _grant.Capability.ToReadBasis();
        return new ChainGrant(before, SignedCapability.Sign(before, _dependencies.Keys().Current), _grant.Position);
    }

    private Instant Modified => _grant.Capability.Modified ?? _began;

    private Task ReceiveAllAsync(long at, PipeReader source, CancellationToken cancel)
    {
        var offset = at - Received;
        return IdleTimeoutReader.ReadAllAsync(
            source,
            WaitTimeout,
            bytes => StoreAsync(offset + Received, bytes, cancel),
            cancel
        );
    }

    private async Task CommitAndContinueAsync(CancellationToken cancel)
    {
        var next = new OpenId(_ops.Next());
        var (record, _) = await FinishAsync(next, cancel);
        var capability = CapabilityAfter(record, next);
        _grant = new ChainGrant(
            capability,
            SignedCapability.Sign(capability, _dependencies.Keys().Current),
            _grant.Position
        );
        _commit = new HeadCommit(_dependencies, _settings, _grant, _gate);
        _transfer = await _gate.BeginAsync(capability, cancel);
        _isFinished = false;
        _isChanged = false;
        await BeginAsync(cancel);
    }

    private async Task<ReplicaRecord> CommitAndCloseAsync(CancellationToken cancel)
    {
        if (!IsHead || !Capability.IsInSeries)
            return (await FinishAsync(null, cancel)).Record;

        // The directory recognizes a mount by the ids of its opens.
        var op = _ops.Next();
        var next = new OpenId(op with { Client = MountIds.Mark(op.Client, MountIds.Of(Capability.Open.Op)) });
        var (record, hasNext) = await FinishAsync(next, cancel);
        if (hasNext)
            FollowUp = SignedCapability.Sign(
                CapabilityAfter(record, next) with
                {
                    IsFollowUp = true,
                    Modified = null,
                },
                _dependencies.Keys().Current
            );
        return record;
    }

    private Capability CapabilityAfter(ReplicaRecord committed, OpenId next) =>
        Capability with
        {
            Open = next,
            Updates = committed.Open,
            Generation = committed.Generation + 1,
            Content = Capability.Content with { Size = committed.Size, Checksum = committed.Checksum },
        };

    /// <param name="next">The open with which the client continues, or null if it has no more changes.</param>
    private async Task<(ReplicaRecord Record, bool HasNext)> FinishAsync(OpenId? next, CancellationToken cancel)
    {
        var record = await _changes!.CompleteAsync(await _appends!.CountAsync(cancel), cancel);
        if (_changes is LoggedChanges)
            _gate.End(_transfer);
        else if (!IsHead)
            await HoldAsync(record);
        _isFinished = true;
        await _changes.DisposeAsync();
        if (!IsHead)
            return (record, false);

        var unwritten = Capability.IsFollowUp ? Api.Holes.AcceptText(Unwritten) : null;
        var finish = new FilesystemProtocol.Finish(_transfer, record) { Next = next, Unwritten = unwritten };
        return (record, await _commit.CommitAsync(finish));
    }

    /// <summary>Hands the changes to the filesystem to await the head's commit, or discards them on failure.</summary>
    private async Task HoldAsync(ReplicaRecord record)
    {
        try
        {
            await _gate.HoldAsync(_transfer, record);
        }
        catch
        {
            await _to.DiscardAsync(record);
            throw;
        }
    }

    /// <summary>Protects the stored bytes in an append, because snapshots may show them and have no copy.</summary>
    private void CheckOffset(long offset)
    {
        if (IsHead && Capability is { Lineage: not null, Content.Size: { } size } && (ulong)offset < size)
            throw new EosException(
                Errno.Invalid,
                $"the update was opened to append at {size}, but changes offset {offset}"
            );
    }

    /// <summary>Checks limits at the head only. Other locations get whole blocks or stripes it has checked.</summary>
    private void CheckSize(ulong size)
    {
        if (IsHead)
            SizeLimits.Check(_grant.Capability, size);
    }
}
