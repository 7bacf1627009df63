using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads a replicated file from the local disk or from other servers. If one replica fails, all others are tried,
/// including those that failed at other offsets. All replicas match the capability's size and checksum, so the source
/// does not affect the result. A client's late read is also sent to another replica. Not thread-safe.
/// </summary>
internal sealed class ReplicaReader : IFileBytes
{
    /// <summary>Another server is late after this fraction of its timeout.</summary>
    private const double LatePeerFraction = 1 / 30.0;

    private readonly IPeers _peers;
    private readonly IFilesystemGate _gate;
    private readonly ChainGrant _grant;
    private List<ChainGrant> _others;
    private readonly ReadPlan _plan = new();
    private readonly DiskLane _lane;
    private LocalReplica? _local;
    private PeerReader? _remote;
    private ReaderPins? _pins;
    private bool _hasReported;

    /// <summary>Whether the local replica is disabled, or corrupt in a way that block checks miss.</summary>
    private bool _avoidsLocal;

    /// <summary>The remote location being read, or null for the local replica.</summary>
    private ChainGrant? _source;

    private ReplicaReader(IPeers peers, IFilesystemGate gate, ChainGrant here, bool alone)
    {
        _peers = peers;
        _gate = gate;
        _grant = here;
        _lane = gate.Meter.Scheduler.For(here.Capability);
        _others = alone ? [] : [.. here.Others];
    }

    /// <summary>The file's stored metadata.</summary>
    public ReplicaRecord Record { get; private set; } = null!;

    public long Length => (long)Record.Size;

    /// <summary>Whether the data comes from this server's disk.</summary>
    public bool IsLocal => _source is null;

    public bool ChecksBlocks => IsLocal && _local?.Head.Blocks is not null;

    private bool MayHedge => _others.Count > 0 && _lane.Caller.Class == IoClass.Client;

    /// <summary>Opens the local replica, or else the first readable remote one.</summary>
    /// <param name="alone">Disables failover, because the caller tries the other replicas itself.</param>
    /// <param name="refusal">The reason why the local replica can't be opened, or null.</param>
    public static async Task<ReplicaReader> OpenAsync(
        IPeers peers,
        IFilesystemGate gate,
        ChainGrant here,
        bool alone,
        EosException? refusal,
        CancellationToken cancel
    )
    {
        var reader = new ReplicaReader(peers, gate, here, alone);
        if (refusal is not null)
        {
            reader._avoidsLocal = true;
            await reader.SwitchAsync(refusal, cancel);
            return reader;
        }

        try
        {
            if (LocalReplica.TakeIdleVersion(gate, here) is { } idle)
                reader.UseLocal(idle, alone);
            else if (!reader.MayHedge)
                await OpenHereAsync(cancel);
            else if (
                await Hedge.RunAsync(OpenHereAsync, gate.Meter.Scheduler.HedgeDelay, reader.FindRemoteAsync, cancel) is
                { } remote
            )
                await reader.UseRemoteAsync(remote);
        }
        catch (Exception failure) when (failure is DiskFault or EosException)
        {
            reader.ReportFault(failure);
            await reader.SwitchAsync(failure, cancel);
        }

        return reader;

        Task OpenHereAsync(CancellationToken abort) => reader.OpenLocalAsync(alone, abort);
    }

    private async Task OpenLocalAsync(bool alone, CancellationToken cancel)
    {
        UseLocal(MayHedge ? await _lane.OpenAsync(Open, cancel) : await _lane.RunAsync(Open, cancel), alone);

        IStoredBytes Open() => LocalReplica.OpenVersion(_gate, _grant);
    }

    /// <summary>Accepts the generation in the capability, or a newer one if the file was overwritten since.</summary>
    private void UseLocal(IStoredBytes stored, bool alone)
    {
        var capability = _grant.Capability;
        _local = new LocalReplica(stored, _lane);
        if (stored.Head.Generation > capability.Generation)
        {
            // A caller that reads this location alone may already have data from another one.
            var needsOld = alone || capability.IsExactVersion;
            if (needsOld || stored.Head.Stripe is not null) // A conversion may have followed the update.
            {
                CloseLocal();
                throw new EosException(Errno.Stale, $"file {capability.File} was changed since it was opened");
            }
            _others = []; // Others may still have the old generation; never mix the two.
        }
        else if (StoredBytesRules.FindMismatch(stored, capability.Content) is { } why)
        {
            CloseLocal();
            throw Broken(why);
        }
        Record = stored.Head;
    }

