using System.ComponentModel;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Gateway;

/// <summary>
/// Numbers fetched ahead, one block in use and another in reserve once half of it is used. One block is asked for at a
/// time: what a gateway has and has asked for is at most one and a half blocks, and that is what its end loses.
/// Mutable; belongs to one gateway.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NumberStock(uint blockSize)
{
    private readonly Queue<IdProtocol.BlockTaken> _reserve = new();
    private ulong _next;
    private ulong _end;
    private OpId? _asked;

    /// <summary>The largest number that was ever leased here; 0 before the first block.</summary>
    public ulong Highest { get; private set; }

    /// <summary>Numbers up to this one are not given (`ns reserve-ids`).</summary>
    public ulong Reserved { get; set; }

    private bool IsLow => _reserve.Count == 0 && _end - _next < Math.Max(1, blockSize / 2);

    /// <summary>Under which id to ask for another block now; null: there is enough, or a block is on its way.</summary>
    public OpId? Ask(OpSource ops)
    {
        if (_asked is not null || !IsLow)
            return null;
        _asked = ops.Next();
        return _asked;
    }

    /// <summary>
    /// The same after some time, when the question or its answer may have been lost: it is repeated under its id.
    /// </summary>
    public OpId? AskAgain(OpSource ops) => _asked ?? Ask(ops);

    /// <summary>
    /// Takes the answer to what was asked last. Another one to the same question is dropped, so no number comes twice.
    /// </summary>
    public void Add(IdProtocol.BlockTaken block)
    {
        if (block.Op != _asked)
            return;
        _asked = null;
        _reserve.Enqueue(block);
        Highest = Math.Max(Highest, block.First + block.Count - 1);
    }

    /// <summary>The next number; null if the stock is empty.</summary>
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
