using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace Eos.Host.Http;

/// <summary>
/// A pool of large buffers for HTTP endpoints, so that a system call moves a whole block instead of the 4 KiB of the
/// server's default pool.
/// </summary>
/// <remarks>Blocks are pinned, and up to <c>kept</c> free blocks are retained. Idle connections hold none.</remarks>
internal sealed class BlockPool(int blockSize, int maxRetained) : MemoryPool<byte>
{
    private readonly ConcurrentQueue<byte[]> _free = new();

    public override int MaxBufferSize => blockSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        minBufferSize > blockSize
            ? throw new ArgumentOutOfRangeException(
                nameof(minBufferSize),
                minBufferSize,
                $"the block size is {blockSize} bytes"
            )
            : new Block(
                this,
                _free.TryDequeue(out var bytes) ? bytes : GC.AllocateUninitializedArray<byte>(blockSize, pinned: true)
            );

    protected override void Dispose(bool disposing) => _free.Clear();

    private void Return(byte[] bytes)
    {
        if (_free.Count < maxRetained)
            _free.Enqueue(bytes);
    }

    private sealed class Block(BlockPool pool, byte[] bytes) : IMemoryOwner<byte>
    {
        private byte[]? _bytes = bytes;

        public Memory<byte> Memory => _bytes ?? throw new ObjectDisposedException(nameof(Block));

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _bytes, null) is { } returned)
                pool.Return(returned);
        }
    }
}

/// <summary>Gives all connections of a server the same pool.</summary>
internal sealed class BlockPoolFactory(BlockPool pool) : IMemoryPoolFactory<byte>
{
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => pool;
}
