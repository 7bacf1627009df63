using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Writes an upload to a temporary file, which either becomes a replica or is deleted.</summary>
internal sealed class FolderUpload : IResumableUpload
{
    private const long WriteBackEvery = 16 << 20;

    /// <summary>
    /// The bounds of the space reserved ahead for an upload of unknown size, in bytes. Within them, the reservation
    /// doubles each time.
    /// </summary>
    private const long MinAhead = 64 << 10,
        MaxAhead = 4 << 20;

    private readonly FolderDisk _disk;
    private readonly FileId _file;
    private readonly OpenId _open;
    private readonly string _path;
    private readonly BlockSummer _summer;
    private readonly PageSums _pages;
    private IVolumeFile _handle;
    private long _reserved;
    private long _written;
    private long _writtenBack;
    private long _shared;
    private DiskFault? _failure;
    private UploadProgressFile? _progressFile;
    private bool _keepOnDispose;
    private (Checksum Whole, BlockTable Blocks)? _sums;

    public FolderUpload(FolderDisk disk, FileId file, OpenId open, string path, ulong reserve, ChecksumType sum)
    {
        _pages = new PageSums(disk.Volume, disk.Paths.PagesPath(file));
        _summer = new BlockSummer(sum, _pages);
        _disk = disk;
        _file = file;
        _open = open;
        _path = path;
        try
        {
            _handle = disk.Volume.Open(path, FileMode.CreateNew, FileAccess.Write);
        }
        catch (IOException) when (disk.Volume.Exists(path))
        {
            throw new DiskFault(Errno.Busy, $"open {open} is already being written");
        }

        try
        {
            disk.Offers.TryTake(open, path, 0, ref _handle);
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
            throw PreviousFailure();
        try
        {
            if (PrepareWrite(offset, bytes.Length))
                _handle.Write(bytes, offset);
            RecordWritten(bytes);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw _failure = DiskFault.From(failure);
        }
    }

    void IUpload.Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long offset) =>
        Guarded(() =>
        {
            if (PrepareWrite(offset, pieces.Sum(piece => (long)piece.Length)))
                _handle.Write(pieces, offset);
            foreach (var piece in pieces)
                RecordWritten(piece.Span);
        });

    void IResumableUpload.Share(IStoredBytes next) =>
        Guarded(() =>
        {
            if (!TryClone(next))
                return;

            _reserved = Math.Max(_reserved, _shared = _written + next.Length);
            if (_handle.Length > _shared)
                _handle.SetLength(_reserved = _shared); // The source had a later append.
        });

    long IResumableUpload.Link(IStoredBytes part)
    {
        var start = _written;
        Guarded(() =>
        {
            if (_written > _shared) // The previous part was copied.
            {
                _handle.SetLength(_reserved = _written);
                _handle.Sync();
            }
            if (!TryLink(part))
            {
                if (_written > 0 && _written == _shared)
                    _disk.Segments.TryAttach(_path, source: null, _written, ref _handle);
                return;
            }

            _reserved = _writtenBack = _shared = _written + part.Length;
            using var pages = new PageSums(_disk.Volume, _disk.Paths.PagesPath(part.Head.File));
            _written += _summer.AppendKnown(part.Record, pages);
        });
        return _written - start;
    }

    void IResumableUpload.WriteHole(long offset) =>
        Guarded(() =>
        {
            _written = offset + BlockTable.UsualBlockSize;
            if (_written > _shared)
            {
                if (_reserved > offset)
                    _handle.SetLength(offset);
                _reserved = _written;
                _handle.SetLength(_written);
            }
            _summer.AppendHoles(1);
        });

    public void Sync() => Guarded(_handle.Sync);

    public UploadProgress Progress => new(_written, _summer.RunningChecksum);

    public void NoteProgress() =>
        Guarded(() =>
            (_progressFile ??= UploadProgressFile.Create(_disk.Volume, _disk.Paths.ProgressPath(_file, _open))).Write(
                Progress
            )
        );

    public void ForgetProgress() =>
        Guarded(() =>
        {
            _progressFile?.Remove();
            _progressFile = null;
        });

    public bool Suspend() => _keepOnDispose |= _progressFile is not null && _failure is null;

    public Checksum Sum() => (_sums ??= _summer.Finish()).Whole;

    public void Complete(ReplicaRecord record) =>
        CompleteAs(record with { Blocks = (_sums ??= _summer.Finish()).Blocks });

