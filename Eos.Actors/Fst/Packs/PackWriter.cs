using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Appends batches of frames to the newest pack. Not thread-safe.</summary>
/// <remarks>
/// Each batch starts on a page boundary, so pages with acknowledged data are never rewritten. A pack is closed after a
/// failed write or sync, and after a restart, because a later sync could succeed without storing anything.
/// </remarks>
/// <param name="lastIndexed">Returns the last pack number in the index, so that no number is reused.</param>
internal sealed class PackWriter(FolderDisk disk, PackFiles files, PackLimits limits, Func<uint> lastIndexed)
{
    private const int PageSize = PackFiles.PageSize;

    private PackName? _pack;
    private IVolumeFile? _file;
    private uint _number;
    private long _end;
    private long _reserved;

    /// <summary>The number of the pack open for appends, or null if the next batch starts a new one.</summary>
    public uint? Current => _pack?.Number;

    /// <summary>The reserved bytes that the next items can use. Any thread may read this.</summary>
    public long ReservedBytes => Volatile.Read(ref _reserved) - Volatile.Read(ref _end) - limits.MarkerReserve;

    /// <summary>Reserves space or throws ENOSPC. Items must leave the headroom and space for markers.</summary>
    public void ReserveSpace(IReadOnlyList<PackFrame> frames)
    {
        var file = Open();
        var end = _end + LengthOf(frames);
        if (!frames.Any(frame => frame.Kind == FrameKind.Item))
        {
            if (end > _reserved && file.Reserve(_reserved, end - _reserved))
                _reserved = end;
            return;
        }
        if (end + limits.MarkerReserve <= _reserved)
            return;
        try
        {
            Reserve(file, end + limits.MarkerReserve + Math.Min(end, limits.MaxReserveAhead));
        }
        catch (DiskFault full) when (full.Why == Errno.NoSpace)
        {
            Reserve(file, end + limits.MarkerReserve);
        }
    }

    /// <summary>Returns the locations that the frames will have. Call after <see cref="ReserveSpace"/>.</summary>
    public ItemPlace[] Plan(IReadOnlyList<PackFrame> frames)
    {
        var places = new ItemPlace[frames.Count];
        for (var (i, at) = (0, _end); i < places.Length; at += frames[i++].Length)
            places[i] = frames[i].PlaceAt(_pack!.Value.Number, at);
        return places;
    }

    /// <summary>Returns the pack that will receive the frames, and its resulting length.</summary>
    public (PackName Pack, long End) PlanEnd(IReadOnlyList<PackFrame> frames) =>
        (_pack!.Value, _end + LengthOf(frames));

    /// <summary>Writes the frames and syncs them to stable storage.</summary>
    public void Append(IReadOnlyList<PackFrame> frames)
    {
        var length = LengthOf(frames);
        var buffer = ArrayPool<byte>.Shared.Rent(length - frames.Where(IsLarge).Sum(frame => frame.Bytes.Length));
        try
        {
            _file!.Write(Encode(frames, buffer, length), _end);
            _file.Sync();
            disk.CheckLabel();
        }
        catch
        {
            Seal();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        _end += length;
        if (_end >= limits.PackBytes)
            Seal();
    }

    /// <summary>Closes the pack to appends, and releases the space after its last batch.</summary>
    public void Seal()
    {
        try
        {
            if (_file is not null && _end == 0)
                files.Remove(_pack!.Value);
            else
                _file?.SetLength(_end);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            // A later compaction frees the space.
        }
        Close();
        _pack = null;
        _end = _reserved = 0;
    }

    /// <summary>Closes the file handle. The next batch reopens the pack.</summary>
    public void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    private static int LengthOf(IReadOnlyList<PackFrame> frames) =>
        (frames.Sum(frame => frame.Length) + PageSize - 1) / PageSize * PageSize;

    private static bool IsLarge(PackFrame frame) => frame.Bytes.Length >= LargeItem.MinBytes;

    /// <summary>Returns the pieces of a batch. All but the data of large items is copied into the buffer.</summary>
    private List<ReadOnlyMemory<byte>> Encode(IReadOnlyList<PackFrame> frames, Memory<byte> buffer, int length)
    {
        var pieces = new List<ReadOnlyMemory<byte>>();
        var (inBatch, filled) = (0, 0);
        foreach (var frame in frames)
        {
            frame.WriteHead(buffer.Span[filled..], _pack!.Value.Tag, _end + inBatch);
            inBatch += frame.Length;
            filled += frame.Length - frame.Bytes.Length;
            if (IsLarge(frame))
            {
                pieces.AddRange(buffer[..filled], frame.Bytes);
                buffer = buffer[filled..];
                filled = 0;
                continue;
            }
            frame.Bytes.CopyTo(buffer[filled..]);
            filled += frame.Bytes.Length;
        }
        buffer.Span.Slice(filled, length - inBatch).Clear();
        pieces.Add(buffer[..(filled + length - inBatch)]);
        return pieces;
    }

    private IVolumeFile Open()
    {
        if (_file is null && _pack is { } last && disk.Volume.Exists(files.PathOf(last)))
        {
            var again = disk.Volume.Open(files.PathOf(last), FileMode.Open, FileAccess.Write);
            try
            {
                _file = again.Length == _end ? again : null;
            }
            finally
            {
                if (_file is null)
                    again.Dispose();
            }
        }
        if (_file is not null)
            return _file;

        Seal();
        ReleasePreviousReservation();
        (_pack, _file) = files.Create(
            _number = 1 + Math.Max(_number, Math.Max(files.Last?.Number ?? 0, lastIndexed()))
        );
        return _file;
    }

    /// <summary>Releases the reserved space of the previous pack, which markers need on a full disk.</summary>
    private void ReleasePreviousReservation()
    {
        if (files.Last is not { } last || !disk.Volume.Exists(files.PathOf(last)))
            return;
        using var file = disk.Volume.Open(files.PathOf(last), FileMode.Open, FileAccess.Write);
        file.SetLength(file.Length);
    }

    private void Reserve(IVolumeFile file, long end)
    {
        var before = Math.Max(_reserved, _end);
        disk.FreeSpace.Reserve(
            () => file.Reserve(before, end - before) ? 0 : (ulong)(end - _end),
            () =>
            {
                file.SetLength(_end); // Truncating releases the whole reservation.
                _reserved = _end;
                if (before > _end && file.Reserve(_end, before - _end))
                    _reserved = before;
            }
        );
        _reserved = end;
    }
}

/// <summary>A position in the sequence of all frames of a disk.</summary>
internal readonly record struct PackPosition(uint Pack, long Offset);

/// <summary>The size limits for writing a disk's packs.</summary>
/// <param name="PackBytes">The length at which a pack is closed to further batches.</param>
internal sealed record PackLimits(long PackBytes)
{
    public static PackLimits Default { get; } = new(64 << 20);

    /// <summary>The max number of bytes reserved ahead.</summary>
    public long MaxReserveAhead => PackBytes / 64;

    /// <summary>The reserved bytes that only markers may use, so that a full disk can still delete files.</summary>
    public long MarkerReserve => PackBytes / 1024;

    /// <summary>The length at which a batch accepts no further frames, in bytes.</summary>
    public long BatchBytes => PackBytes / 16;

    /// <summary>The min bytes of deleted data at which the current pack is compacted.</summary>
    public long MinDeadBytes => Math.Max(PackBytes / 16, 16 << 10);
}
