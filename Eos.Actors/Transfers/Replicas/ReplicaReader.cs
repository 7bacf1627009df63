using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The bytes of a file as one data server gives them: from its own disk, or from the replicas of other servers. Where
/// one fails, all others are asked, also those that have failed at other bytes. All replicas have the size and checksum
/// of the capability, so what is read does not depend on where it comes from. Not thread-safe.
/// </summary>
internal sealed class ReplicaReader : IFileBytes
{
    private readonly IPeers _peers;
    private readonly IFilesystemGate _gate;
    private readonly ChainGrant _here;
    private readonly List<ChainGrant> _others;
    private IStoredBytes? _own;
    private IPeerBytes? _remote;
    private long _remoteAt;
    private bool _hasTold;

    /// <summary>The own replica is switched off, or wrong in a way that no read of a block shows.</summary>
    private bool _shunsOwn;

    /// <summary>The other place that is read; null: the own replica is.</summary>
    private ChainGrant? _source;

    private ReplicaReader(IPeers peers, IFilesystemGate gate, ChainGrant here, bool alone)
    {
        _peers = peers;
        _gate = gate;
        _here = here;
        _others = alone ? [] : [.. here.Others];
    }

    /// <summary>What is known of the file.</summary>
    public ReplicaRecord Record { get; private set; } = null!;

    public long Length => (long)Record.Size;

    /// <summary>The bytes come from the disk of this server.</summary>
    public bool IsOwn => _source is null;

    public bool ChecksBlocks => IsOwn && _own?.Head.Blocks is not null;

