using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads a replicated file from the local disk or from other servers. If one replica fails, all others are tried,
/// including those that failed at other offsets. All replicas match the capability's size and checksum, so the source
/// does not affect the result. Not thread-safe.
/// </summary>
internal sealed class ReplicaReader : IFileBytes
{
    private readonly IPeers _peers;
    private readonly IFilesystemGate _gate;
    private readonly ChainGrant _grant;
    private readonly List<ChainGrant> _others;
    private readonly ReadPlan _plan = new();
    private IStoredBytes? _local;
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
        _others = alone ? [] : [.. here.Others];
    }

    /// <summary>The file's stored metadata.</summary>
    public ReplicaRecord Record { get; private set; } = null!;

    public long Length => (long)Record.Size;

    /// <summary>Whether the data comes from this server's disk.</summary>
    public bool IsLocal => _source is null;

    public bool ChecksBlocks => IsLocal && _local?.Head.Blocks is not null;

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
            reader.OpenLocal(gate.Disk, alone);
            reader.Record = reader._local!.Head;
        }
        catch (Exception failure) when (failure is DiskFault or EosException { Why: not Errno.Stale })
        {
            reader.ReportFault(failure);
            await reader.SwitchAsync(failure, cancel);
        }

        return reader;
    }

    /// <summary>Opens the generation in the capability, or a newer one if the file was updated since.</summary>
    private void OpenLocal(IDisk disk, bool alone)
    {
        var capability = _grant.Capability;
        _local = _gate.Meter.Pins.Open(_grant)
            ?? disk.OpenCurrent(capability.File, capability.Open, capability.Generation);
        if (_local.Head.Generation > capability.Generation)
        {
            // A caller that reads this location alone may already have data from another one.
            if (alone || capability.IsExactVersion)
            {
                _local.Dispose();
                throw new EosException(Errno.Stale, $"file {capability.File} was changed since it was opened");
            }
            _others.Clear(); // Others may still have the old generation; never mix the two.
            return;
        }
        ValidateCapability(_local);
    }

    /// <summary>
    /// Reads at least one byte at the offset. Throws <see cref="EosException"/> with EIO if no replica has it.
    /// </summary>
    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        try
        {
            return _source is null ? ReadLocal(into.Span, at) : await ReadRemoteAsync(_source, into, at, cancel);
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

    /// <summary>
    /// Reads the rest of a block from the first location that has it, and switches to that location. The one that just
    /// failed is tried last: its damage may be further on, or its connection may have timed out.
    /// </summary>
    private async Task<int> ReadAnywhereAsync(Exception failure, Memory<byte> into, long at, CancellationToken cancel)
    {
        var block = UpToBlockEnd(into, at);
        List<ChainGrant?> places = [.. _others.OrderBy(other => other == _source)];
        if (_local is not null)
            places.Insert(0, null);
        foreach (var place in places)
        {
            try
            {
                var read = place is null ? ReadLocal(block.Span, at) : await ReadPartAsync(place, block, at, cancel);
                _source = place;
                return read;
            }
            catch (Exception next) when (next is DiskFault or PeerFault)
            {
                if (next is PeerFault { Why: Errno.Stale })
                    failure = next;
            }
        }
        return ReadReopened(block.Span, at) ?? throw ForClient(failure);
    }

    /// <summary>
    /// Reopens the local replica, since a repair may have replaced it and the other replicas may have moved.
    /// </summary>
    /// <returns>Null if this server has no good replica of the version being read.</returns>
    private int? ReadReopened(Span<byte> into, long at)
    {
        if (_avoidsLocal)
            return null;

        IStoredBytes? spare = null;
        try
        {
            var fresh = spare = _gate.Disk.Open(Record.File, Record.Open);
            var content = _grant.Capability.Content with { Size = Record.Size, Checksum = Record.Checksum };
            if (fresh.Head.Generation != Record.Generation || StoredBytesRules.FindMismatch(fresh, content) is not null)
                return null;

            var read = fresh.Read(into, at);
            if (read == 0)
                return null;

            spare = _local;
            _local = fresh;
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
        _local?.Dispose();
        _local = null;
        foreach (var other in _others)
        {
            try
            {
                await OpenRemoteAsync(other, cancel);
                return;
            }
            catch (PeerFault)
            {
                // Try the next replica.
            }
        }
        throw ForClient(failure);
    }

    private static Exception ForClient(Exception failure) =>
        failure switch
        {
            PeerFault { Why: Errno.Stale } changed => new EosException(Errno.Stale, changed.Message),
            DiskFault disk => new EosException(TransferRefusal.MapStorageErrno(disk.Why), disk.Message),
            PeerFault peer => new EosException(TransferRefusal.MapStorageErrno(peer.Why), peer.Message),
            // The filesystem is disabled; this is not a permission error.
            EosException { Why: Errno.AccessDenied } off => new EosException(Errno.NoDevice, off.Message),
            _ => failure,
        };

    private int ReadLocal(Span<byte> into, long at)
    {
        try
        {
            var read = _local!.Read(into, at);
            return read > 0 ? read : throw new DiskFault(Errno.InputOutput, Broken("it is truncated").Message);
        }
        catch (DiskFault changed) when (changed.Why == Errno.Stale)
        {
            throw new EosException(Errno.Stale, changed.Message); // The other replicas have changed too.
        }
        catch (DiskFault broken)
        {
            ReportFault(broken);
            throw;
        }
    }

    private void ReportFault(Exception failure)
    {
        if (_hasReported || failure is DiskFault { Why: Errno.TryAgain })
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
        _local?.Dispose();
        CloseRemote();
        return _pins?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>
    /// Throws if the replica's size or checksum differs from the directory's, regardless of its own record.
    /// </summary>
    private void ValidateCapability(IStoredBytes stored)
    {
        if (StoredBytesRules.FindMismatch(stored, _grant.Capability.Content) is { } why)
            throw Broken(why);
    }

    private async Task OpenRemoteAsync(ChainGrant other, CancellationToken cancel)
    {
        using var response = await _peers.StatAsync(other, cancel);
        _source = other;
        Record ??= RecordOf(response);
        if (other.Pin is not null)
            await (_pins ??= new ReaderPins(_peers, _gate, [other], _peers.Patience)).Ready;
    }

    private async ValueTask<int> ReadRemoteAsync(ChainGrant from, Memory<byte> into, long at, CancellationToken cancel)
    {
        var end = _plan.EndFor(at, into.Length, Length);
        var block = UpToBlockEnd(into, at);
        _remote ??= new PeerReader(_peers, from, Length);
        await _remote.ReadAsync(block, at, end, cancel);
        return block.Length;
    }

    private async Task<int> ReadPartAsync(ChainGrant from, Memory<byte> into, long at, CancellationToken cancel)
    {
        using var reader = new PeerReader(_peers, from, Length);
        await reader.ReadAsync(into, at, at + into.Length, cancel);
        return into.Length;
    }

    private Memory<byte> UpToBlockEnd(Memory<byte> into, long at)
    {
        var left = Math.Min(Length - at, BlockTable.UsualBlockSize - (at % BlockTable.UsualBlockSize));
        return into[..(int)Math.Min(into.Length, left)];
    }

    /// <summary>Builds a record from the capability and the remote server's modification time.</summary>
    private ReplicaRecord RecordOf(IPeerBytes bytes)
    {
        var c = _grant.Capability;
        return new ReplicaRecord(
            c.File,
            c.Directory,
            c.Open,
            c.Content.Size ?? 0,
            c.Content.Checksum,
            c.Content.Layout,
            bytes.Modified,
            c.Grant.Uid
        )
        {
            Generation = c.Generation,
        };
    }

    private void CloseRemote()
    {
        _remote?.Dispose();
        _remote = null;
    }
}
