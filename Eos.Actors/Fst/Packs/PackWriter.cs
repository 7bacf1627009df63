using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Appends batches of frames to the newest pack. Not thread-safe.</summary>
/// <remarks>
/// Each batch begins at a page, so no page with acknowledged bytes is written again. A pack takes nothing more after a
/// failed write or sync, and none of an earlier process does: a later sync could succeed without storing anything.
/// </remarks>
/// <param name="lastIndexed">Gives the last pack that the index has seen. No number is used twice.</param>
internal sealed class PackWriter(FolderDisk disk, PackFiles files, PackLimits limits, Func<uint> lastIndexed)
{
    private const int Page = PackFiles.Page;

    private PackName? _pack;
    private IVolumeFile? _file;
    private uint _number;
    private long _end;
    private long _reserved;

    /// <summary>The number of the pack that takes more; null: the next batch begins one.</summary>
    public uint? Current => _pack?.Number;

    /// <summary>The next item very likely finds reserved space. May be read by any thread.</summary>
    public bool HasRoom => Volatile.Read(ref _reserved) - Volatile.Read(ref _end) > limits.Spare;

    /// <summary>ENOSPC unless the frames fit. Items leave the headroom free, and some room for marks.</summary>
    public void MakeRoom(IReadOnlyList<PackFrame> frames)
    {
        var file = Open();
        var end = _end + LengthOf(frames);
        if (!frames.Any(frame => frame.Kind == FrameKind.Item))
        {
            if (end > _reserved && file.Reserve(_reserved, end - _reserved))
                _reserved = end;
            return;
        }
        if (end + limits.Spare <= _reserved)
            return;
        try
        {
            Reserve(file, end + limits.Spare + Math.Min(end, limits.Step));
        }
        catch (DiskFault full) when (full.Why == Errno.NoSpace)
        {
            Reserve(file, end + limits.Spare);
        }
    }

    /// <summary>Where the frames will lie, once there is room for them.</summary>
    public ItemPlace[] Plan(IReadOnlyList<PackFrame> frames)
    {
        var places = new ItemPlace[frames.Count];
        for (var (i, at) = (0, _end); i < places.Length; at += frames[i++].Length)
            places[i] = frames[i].PlaceAt(_pack!.Value.Number, at);
        return places;
    }

    /// <summary>The pack that will have the frames, and its length with them.</summary>
    public (PackName Pack, long End) PlanEnd(IReadOnlyList<PackFrame> frames) =>
        (_pack!.Value, _end + LengthOf(frames));

    /// <summary>They are on stable storage when it returns.</summary>
    public void Append(IReadOnlyList<PackFrame> frames)
    {
        var pack = _pack!.Value;
        var length = LengthOf(frames);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            var at = 0;
            foreach (var frame in frames)
            {
                frame.Write(buffer.AsSpan(at), pack.Tag, _end + at);
                at += frame.Length;
            }
            buffer.AsSpan(at..length).Clear();
            _file!.Write(buffer.AsSpan(0, length), _end);
            _file.Sync();
            disk.CheckLabel();
        }
        catch
        {
            End();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        _end += length;
        if (_end >= limits.PackBytes)
            End();
    }

    /// <summary>The pack takes nothing more, and gives back what lies behind its last batch.</summary>
    public void End()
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
            // a compaction removes it
        }
        Close();
        _pack = null;
        _end = _reserved = 0;
    }

    /// <summary>The next batch opens the pack again.</summary>
    public void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    private static int LengthOf(IReadOnlyList<PackFrame> frames) =>
        (frames.Sum(frame => frame.Length) + Page - 1) / Page * Page;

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

        End();
        GiveBackSpare();
        (_pack, _file) = files.Create(
            _number = 1 + Math.Max(_number, Math.Max(files.Last?.Number ?? 0, lastIndexed()))
        );
        return _file;
    }

    /// <summary>Of the pack that an earlier process wrote: on a full disk, the next marks need that space.</summary>
    private void GiveBackSpare()
    {
        if (files.Last is not { } last || !disk.Volume.Exists(files.PathOf(last)))
            return;
        using var file = disk.Volume.Open(files.PathOf(last), FileMode.Open, FileAccess.Write);
        file.SetLength(file.Length);
    }

    private void Reserve(IVolumeFile file, long end)
    {
        var before = Math.Max(_reserved, _end);
        disk.Free.Reserve(
            () => file.Reserve(before, end - before) ? 0 : (ulong)(end - _end),
            () =>
            {
                file.SetLength(_end); // all that is reserved goes with it
                _reserved = _end;
                if (before > _end && file.Reserve(_end, before - _end))
                    _reserved = before;
            }
        );
        _reserved = end;
    }
}

/// <summary>A point in the row of all frames of a disk.</summary>
internal readonly record struct PackPosition(uint Pack, long Offset);

/// <summary>The sizes by which a disk's packs are written.</summary>
/// <param name="PackBytes">A pack takes no batch beyond this length.</param>
internal sealed record PackLimits(long PackBytes)
{
    public static PackLimits Default { get; } = new(64 << 20);

    /// <summary>The most bytes that are reserved ahead.</summary>
    public long Step => PackBytes / 64;

    /// <summary>Reserved bytes that only marks may use, so that a full disk can delete.</summary>
    public long Spare => PackBytes / 1024;

    /// <summary>A batch takes no further frame beyond this length.</summary>
    public long BatchBytes => PackBytes / 16;

    /// <summary>The newest pack is compacted only with so many dead bytes.</summary>
    public long LeastDead => Math.Max(PackBytes / 16, 16 << 10);
}
