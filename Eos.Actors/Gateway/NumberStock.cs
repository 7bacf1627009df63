using System.ComponentModel;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Gateway;

/// <summary>
/// A pool of prefetched ids. The next block is requested when half of the current one is used, and only one request is
/// outstanding, so a gateway that stops loses at most one and a half blocks. Mutable; owned by one gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NumberStock(uint blockSize)
{
    private readonly Queue<IdProtocol.BlockTaken> _reserve = new();
    private ulong _next;
    private ulong _end;
    private OpId? _asked;

    /// <summary>The highest id ever leased to this pool, or 0 before the first block.</summary>
    public ulong Highest { get; private set; }

    /// <summary>The id up to which all ids are skipped (<c>ns reserve-ids</c>).</summary>
    public ulong Reserved { get; set; }

    private bool IsLow => _reserve.Count == 0 && _end - _next < Math.Max(1, blockSize / 2);

    /// <summary>Returns the operation id for a block request, or null if none is needed or one is open.</summary>
    public OpId? Ask(OpSource ops)
    {
        if (_asked is not null || !IsLow)
            return null;
        _asked = ops.Next();
        return _asked;
    }

    /// <summary>
    /// Like <see cref="Ask"/>, but returns the id of an outstanding request, so that it can be resent.
    /// </summary>
    public OpId? AskAgain(OpSource ops) => _asked ?? Ask(ops);

    /// <summary>
    /// Adds the block that was requested last. Ignores duplicate replies, so that no id is handed out twice.
    /// </summary>
    public void Add(IdProtocol.BlockTaken block)
    {
        if (block.Op != _asked)
            return;
        _asked = null;
        _reserve.Enqueue(block);
        Highest = Math.Max(Highest, block.First + block.Count - 1);
    }

    /// <summary>Returns the next id, or null if the pool is empty.</summary>
    public ulong? TakeNext()
    {
        while (true)
        {
            if (_next < _end && _next <= Reserved)
                _next = Math.Min(_end, Reserved + 1);
            if (_next < _end)
                return _next++;
            if (!_reserve.TryDequeue(out var block))
                return null;
            _next = block.First;
            _end = block.First + block.Count;
        }
    }
}