    /// <summary>Opens the server's own replica, else the first other one that can be read.</summary>
    /// <param name="alone">No other replica is to be asked: the asker knows them all.</param>
    /// <param name="refusal">Why this server's own is not to be opened; null: it is.</param>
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
            reader._shunsOwn = true;
            await reader.SwitchAsync(refusal, cancel);
            return reader;
        }

        try
        {
            reader.OpenOwn(gate.Disk, alone);
            reader.Record = reader._own!.Head;
        }
        catch (Exception failure) when (failure is DiskFault or EosException { Why: not Errno.Stale })
        {
            reader.Tell(failure);
            await reader.SwitchAsync(failure, cancel);
        }

        return reader;
    }

    /// <summary>
    /// What the directory has recorded; or what is there now, if the file was updated since the capability was given.
    /// </summary>
    private void OpenOwn(IDisk disk, bool alone)
    {
        var capability = _here.Capability;
        var pinned = _gate.Meter.Pins.Open(_here);
        _own = pinned is null ? disk.OpenNewer(capability.File, capability.Generation) : null;
        if (_own is not null)
        {
            if (alone) // the asker may have bytes of another place already
            {
                _own.Dispose();
                throw new EosException(Errno.Stale, $"file {capability.File} was changed since it was opened");
            }
            _others.Clear(); // some may have the older bytes yet: two versions are never mixed
            return;
        }
        _own = pinned ?? disk.Open(capability.File, capability.Open);
        ValidateCapability(_own);
    }

    /// <summary>
    /// Reads from the offset; never less than one byte. <see cref="EosException"/>, EIO, when no replica has it.
    /// </summary>
    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        try
        {
            return _source is null ? ReadOwn(into.Span, at) : await ReadRemoteAsync(_source, into, at, cancel);
        }
        catch (Exception failure) when (failure is DiskFault or PeerFault)
        {
            CloseRemote();
            return await ReadAnywhereAsync(failure, into, at, cancel);
        }
    }

    /// <summary>All bytes were read and they are wrong: goes on with another replica.</summary>
    public Task SwitchFromWrongAsync(EosException failure, CancellationToken cancel)
    {
        IsWrong(failure);
        return SwitchAsync(failure, cancel);
    }

    /// <summary>
    /// All bytes are read and they are wrong, too late to take others: at least it is told, if they were this server's.
    /// </summary>
    public void IsWrong(EosException failure)
    {
        if (!IsOwn)
            return;

        _shunsOwn = true;
        Tell(failure);
    }

    /// <summary>
    /// Takes the rest of one block from the first place that has it, and stays there. The place that has just failed
    /// comes last: its damage may lie further on, or its connection has rested too long.
    /// </summary>
    private async Task<int> ReadAnywhereAsync(Exception failure, Memory<byte> into, long at, CancellationToken cancel)
    {
        var left = Math.Min(Length - at, BlockTable.UsualBlockSize - (at % BlockTable.UsualBlockSize));
        var block = into[..(int)Math.Min(into.Length, left)];
        List<ChainGrant?> places = [.. _others.OrderBy(other => other == _source)];
        if (_own is not null)
            places.Insert(0, null);
        foreach (var place in places)
        {
            try
            {
                var read = place is null ? ReadOwn(block.Span, at) : await ReadPartAsync(place, block, at, cancel);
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
    /// A repair puts a new file in the place of the one that is open here, and the other replicas may have moved since.
    /// </summary>
    /// <returns>Null: this server has no good replica of the version that is read.</returns>
    private int? ReadReopened(Span<byte> into, long at)
    {
        if (_shunsOwn)
            return null;

        IStoredBytes? spare = null;
        try
        {
            var fresh = spare = _gate.Disk.Open(Record.File, Record.Open);
            var content = _here.Capability.Content with { Size = Record.Size, Checksum = Record.Checksum };
            if (fresh.Head.Generation != Record.Generation || StoredBytesRules.WhyBroken(fresh, content) is not null)
                return null;

            var read = fresh.Read(into, at);
            if (read == 0)
                return null;

            spare = _own;
            _own = fresh;
            _source = null;
            return read;
        }
        catch (DiskFault)
        {
            return null; // the caller has the first failure
        }
        finally
        {
            spare?.Dispose();
        }
    }

    /// <summary>Gives the own replica up for the first other one that opens, or throws the failure.</summary>
    private async Task SwitchAsync(Exception failure, CancellationToken cancel)
    {
        _own?.Dispose();
        _own = null;
        foreach (var other in _others)
        {
            try
            {
                await OpenRemoteAsync(other, 0, cancel);
                return;
            }
            catch (PeerFault)
            {
                // the next one
            }
        }
        throw ForClient(failure);
    }

    private static Exception ForClient(Exception failure) =>
        failure switch
        {
            PeerFault { Why: Errno.Stale } changed => new EosException(Errno.Stale, changed.Message),
            DiskFault disk => new EosException(TransferRefusal.OfStorage(disk.Why), disk.Message),
            PeerFault peer => new EosException(TransferRefusal.OfStorage(peer.Why), peer.Message),
            // the filesystem is off, which says nothing of the caller's rights
            EosException { Why: Errno.AccessDenied } off => new EosException(Errno.NoDevice, off.Message),
            _ => failure,
        };

    private int ReadOwn(Span<byte> into, long at)
    {
        try
        {
            var read = _own!.Read(into, at);
            return read > 0 ? read : throw new DiskFault(Errno.InputOutput, Broken("it ends early").Message);
        }
        catch (DiskFault changed) when (changed.Why == Errno.Stale)
        {
            throw new EosException(Errno.Stale, changed.Message); // other replicas have changed too
        }
        catch (DiskFault broken)
        {
            Tell(broken);
            throw;
        }
    }

    private void Tell(Exception failure)
    {
        if (_hasTold || failure is DiskFault { Why: Errno.TryAgain })
            return;
        _hasTold = true;
        _gate.FoundBad(_here, failure is DiskFault { Why: Errno.NoEntry } ? ReplicaFault.Missing : ReplicaFault.Broken);
    }

    public EosException Broken(string why) =>
        new(Errno.InputOutput, $"the replica of file {_here.Capability.File} is broken: {why}");

    public ValueTask DisposeAsync()
    {
        _own?.Dispose();
        CloseRemote();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// A replica whose size or checksum is not what the directory recorded is broken, whatever it says of itself.
    /// </summary>
    private void ValidateCapability(IStoredBytes stored)
    {
        if (StoredBytesRules.WhyBroken(stored, _here.Capability.Content) is { } why)
            throw Broken(why);
    }

    private async Task OpenRemoteAsync(ChainGrant other, long at, CancellationToken cancel)
    {
        CloseRemote();
        _remote = await _peers.ReadAsync(other, at, cancel);
        _remoteAt = at;
        _source = other;
        Record ??= RecordOf(_remote);
    }

    private async ValueTask<int> ReadRemoteAsync(ChainGrant from, Memory<byte> into, long at, CancellationToken cancel)
    {
        if (_remote is null || at != _remoteAt)
            await OpenRemoteAsync(from, at, cancel);
        var read = await _remote!.ReadAsync(into, cancel);
        _remoteAt += read;
        return read > 0 ? read : throw EndsEarly(from);
    }

    private async Task<int> ReadPartAsync(ChainGrant from, Memory<byte> into, long at, CancellationToken cancel)
    {
        using var bytes = await _peers.ReadPartAsync(from, new ByteSpan(at, into.Length), cancel);
        for (var done = 0; done < into.Length; )
        {
            var read = await bytes.ReadAsync(into[done..], cancel);
            done += read > 0 ? read : throw EndsEarly(from);
        }
        return into.Length;
    }

    private PeerFault EndsEarly(ChainGrant other) =>
        new(other.Place.Fs, Errno.InputOutput, Broken("it ends early").Message);

    /// <summary>What the capability says of the file, with the modification time that the other server says.</summary>
    private ReplicaRecord RecordOf(IPeerBytes bytes)
    {
        var c = _here.Capability;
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
