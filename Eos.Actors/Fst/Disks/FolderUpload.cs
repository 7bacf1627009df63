using Eos.Kernel;

namespace Eos.Fst;

/// <summary>A temporary file that becomes a replica, or nothing.</summary>
internal sealed class FolderUpload : IResumableUpload
{
    private const long WriteBackEvery = 16 << 20;

    /// <summary>
    /// Bytes that are reserved ahead of an upload that does not say how many come: as many as it has, within these
    /// bounds.
    /// </summary>
    private const long LeastAhead = 64 << 10,
        MaxAhead = 4 << 20;

    private readonly FolderDisk _disk;
    private readonly FileId _file;
    private readonly OpenId _open;
    private readonly IVolumeFile _handle;
    private readonly BlockSummer _summer;
    private readonly PageSums _pages;
    private long _reserved;
    private long _written;
    private long _writtenBack;
    private long _shared;
    private DiskFault? _failure;
    private ProgressNote? _note;
    private bool _stays;
    private (Checksum Whole, BlockTable Blocks)? _sums;

    public FolderUpload(FolderDisk disk, FileId file, OpenId open, string path, ulong reserve, ChecksumType sum)
    {
        _pages = new PageSums(disk.Volume, disk.Paths.PagesPath(file));
        _summer = new BlockSummer(sum, _pages);
        _disk = disk;
        _file = file;
        _open = open;
        try
        {
            _handle = disk.Volume.Open(path, FileMode.CreateNew, FileAccess.Write);
        }
        catch (IOException) when (disk.Volume.Exists(path))
        {
            throw new DiskFault(Errno.Busy, $"open {open} is being written already");
        }

        try
        {
            Reserve((long)Math.Min(reserve, long.MaxValue));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        if (_failure is not null)
            throw Again();
        try
        {
            var end = offset + bytes.Length;
            if (end > _reserved)
                ReserveAhead(end);
            if (end > _shared)
                _handle.Write(bytes, offset);
            if (offset != _written)
                throw new InvalidOperationException($"byte {_written} comes next, not {offset}");
            _summer.Append(bytes);
            _written = end;
            if (end - _writtenBack < WriteBackEvery)
                return;
            _handle.StartWriteBack(_writtenBack, end - _writtenBack);
            _writtenBack = end;
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw _failure = DiskFault.From(failure);
        }
    }

    void IResumableUpload.Share(IStoredBytes next) =>
        Attempt(() =>
        {
            if (next is StoredFile { Whole: { } bytes } && _handle.TryShare(bytes, _written))
                _reserved = Math.Max(_reserved, _shared = _written + next.Length);
        });

    void IResumableUpload.WriteHole(long offset) =>
        Attempt(() =>
        {
            if (_reserved > _written)
                _handle.SetLength(_written);
            _reserved = _written = offset + BlockTable.UsualBlockSize;
            _handle.SetLength(_written);
            _summer.AppendHoles(1);
        });

    public void Sync() => Attempt(_handle.Sync);

    public UploadProgress Progress => new(_written, _summer.SoFar);

    public void NoteProgress() =>
        Attempt(() =>
            (_note ??= ProgressNote.Create(_disk.Volume, _disk.Paths.NotePath(_file, _open))).Write(Progress)
        );

    public void ForgetProgress() =>
        Attempt(() =>
        {
            _note?.Remove();
            _note = null;
        });

    public bool Suspend() => _stays |= _note is not null && _failure is null;

    public Checksum Sum() => (_sums ??= _summer.Finish()).Whole;

    public void Complete(ReplicaRecord record) =>
        CompleteAs(record with { Blocks = (_sums ??= _summer.Finish()).Blocks });

    /// <summary>The same with the checksums of blocks that the record has.</summary>
    public void CompleteAs(ReplicaRecord record) =>
        Attempt(() =>
        {
            // the length stays the same; what was reserved beyond it is given back
            if (_reserved > _written)
                _handle.SetLength(_written);
            _handle.Sync();
            _disk.Writer.WriteRecord(record);
            ForgetProgress();
            _stays = true;
        });

    private void ReserveAhead(long end)
    {
        var ahead = Math.Max(end, _reserved + Math.Clamp(_reserved, LeastAhead, MaxAhead));
        try
        {
            Reserve(ahead);
        }
        catch (DiskFault full) when (full.Why == Errno.NoSpace && ahead > end)
        {
            Reserve(end);
        }
    }

    /// <summary>ENOSPC unless there is room for the bytes up to there.</summary>
    private void Reserve(long end) =>
        _disk.Free.Reserve(
            () =>
            {
                var more = end - _reserved;
                var isTaken = more == 0 || _handle.Reserve(_reserved, more);
                _reserved = isTaken ? end : Math.Min(end, _written + MaxAhead); // others may take the rest meanwhile
                return isTaken ? 0 : (ulong)(end - _written);
            },
            () =>
            {
                _handle.SetLength(_written); // what is reserved beyond goes with it
                _reserved = _written;
            }
        );

    /// <summary>
    /// A second fsync would succeed although the bytes are lost: so after one failure nothing of this upload succeeds
    /// any more.
    /// </summary>
    private void Attempt(Action work)
    {
        if (_failure is not null)
            throw Again();
        try
        {
            work();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw _failure = DiskFault.From(failure);
        }
    }

    private DiskFault Again() => new(_failure!.Why, _failure.Message, _failure);

    public void Dispose()
    {
        _handle.Dispose();
        _summer.Dispose();
        _pages.Dispose();
        _note?.Dispose();
        if (!_stays)
            _disk.Writer.GiveUp(_file, _open, _note);
    }
}