    /// <summary>Completes the upload with the block checksums that are already in the record.</summary>
    /// <inheritdoc cref="FolderWriter.WriteRecord"/>
    public void CompleteAs(ReplicaRecord record, bool hasJournal = false) =>
        Guarded(() =>
        {
            // Release the space reserved beyond the end. The length does not change.
            if (_reserved > _written)
                _handle.SetLength(_written);
            _pages.Flush();
            _handle.Sync();
            _disk.Writer.WriteRecord(record, hasJournal);
            ForgetProgress();
            _keepOnDispose = true;
        });

    /// <summary>Reserves the space for a write. Returns false if the file has the bytes already.</summary>
    private bool PrepareWrite(long offset, long length)
    {
        if (offset + length > _reserved)
            ReserveAhead(offset + length);
        if (offset != _written)
            throw new InvalidOperationException(
                $"writes must be sequential: expected offset {_written}, but got {offset}"
            );
        return offset + length > _shared;
    }

    private void RecordWritten(ReadOnlySpan<byte> bytes)
    {
        _summer.Append(bytes);
        _written += bytes.Length;
        if (_written - _writtenBack < WriteBackEvery)
            return;
        _handle.StartWriteBack(_writtenBack, _written - _writtenBack);
        _writtenBack = _written;
    }

    private bool TryClone(IStoredBytes source)
    {
        if (source is not StoredFile { Head.File: var file } stored)
            return false;

        using var alone = _disk.Writer.LockOf(file).EnterScope();
        if (_disk.Updates.AwaitsMerge(file))
            return false;

        _disk.DeferredMerges.Merge(file);
        return stored.FindSingleFile() is { } bytes && _handle.TryClone(bytes, _written);
    }

    /// <summary>Links a part's file, unless it is packed or has ever been updated.</summary>
    private bool TryLink(IStoredBytes part)
    {
        if (part is not StoredFile { Head: { Generation: 0 } head })
            return false;

        lock (_disk.Writer.LockOf(head.File)) // The part may not have its final name yet.
        {
            var source = IsKept() ? _disk.PathOf(head.File) : _disk.Paths.PartPath(head.File, head.Open);
            if (_disk.Volume.Stat(source)?.Length != part.Length || _disk.Updates.AwaitsMerge(head.File))
                return false;
            if (!_disk.Segments.TryAttach(_path, source, _written, ref _handle))
                return false;

            // An update that begins from now on sees the link, and leaves the data alone.
            if (_disk.Updates.Has(head.File) || !(IsKept() || _disk.IsUnsettled(head.File, head.Open)))
                throw new EosException(Errno.CrossDevice, $"file {head.File} was changed during the join");
            return true;
        }

        bool IsKept() => _disk.Reader.FindRecord(head.File)?.Open == head.Open;
    }

    private void ReserveAhead(long end)
    {
        var ahead = Math.Max(end, _reserved + Math.Clamp(_reserved, MinAhead, MaxAhead));
        try
        {
            Reserve(ahead);
        }
        catch (DiskFault full) when (full.Why == Errno.NoSpace && ahead > end)
        {
            Reserve(end);
        }
    }

    /// <summary>Reserves space up to the given offset, or throws ENOSPC.</summary>
    private void Reserve(long end) =>
        _disk.FreeSpace.Reserve(
            () =>
            {
                var more = end - _reserved;
                var isTaken = more == 0 || _handle.Reserve(_reserved, more);
                _reserved = isTaken ? end : Math.Min(end, _written + MaxAhead); // Others may use up the rest.
                return isTaken ? 0 : (ulong)(end - _written);
            },
            () =>
            {
                _handle.SetLength(_written); // Truncating also releases the reservation.
                _reserved = _written;
            }
        );

    /// <summary>
    /// Runs a disk operation. After one failure all later operations fail too, because a second fsync would succeed
    /// even though data was lost.
    /// </summary>
    private void Guarded(Action work)
    {
        if (_failure is not null)
            throw PreviousFailure();
        try
        {
            work();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw _failure = DiskFault.From(failure);
        }
    }

    private DiskFault PreviousFailure() => new(_failure!.Why, _failure.Message, _failure);

    public void Dispose()
    {
        _handle.Dispose();
        _summer.Dispose();
        _pages.Dispose();
        _progressFile?.Dispose();
        if (!_keepOnDispose)
            _disk.Writer.Abandon(_file, _open, _progressFile);
    }
}
