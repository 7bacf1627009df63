using System.Buffers;
using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Receives one upload on one data server: writes it to disk, and computes checksums. The head also sends it to the
/// other locations, compares all copies and commits once for all; the others hold their data until the head reports the
/// outcome. Not thread-safe.
/// </summary>
/// <remarks>After any failure before the commit, disposing the writer leaves no data on any disk.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class FileWriter : IAsyncDisposable
{
    private readonly DataServerParts _dependencies;
    private readonly TransferSettings _settings;
    private readonly Admission _admission;
    private readonly ChainGrant _grant;
    private readonly IFilesystemGate _gate;
    private readonly HeadCommit _commit;
    private readonly UploadChecks _checks;
    private readonly Instant _began;
    private readonly ulong _limit;
    private readonly Pacer _pacer;
    private TransferId _transfer;
    private ReplicaLinks _others = new([]);
    private StripeSender? _stripes;
    private ChecksumStream[] _sums = [];
    private IResumableUpload? _upload;
    private DraftInput? _draft;
    private long _size;
    private bool _hasBegun;
    private bool _isFinished;

    private FileWriter(
        DataServerParts parts,
        TransferSettings settings,
        Admission to,
        UploadChecks checks,
        Instant? modified
    )
    {
        _dependencies = parts;
        _settings = settings;
        _admission = to;
        _grant = to.Grant;
        _gate = to.Gate;
        _commit = new HeadCommit(parts, settings, to.Grant, to.Gate);
        _checks = checks;
        var capability = _grant.Capability;
        _began = capability.Modified ?? modified ?? parts.Clock.Now;
        _limit = capability.Content.MaxSize == 0 ? ulong.MaxValue : capability.Content.MaxSize;
        // Only the head throttles; the other servers follow its pace.
        _pacer = new Pacer(IsHead ? capability.Pace.Bandwidth : 0, settings.Burst);
    }

    private DiskLane Lane => _admission.Lane;

    private bool IsHead => _grant.Position == 0;

    private bool Commits => IsHead && !_grant.Capability.IsHeld;

    internal IEnumerable<FsId> Lost => _commit.Lost;

    private bool ExpectsPartList => _grant.Capability.IsJoin || (_grant.Capability.IsPull && IsHead);

    /// <summary>The checksum type for the data that this server receives: the whole file or a stripe.</summary>
    private ChecksumType LocalChecksumType =>
        _grant.TakesStripe ? StripeMark.Checksum : _grant.Capability.Content.Checksum.Type;

    /// <summary>How long the sender may be idle. Only the head times out the client.</summary>
    private TimeSpan WaitTimeout => Commits ? _settings.ClientTimeout : Timeout.InfiniteTimeSpan;

    /// <summary>The number of bytes received.</summary>
    public long Length => _size;

    internal static async Task<FileWriter> OpenAsync(
        DataServerParts parts,
        TransferSettings settings,
        Admission to,
        UploadChecks checks,
        Instant? modified,
        CancellationToken cancel
    )
    {
        var writer = new FileWriter(parts, settings, to, checks, modified);
        await writer.BeginTransferAsync(writer.BeginAsync, cancel);
        return writer;
    }

    /// <summary>Writes the next bytes. Returns null on success.</summary>
    /// <param name="at">The offset, which must equal the current length.</param>
    public Task<TransferRefusal?> WriteAsync(long at, ReadOnlySequence<byte> bytes, CancellationToken cancel) =>
        at == _size && !ExpectsPartList
            ? TransferStep.Run(StoreAsync(bytes, cancel))
            : Task.FromResult<TransferRefusal?>(
                new TransferRefusal(
                    Errno.NotSupported,
                    $"writes must be sequential: expected offset {_size}, but got {at}"
                )
            );

    /// <summary>Writes all data from the source. Returns null on success.</summary>
    public Task<TransferRefusal?> ReceiveAsync(PipeReader source, CancellationToken cancel)
    {
        var store = (ReadOnlySequence<byte> bytes) => StoreAsync(bytes, cancel);
        var receiving = ExpectsPartList
            ? JoinAsync(source, cancel)
            : _draft?.ReadUploadAsync(source, WaitTimeout, store, cancel);
        return TransferStep.Run(
            receiving ?? IdleTimeoutReader.ReadAllAsync(source, WaitTimeout, store, cancel, _settings.BlockSize)
        );
    }

    /// <summary>Verifies the announced values and all copies, commits, and waits for the directory to accept.</summary>
    public Task<TransferOutcome<ReplicaRecord>> CloseAsync(CancellationToken cancel) =>
        TransferStep.Run(FinishAsync(cancel));

    /// <summary>Discards the upload unless it was closed successfully.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isFinished)
            return;
        _isFinished = true;
        await ReleaseAsync();
        _gate.End(_transfer);
        // If this upload never began, the other servers' data is from an earlier attempt that may be committed.
        if (IsHead && _hasBegun)
            _commit.Settle(Settlement.Drop);
    }

    private async Task BeginTransferAsync(Func<Task> begin, CancellationToken cancel)
    {
        if (_checks.Size > _limit)
            throw TooLarge();
        _transfer = await _gate.BeginAsync(_grant.Capability, cancel);
        try
        {
            await begin();
            _hasBegun = true;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task BeginAsync()
    {
        var capability = _grant.Capability;
        await Lane.Express.RunAsync(() =>
        {
            // Finalize the earlier data now; if a sweep did so later, it would replace this upload.
            if (capability.Converts is { } earlier && _gate.Disk.IsUnsettled(capability.File, earlier))
                _gate.Disk.Keep(capability.File, earlier);
            OverwriteGuard.Check(_gate, capability);
        });
        _draft = await DraftInput.OpenAsync(_admission);
        var peers = _dependencies.Peers;
        if (IsHead && _grant.Stripe is not null)
            _stripes = await StripeSender.OpenAsync(peers, _gate, _grant, _checks.Size, _began, _settings);
        var size = capability.IsJoin ? null : _checks.Size;
        var targets = Commits && _stripes is null ? _grant.Others : [];
        _others = await ReplicaLinks.OpenAsync(
            targets.Select(to => ReplicaLink.OpenAsync(peers, to, size, _began, _settings))
        );
        var type = LocalChecksumType;
        if (!ChecksumStream.Knows(type))
            throw new EosException(Errno.NotSupported, $"checksum type {type.Name()} is not supported by this server");
        // The disk checksums what it stores, but the head of an erasure-coded upload does not store the whole file.
        var types = _checks.Sums.Select(sum => sum.Type).Append(type).Distinct();
        _sums = [.. types.Where(other => other != type || _stripes is not null).Select(ChecksumStream.Create)];
        var reserve = capability.IsJoin ? 0 : Math.Max(_checks.Size ?? 0, _grant.Booking);
        if (_stripes is null)
            _upload = await Lane.RunAsync(() => PreservedUpload.Begin(_gate.Disk, _grant, reserve, type));
    }

    /// <summary>
    /// Assembles the file from a list of parts. In a join, each location gets the list and joins its own replicas.
    /// </summary>
    private async Task JoinAsync(PipeReader source, CancellationToken cancel)
    {
        var join = new PartJoin(_dependencies, _settings, _gate, bytes => StoreAsync(new(bytes), cancel))
        {
            Linked = _grant.Capability.LinksParts && _sums.Length == 0 ? bytes => _size += bytes : null,
        };
        await IdleTimeoutReader.ReadAllAsync(source, WaitTimeout, join.AddToListAsync, cancel);
        if (_grant.Capability.IsJoin)
        {
            _others.Write(join.List);
            await _others.FlushAsync(cancel);
            _others.End();
        }
        foreach (var part in join.Parse())
            await (
                _grant.Capability.IsJoin ? join.AppendAsync(_upload!, part.Capability) : join.PullAsync(part, cancel)
            );
        if ((ulong)_size > _limit)
            throw TooLarge();
    }

    private async Task StoreAsync(ReadOnlySequence<byte> bytes, CancellationToken cancel)
    {
        var (at, began) = (_size, Stopwatch.GetTimestamp());
        await DistributeAsync(bytes, cancel);
        await _admission.MovedAsync(isWrite: true, at, bytes.Length, began, cancel);
        await _pacer.WentAsync(bytes.Length, cancel);
    }

    private async Task DistributeAsync(ReadOnlySequence<byte> bytes, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        if ((ulong)_size + (ulong)bytes.Length > _limit)
            throw TooLarge();

        // The links send from the caller's buffers while the disk writes them.
        var others = _grant.Capability.IsJoin ? null : _others;
        List<ReadOnlyMemory<byte>> pieces = [];
        foreach (var piece in bytes)
        {
            pieces.Add(piece);
            others?.Write(piece);
        }
        if (_upload is not null && !bytes.IsEmpty)
        {
            await Lane.ForPiece(_size, bytes.Length).RunAsync(() => _upload.Write(pieces, _size), cancel);
            _gate.Meter.Wrote((int)bytes.Length);
        }

        foreach (var piece in pieces)
        {
            foreach (var sum in _sums)
                sum.Append(piece.Span);
            if (_stripes is not null)
                await _stripes.WriteAsync(piece, cancel);
            _size += piece.Length;
        }

        if (others is not null)
            await others.FlushAsync(cancel);
        if (_grant.Capability.Pace.SyncsEach)
            await (_stripes?.SyncAsync() ?? Lane.RunAsync(_upload!.Sync, CancellationToken.None));
    }

    private async Task<ReplicaRecord> FinishAsync(CancellationToken cancel)
    {
        var record = await CompleteAsync(cancel);
        _isFinished = true;
        await ReleaseAsync();
        if (Commits)
            await _commit.CommitAsync(new FilesystemProtocol.Finish(_transfer, record));
        return record;
    }

    private async Task<ReplicaRecord> CompleteAsync(CancellationToken cancel)
    {
        var capability = _grant.Capability;
        var values = _sums.Select(other => other.FinishValue()).ToDictionary(value => value.Type);
        if (_upload is not null)
            values[LocalChecksumType] = await Lane.Express.RunAsync(_upload.Sum, CancellationToken.None);
        _checks.Compare((ulong)_size, wanted => values[wanted], capability.Content.MinSize);
        var answers = _others.FinishAsync(); // The other servers sync in parallel with this one.
        var isAlone = _others.IsEmpty && _stripes is null && Commits;
        var record = new ReplicaRecord(
            capability.File,
            capability.Directory,
            capability.Open,
            (ulong)_size,
            values[LocalChecksumType],
            capability.Content.Layout,
            isAlone && capability.Modified is null ? _dependencies.Clock.Now : _began,
            capability.Grant.Uid
        )
        {
            Generation = capability.Generation,
            Lineage = capability.Lineage,
            Stripe = _grant.TakesStripe ? _grant.Stripe : null,
            IsConversion = capability.IsConversion,
        };
        if (_stripes is not null)
        {
            await _stripes.FinishAsync(record, cancel);
            _commit.Lost = _stripes.Lost;
        }
        else
            await Lane.CompleteAsync(_upload!, record);
        await VerifyReplicasAsync(record, answers, cancel);
        return record;
    }

    /// <summary>Discards the local copy if another copy differs or the sending server has disconnected.</summary>
    private async Task VerifyReplicasAsync(
        ReplicaRecord record,
        Task<(FsId, PeerReplica)[]> answers,
        CancellationToken cancel
    )
    {
        try
        {
            foreach (var (fs, stored) in await answers)
                HeadCommit.Compare(stored, record, fs);
            if (Commits)
                return;
            cancel.ThrowIfCancellationRequested();
            await _gate.HoldAsync(_transfer, record);
        }
        catch
        {
            await _admission.DiscardAsync(record);
            throw;
        }
    }

    private async ValueTask ReleaseAsync()
    {
        await Lane.CloseAsync(_upload);
        await Lane.CloseAsync(_draft);
        foreach (var sum in _sums)
            sum.Dispose();
        await _others.DisposeAsync();
        if (_stripes is not null)
            await _stripes.DisposeAsync();
    }

    private EosException TooLarge() => new(Errno.FileTooLarge, $"the file exceeds the max size of {_limit} bytes");
}