    /// <summary>
    /// Reads at least one byte at the offset. Throws <see cref="EosException"/> with EIO if no replica has it.
    /// </summary>
    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        try
        {
            return await (MayHedge ? ReadHedgedAsync(into, at, cancel) : ReadSourceAsync(into, at, cancel));
        }
        catch (Exception failure) when (failure is DiskFault or PeerFault)
        {
            CloseRemote();
            return await ReadAnywhereAsync(failure, into, at, cancel);
        }
    }

    public void Expect(ByteSpan range) => _plan.Expect(range);

    /// <summary>Switches to another replica after a file checksum mismatch.</summary>
    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel)
    {
        ReportMismatch(failure);
        return SwitchAsync(failure, cancel);
    }

    /// <summary>Reports a file checksum mismatch if the data came from the local replica.</summary>
    public void ReportMismatch(EosException failure)
    {
        if (!IsLocal)
            return;

        _avoidsLocal = true;
        ReportFault(failure);
    }

    private async ValueTask<int> ReadSourceAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var end = _plan.EndFor(at, into.Length, Length);
        if (_source is null)
            return await ReadLocalAsync(into, at, end, cancel);

        var block = UpToBlockEnd(into, at);
        _remote ??= new PeerReader(_peers, _source, Length);
        await _remote.ReadAsync(block, at, end, cancel);
        return block.Length;
    }

    /// <summary>Reads from the current source, and switches to another one if that overtakes a late read.</summary>
    private async ValueTask<int> ReadHedgedAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var read = 0;
        var faster = await Hedge.RunAsync(
            async abort => read = await ReadSourceAsync(into, at, abort),
            IsLocal ? _lane.Scheduler.HedgeDelay : _peers.Patience * LatePeerFraction,
            abort =>
                ReadFirstAsync(
                    Places().Where(place => place != _source),
                    new byte[UpToBlockEnd(into, at).Length],
                    at,
                    _ => { },
                    abort
                ),
            cancel
        );
        if (faster is null)
            return read;

        CloseRemote();
        _source = faster.Place;
        faster.Bytes.CopyTo(into);
        return faster.Bytes.Length;
    }

    /// <summary>Reads the rest of a block from the first location that has it, and switches to that location.</summary>
    private async Task<int> ReadAnywhereAsync(Exception failure, Memory<byte> into, long at, CancellationToken cancel)
    {
        var block = UpToBlockEnd(into, at);
        if (await ReadFirstAsync(Places(), block, at, stale => failure = stale, cancel) is { } found)
        {
            _source = found.Place;
            return found.Bytes.Length;
        }

        var read = _avoidsLocal ? null : await _lane.RunAsync(() => ReadReopened(block.Span, at), cancel);
        return read ?? throw ForClient(failure);
    }

    /// <summary>
    /// Returns the locations to try, with null for the local one. A remote one that just failed comes last: its damage
    /// may be further on, or its connection may have timed out.
    /// </summary>
    private IEnumerable<ChainGrant?> Places()
    {
        IEnumerable<ChainGrant?> remote = _others.OrderBy(other => other == _source);
        return _local is null ? remote : remote.Prepend(null);
    }

    private async Task<BlockRead?> ReadFirstAsync(
        IEnumerable<ChainGrant?> places,
        Memory<byte> block,
        long at,
        Action<Exception> onStale,
        CancellationToken cancel
    )
    {
        foreach (var place in places)
        {
            try
            {
                if (place is null)
                    return new(null, block[..await ReadLocalAsync(block, at, at + block.Length, cancel)]);

                using var reader = new PeerReader(_peers, place, Length);
                await reader.ReadAsync(block, at, at + block.Length, cancel);
                return new(place, block);
            }
            catch (Exception failure) when (failure is DiskFault or PeerFault)
            {
                if (failure is PeerFault { Why: Errno.Stale } or DiskFault { Why: Errno.Stale })
                    onStale(failure);
            }
        }
        return null;
    }

    /// <summary>
    /// Reopens the local replica, since a repair may have replaced it and the other replicas may have moved.
    /// </summary>
    /// <returns>Null if this server has no good replica of the version being read.</returns>
    private int? ReadReopened(Span<byte> into, long at)
    {
        IDisposable? spare = null;
        try
        {
            var stored = _gate.Disk.OpenCurrent(Record.File, Record.Open, Record.Generation);
            var fresh = OlderVersion.Select(stored, Record);
            spare = fresh;
            var content = _grant.Capability.Content with { Size = Record.Size, Checksum = Record.Checksum };
            if (fresh.Head.Generation != Record.Generation || StoredBytesRules.FindMismatch(fresh, content) is not null)
                return null;

            var read = fresh.Read(into, at);
            if (read == 0)
                return null;

            spare = _local;
            _local = new LocalReplica(fresh, _lane);
            _source = null;
            return read;
        }
        catch (DiskFault)
        {
            return null; // The caller reports the original failure.
        }
        finally
        {
            spare?.Dispose();
        }
    }

    /// <summary>Switches from the local replica to the first remote one that opens, or throws the failure.</summary>
    private async Task SwitchAsync(Exception failure, CancellationToken cancel)
    {
        CloseLocal();
        var remote = await FindRemoteAsync(cancel);
        await UseRemoteAsync(remote ?? throw ForClient(failure));
    }

    private async Task<RemoteReplica?> FindRemoteAsync(CancellationToken cancel)
    {
        foreach (var other in _others)
        {
            try
            {
                using var response = await _peers.StatAsync(other, cancel);
                return new(other, StoredBytesRules.RecordOf(_grant.Capability, response.Modified));
            }
            catch (PeerFault)
            {
                // Try the next replica.
            }
        }
        return null;
    }

    private async Task UseRemoteAsync(RemoteReplica remote)
    {
        _source = remote.Place;
        Record ??= remote.Record;
        if (_source.Pin is not null)
            await (_pins ??= new ReaderPins(_peers, _gate, [_source], _peers.Patience)).Ready;
    }

    private static Exception ForClient(Exception failure) =>
        failure switch
        {
            PeerFault { Why: Errno.Stale } or DiskFault { Why: Errno.Stale } => new EosException(
                Errno.Stale,
                failure.Message
            ),
            DiskFault disk => new EosException(TransferRefusal.MapStorageErrno(disk.Why), disk.Message),
            PeerFault peer => new EosException(TransferRefusal.MapStorageErrno(peer.Why), peer.Message)
            {
                Reason = peer.Reason,
            },
            // The filesystem is disabled; this is not a permission error.
            EosException { Why: Errno.AccessDenied } off => new EosException(Errno.NoDevice, off.Message),
            _ => failure,
        };

    private async ValueTask<int> ReadLocalAsync(Memory<byte> into, long at, long end, CancellationToken cancel)
    {
        try
        {
            var read = await _local!.ReadAsync(into, at, end, isAbortable: MayHedge, cancel);
            return read > 0 ? read : throw new DiskFault(Errno.InputOutput, Broken("it is truncated").Message);
        }
        catch (DiskFault broken)
        {
            ReportFault(broken);
            throw;
        }
    }

    private void ReportFault(Exception failure)
    {
        if (
            _hasReported
            || failure is DiskFault { Why: Errno.TryAgain or Errno.Stale } or EosException { Why: Errno.Stale }
        )
            return;
        _hasReported = true;
        _gate.FoundBad(
            _grant,
            failure is DiskFault { Why: Errno.NoEntry } ? ReplicaFault.Missing : ReplicaFault.Broken
        );
    }

    public EosException Broken(string why) =>
        new(Errno.InputOutput, $"the replica of file {_grant.Capability.File} is broken: {why}");

    public ValueTask DisposeAsync()
    {
        CloseLocal();
        CloseRemote();
        return _pins?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private Memory<byte> UpToBlockEnd(Memory<byte> into, long at)
    {
        var left = Math.Min(Length - at, BlockTable.UsualBlockSize - (at % BlockTable.UsualBlockSize));
        return into[..(int)Math.Min(into.Length, left)];
    }

    private void CloseRemote()
    {
        _remote?.Dispose();
        _remote = null;
    }

    private void CloseLocal()
    {
        _local?.Dispose();
        _local = null;
    }

    private sealed record RemoteReplica(ChainGrant Place, ReplicaRecord Record);

    private sealed record BlockRead(ChainGrant? Place, Memory<byte> Bytes);
}
