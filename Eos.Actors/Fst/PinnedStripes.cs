using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Keeps stripes open for readers, so that they can continue after the file is appended to, replaced or removed. Only
/// requests with a pin's id see its stripe. Thread-safe.
/// </summary>
internal sealed class PinnedStripes
{
    private readonly ConcurrentDictionary<(Guid? Id, FileId File, OpenId Open), Pin> _pins = new();

    public int Count => _pins.Count;

    /// <summary>Keeps the stripe open until the result is disposed.</summary>
    /// <exception cref="DiskFault">The disk does not have the stripe, or the pin exists.</exception>
    public IDisposable Add(IDisk disk, ChainGrant grant)
    {
        var key = KeyOf(grant);
        var pin = new Pin(disk.Open(key.File, key.Open), closed => _pins.TryRemove(new(key, closed)));
        if (_pins.TryAdd(key, pin))
            return pin;
        pin.Dispose();
        throw new DiskFault(Errno.Busy, $"the stripe of file {key.File} is already pinned");
    }

    /// <summary>Opens the pinned stripe, or returns null if the request has no pin on this filesystem.</summary>
    public IStoredBytes? Open(ChainGrant grant) =>
        grant.Pin is not null && _pins.TryGetValue(KeyOf(grant), out var pin) ? new View(pin) : null;

    private static (Guid? Id, FileId File, OpenId Open) KeyOf(ChainGrant grant) =>
        (grant.Pin, grant.Capability.File, grant.Capability.Open);

    private sealed class Pin : IDisposable
    {
        private readonly Lock _lock = new();
        private readonly Action<Pin> _closed;

        /// <summary>The last block, cached because an append changes the cells of the last group.</summary>
        private readonly byte[] _tail;
        private bool _isClosed;

        /// <summary>The owner and the running reads. The last of them closes the file, without waiting.</summary>
        private int _users = 1;

        public Pin(IStoredBytes stored, Action<Pin> closed)
        {
            Stored = stored;
            _closed = closed;
            _tail = ReadTail(stored);
        }

        public IStoredBytes Stored { get; }

        public int Read(Span<byte> into, long offset, bool verifies)
        {
            var inTail = offset - (Stored.Length - _tail.Length);
            if (inTail >= 0 && inTail < _tail.Length)
            {
                var count = Math.Min(into.Length, _tail.Length - (int)inTail);
                _tail.AsSpan((int)inTail, count).CopyTo(into);
                return count;
            }

            Interlocked.Increment(ref _users);
            try
            {
                if (Volatile.Read(ref _isClosed))
                    throw new DiskFault(Errno.TryAgain, $"the stripe of file {Stored.Head.File} is no longer pinned");
                lock (_lock)
                    return verifies ? Stored.Read(into, offset) : Stored.ReadUnchecked(into, offset);
            }
            finally
            {
                Release();
            }
        }

        public void Dispose()
        {
            _closed(this);
            if (!Interlocked.Exchange(ref _isClosed, true))
                Release();
        }

        private void Release()
        {
            if (Interlocked.Decrement(ref _users) == 0)
                lock (_lock)
                    Stored.Dispose();
        }

        private static byte[] ReadTail(IStoredBytes stored)
        {
            var start = Math.Max(0, stored.Length - 1) / BlockTable.UsualBlockSize * BlockTable.UsualBlockSize;
            var tail = new byte[stored.Length - start];
            try
            {
                return stored.Read(tail, start) == tail.Length ? tail : [];
            }
            catch (DiskFault)
            {
                return []; // A later read of this block reports the corruption.
            }
        }
    }

    /// <summary>A view of a pinned stripe. Disposing the view leaves the stripe open.</summary>
    private sealed class View(Pin pin) : IStoredBytes
    {
        public ReplicaRecord Record => pin.Stored.Head;

        public long Length => pin.Stored.Length;

        public int Read(Span<byte> into, long offset) => pin.Read(into, offset, verifies: true);

        public int ReadUnchecked(Span<byte> into, long offset) => pin.Read(into, offset, verifies: false);

        public void Dispose() { }
    }
}
