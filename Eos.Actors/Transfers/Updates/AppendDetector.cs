using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Finds out whether an update leaves all old bytes as they are, whatever its client has declared. Only the head can
/// tell, because the other locations get whole blocks or recomputed cells. Not thread-safe.
/// </summary>
/// <param name="oldSize">The size of the file before the update.</param>
internal sealed class AppendDetector(Admission to, long oldSize)
{
    /// <summary>The max number of old bytes that an append may repeat, as a client does that writes pages.</summary>
    private const int MaxRepeatedBytes = BlockTable.UsualBlockSize;

    private readonly Capability _update = to.Grant.Capability;
    private bool _isAppend = to.Grant is { Position: 0, Capability.CountsAppends: true };

    /// <summary>Must be called before the write is applied.</summary>
    public async ValueTask NoteWriteAsync(
        IFileChanges file,
        ReadOnlyMemory<byte> bytes,
        long at,
        CancellationToken cancel
    )
    {
        if (!_isAppend || at >= oldSize || bytes.IsEmpty)
            return;

        var overlap = bytes[..(int)Math.Min(bytes.Length, oldSize - at)];
        _isAppend = oldSize - at <= MaxRepeatedBytes && await IsStoredAsync(file, overlap, at, cancel);
    }

    public void NoteLength(long length) => _isAppend &= length >= oldSize;

    /// <summary>Returns the <see cref="ReplicaRecord.Appends"/> of the new version at this location.</summary>
    public async Task<uint> CountAsync(CancellationToken cancel)
    {
        if (!_isAppend && _update.Appends == 0)
            return 0;

        // A replica that was copied recently knows fewer appends than the others, so the higher count applies.
        var basis = await to.Lane.Express.RunAsync(() => to.Gate.Disk.FindRecord(_update.File), cancel);
        var earlier = basis is not null && basis.Open == _update.Updates ? basis.Appends : 0;
        return Math.Max(earlier + 1, _update.Appends);
    }

    private static async Task<bool> IsStoredAsync(
        IFileChanges file,
        ReadOnlyMemory<byte> bytes,
        long at,
        CancellationToken cancel
    )
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(bytes.Length);
        try
        {
            while (!bytes.IsEmpty)
            {
                var read = await file.ReadAsync(buffer.Memory[..bytes.Length], at, cancel);
                if (read == 0 || !bytes.Span.StartsWith(buffer.Memory.Span[..read]))
                    return false;
                bytes = bytes[read..];
                at += read;
            }
            return true;
        }
        catch (Exception failure) when (failure is DiskFault or EosException)
        {
            return false; // The write may replace the unreadable bytes, so it must not fail because of them.
        }
    }
}
