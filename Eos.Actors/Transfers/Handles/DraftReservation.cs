using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Reserves the disk space that a draft's writes and their commit need. Not thread-safe.</summary>
internal sealed class DraftReservation(Draft draft, LayoutId layout)
{
    private const int BlockSize = BlockTable.UsualBlockSize;

    /// <summary>An upper bound on the number of changed blocks, and the last block written.</summary>
    private long _blocks;
    private long _lastBlock;

    private bool IsChanged => draft.Bytes > 0;

    /// <summary>
    /// Reserves space for the bytes in the draft and for the commit. An update writes whole blocks next to the file
    /// before merging them, while a whole-file upload can reuse the draft's space.
    /// </summary>
    public bool TryReserve(long at, long bytes)
    {
        var blocks = Math.Min(BlocksAfter(at, bytes), Math.Max(draft.Length, at + bytes) / BlockSize);
        var forCommit = BlockSize * (draft.Basis.IsStored ? (2 * blocks / layout.Needed) + 3 : 1);
        var heads = (DraftLog.HeadSize + DraftData.ReferenceSize) * (2 + (bytes / DraftLog.MaxBodySize));
        return bytes == 0 || draft.Space.TryReserve(bytes + heads + forCommit);
    }

    /// <summary>Counts a write. Call it before the draft is changed.</summary>
    public void Count(long at, long bytes)
    {
        _blocks = BlocksAfter(at, bytes);
        _lastBlock = (at + bytes - 1) / BlockSize;
    }

    /// <summary>Adds the blocks of a range, excluding the one in which the previous write ended.</summary>
    private long BlocksAfter(long at, long bytes)
    {
        var (first, last) = (at / BlockSize, (at + bytes - 1) / BlockSize);
        return (IsChanged ? _blocks : 0) + last - first + (IsChanged && first == _lastBlock ? 0 : 1);
    }
}
