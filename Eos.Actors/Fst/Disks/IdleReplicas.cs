using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Keeps a replica open for a few seconds after a client has read part of it, so that a series of range requests opens
/// it once. Each replica has one reader at a time. Thread-safe.
/// </summary>
/// <remarks>
/// A change of a file on the disk must be followed by <see cref="Invalidate"/>. Readers then get what a new open would
/// give them, and deleted data frees its space.
/// </remarks>
internal sealed class IdleReplicas
{
    /// <summary>The max number of idle replicas of a disk. Each has about three file descriptors.</summary>
    public const int MaxCount = 32;

    /// <summary>The number of calls of <see cref="Expire"/> that close an unused replica.</summary>
    public const int IdleTicks = 3;

    private readonly Lock _lock = new();

    /// <summary>The least recently used replica comes first.</summary>
    private readonly List<Lease> _idle = [];

    /// <summary>Striped counters of the changes of files, which show that a replica changed during a read.</summary>
    private readonly long[] _changes = new long[256];
    private long _ticks;

    /// <summary>Returns an idle replica without a disk call, or null if the version has none.</summary>
    public IStoredBytes? Take(Capability capability)
    {
        var version = VersionOf(capability);
        lock (_lock)
        {
            var index = _idle.FindLastIndex(lease => lease.Version == version);
            if (index < 0)
                return null;
            var stored = _idle[index].Stored;
            _idle.RemoveAt(index);
            return new Lease(this, stored, version, ChangesOf(version.File)) { WasIdle = true };
        }
    }

    /// <summary>Opens a replica that may become idle when it is disposed.</summary>
    public IStoredBytes Open(Capability capability, Func<IStoredBytes> open)
    {
        var changes = Volatile.Read(ref ChangesOf(capability.File));
        var stored = open();
        return stored is StoredFile or LargeItem ? new Lease(this, stored, VersionOf(capability), changes) : stored;
    }

    /// <summary>Closes a file's idle replicas, and keeps those that are being read from becoming idle.</summary>
    public void Invalidate(FileId file)
    {
        Interlocked.Increment(ref ChangesOf(file));
        Close(lease => lease.Version.File == file);
    }

    /// <summary>Invalidates all files.</summary>
    public void Clear()
    {
        foreach (ref var changes in _changes.AsSpan())
            Interlocked.Increment(ref changes);
        Close(_ => true);
    }

    /// <summary>Closes the replicas that are no longer read. Called about once a second.</summary>
    public void Expire()
    {
        var now = Interlocked.Increment(ref _ticks);
        Close(lease => now - lease.IdleSince >= IdleTicks);
    }

    private static ReplicaVersion VersionOf(Capability capability) =>
        new(capability.File, capability.Open, capability.Generation);

    private ref long ChangesOf(FileId file) => ref _changes[file.Value % (ulong)_changes.Length];

    private void Return(Lease lease)
    {
        lease.Stored.ReleaseBuffer();
        Lease? surplus = null;
        lock (_lock)
        {
            lease.IdleSince = _ticks;
            if (lease.Changes == ChangesOf(lease.Version.File))
                _idle.Add(lease);
            else
                surplus = lease;
            if (_idle.Count > MaxCount)
                _idle.Remove(surplus = _idle[0]);
        }

        surplus?.Stored.Dispose();
    }

    /// <remarks>Closing a deleted file waits for the disk, so it happens outside the lock.</remarks>
    private void Close(Predicate<Lease> isDue)
    {
        List<Lease> due;
        lock (_lock)
        {
            due = _idle.FindAll(isDue);
            _idle.RemoveAll(isDue);
        }

        due.ForEach(lease => lease.Stored.Dispose());
    }

    private readonly record struct ReplicaVersion(FileId File, OpenId Open, uint Generation);

    /// <summary>One use of a replica. Disposing it makes the replica idle if part of it was read intact.</summary>
    private sealed class Lease(IdleReplicas owner, IStoredBytes stored, ReplicaVersion version, long changes)
        : IStoredBytes
    {
        private long _bytesRead;
        private bool _hasFailed;
        private bool _isDisposed;

        public IStoredBytes Stored => stored;

        public ReplicaVersion Version => version;

        public long Changes => changes;

        public bool WasIdle { get; init; }

        public long IdleSince { get; set; }

        public ReplicaRecord Record => stored.Record;

        public ReplicaRecord Head => stored.Head;

        public long Length => stored.Length;

        public void ReleaseBuffer() => stored.ReleaseBuffer();

        public int Read(Span<byte> into, long offset)
        {
            try
            {
                var read = stored.Read(into, offset);
                _bytesRead += read;
                return read;
            }
            catch (DiskFault)
            {
                _hasFailed = true;
                throw;
            }
        }

        public int ReadUnchecked(Span<byte> into, long offset) => stored.ReadUnchecked(into, offset);

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isDisposed, true))
                return;
            if ((WasIdle || _bytesRead > 0) && _bytesRead < Length && !_hasFailed)
                owner.Return(this);
            else
                stored.Dispose();
        }
    }
}
