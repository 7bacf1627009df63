using System.Buffers;
using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// An update that appends directly to the replica's data, and stores other writes as patches in the journal of its
/// record. After it has truncated committed data, all its writes are patches. Not thread-safe.
/// </summary>
/// <remarks>
/// In a series of updates, appended bytes are patches too, so that only the journal needs a sync. Their copy in the
/// data takes the space for the merge.
/// </remarks>
internal sealed class PatchingUpdate : BlockUpdate, IUpdate
{
    private const int PageSize = PageSums.PageSize;

    /// <summary>The number of patches from which new ones cover whole pages, which bounds their number.</summary>
    private const int MaxExactPatches = 1024;

    private readonly PatchJournalClaim _claim;
    private readonly ReplicaRecord _before;
    private readonly PatchMap _patches;
    private readonly PageSums _pages;
    private (Checksum Whole, List<BlockSum> Changed)? _sums;

    /// <summary>The bytes that may be written before the free space is checked again.</summary>
    private long _spaceCredit;
    private bool _hasWrittenTail;
    private bool _hasGaps;
    private bool _hasDraft;
    private bool _isComplete;

    /// <inheritdoc cref="PatchJournalEntry.Locations"/>
    private ImmutableArray<FsId> _locations = [];

    /// <param name="claim">The claim to the replica. The update takes ownership of it.</param>
    public PatchingUpdate(FolderDisk disk, IStoredBytes basis, ReplicaRecord record, PatchJournalClaim claim)
        : base(disk, basis, record)
    {
        _claim = claim;
        _before = basis.Head;
        _patches = new PatchMap([], claim.FreePosition);
        _pages = new PageSums(disk.Volume, disk.Paths.PagesPath(record.File));
    }

    public override IEnumerable<(long Start, int Length)> Changes =>
        _patches
            .All.SelectMany(patch => Split(patch.Start, patch.End))
            .Concat(UnpatchedTail.SelectMany(pages => Split(Math.Max(pages.Start, TailStart), pages.End)));

    private IEnumerable<Patch> UnpatchedTail => IsInSeries ? [] : _claim.Tail.All;

    private bool IsInSeries => !_locations.IsEmpty;

    private bool IsCut => BasisEnd < (long)_before.Size;

    /// <summary>The offset from which writes go directly to the data.</summary>
    private long TailStart => IsCut ? long.MaxValue : BasisEnd;

    void IUpdate.ExpectNext(ImmutableArray<FsId> locations) => _locations = locations;

    public override void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        if (bytes.IsEmpty)
            return;
        if (offset > Length)
            SetLength(offset);

        var end = offset + bytes.Length;
        if (_patches.All.Count >= MaxExactPatches)
        {
            PatchPageAround(offset);
            PatchPageAround(end);
        }
        Store(bytes, offset);
        _sums = null;
        Length = Math.Max(Length, end);
        for (var block = offset / BlockSize; block * BlockSize < end; block++)
            Changed.Add(block);
    }

    public override void SetLength(long length)
    {
        CheckHolesUpTo(length);
        if (length == Length)
            return;
        if (length < Length)
            Written.CutAt(length);

        Guarded(() =>
        {
            using var alone = _claim.Enter();
            foreach (var patch in _patches.CutAt(length))
                _claim.Journal.File.Free(_claim.Journal.PatchesStart + patch.Position, patch.Length);
            if (Math.Max(length, Length) > TailStart)
                ResizeTail(Math.Max(length, TailStart));
        });
        _sums = null;
        _hasGaps |= length > Length;
        var shorter = Math.Min(length, Length);
        if (shorter % BlockSize != 0)
            Changed.Add(shorter / BlockSize);
        MoveEnd(length);
    }

    public override Checksum Sum() => Sums().Whole;

    /// <remarks>Nothing before <see cref="Complete"/> is of use after a crash, but this paces the writer.</remarks>
    public override void Sync() =>
        Guarded(() =>
        {
            SyncTail();
            using var alone = _claim.Enter();
            Disk.PatchJournals.Change(Record.File, _claim.Journal.File.SyncData);
        });

    public override void Complete(ReplicaRecord record)
    {
        var changed = Sums().Changed;
        Guarded(() =>
        {
            SyncTail();
            using var alone = _claim.Enter();
            var overlay = _claim.Journal.Kept?.Overlay ?? BlockOverlay.None;
            var entry = new PatchJournalEntry(
                record with
                {
                    Blocks = null,
                },
                overlay.With((BasisEnd + BlockSize - 1) / BlockSize, changed),
                IsCut ? BasisEnd : null,
                _patches.Over(_claim.Journal.Unmerged, BasisEnd)
            )
            {
                Locations = _locations,
            };
            // The next update would take the place of space that is reserved in the journal.
            var mayDefer = ReserveForMerge(entry) == 0 && IsInSeries && !IsCut;
            Disk.PatchJournals.Change(Record.File, () =>
            {
                if (_claim.Journal.Prepare(entry, _patches.NextPosition, mayDefer))
                    Disk.DeferredMerges.Add(Record.File, Record.Open);
            });
            Disk.CheckLabel();
            _isComplete = true;
        });
    }

    public override void Dispose()
    {
        base.Dispose();
        _pages.Dispose();
        Disk.PatchJournals.Release(Record.File, _claim, _isComplete);
    }

    protected override int ReadUnchecked(Span<byte> into, long offset)
    {
        var (length, position) = _patches.Find(offset, into.Length);
        return position is not null || offset >= TailStart
            ? ReadWritten(into[..length], offset, position)
            : ReadUnwritten(into[..length], offset);
    }

    /// <remarks>If the update is dropped, the page checksums are invalid, and readers verify the whole block.</remarks>
    protected override BlockSum SumBlock(long block, Span<byte> bytes)
    {
        var sum = base.SumBlock(block, bytes);
        using var alone = Disk.Writer.LockOf(Record.File).EnterScope();
        var isNew = bytes.Length == BlockTable.UsualBlockSize && Changed.Contains(block);
        if (isNew && Disk.PatchJournals.IsCurrent(Record.File, _claim))
            _pages.Add(block, bytes);
        return sum;
    }

    private IEnumerable<(long Start, int Length)> Split(long start, long end)
    {
        for (end = Math.Min(end, Length); start < end; start += BlockSize)
            yield return (start, (int)Math.Min(BlockSize, end - start));
    }

    private int ReadWritten(Span<byte> into, long offset, long? position)
    {
        try
        {
            using var alone = _claim.Enter();
            var read = position is null
                ? _claim.Data.Read(into, offset)
                : _claim.Journal.File.Read(into, _claim.Journal.PatchesStart + position.Value);
            return read > 0 ? read : throw new DiskFault(Errno.InputOutput, $"file {Record.File} is truncated");
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw Fail(failure);
        }
    }

    private void PatchPageAround(long offset)
    {
        if (offset % PageSize == 0 || offset > Length || offset >= TailStart)
            return;

        var start = offset / PageSize * PageSize;
        Span<byte> page = stackalloc byte[(int)Math.Min(PageSize, Math.Min(Length, TailStart) - start)];
        Fill(page, start);
        Store(page, start);
    }

    private void Store(ReadOnlySpan<byte> bytes, long offset)
    {
        ThrowIfFailed();
        Written.Add(bytes, offset);
        try
        {
            var beforeTail = (int)Math.Clamp(TailStart - offset, 0, bytes.Length);
            var patched = IsInSeries ? bytes : bytes[..beforeTail];
            CheckSpace(patched.Length + bytes.Length - beforeTail);
            using var alone = _claim.Enter();
            WritePatches(patched, offset);
            if (beforeTail < bytes.Length)
                WriteTail(bytes[beforeTail..], offset + beforeTail);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw Fail(failure);
        }
    }

    private void WritePatches(ReadOnlySpan<byte> bytes, long offset)
    {
        while (!bytes.IsEmpty)
        {
            var (length, position) = _patches.Add(offset, bytes.Length);
            _claim.Journal.File.Write(bytes[..length], _claim.Journal.PatchesStart + position);
            bytes = bytes[length..];
            offset += length;
        }
    }

    private void CheckSpace(int length)
    {
        var needed = Math.Max(length, PageSize);
        if (_spaceCredit < needed)
        {
            _spaceCredit = Math.Max(needed, BlockSize);
            Disk.FreeSpace.Reserve(() => (ulong)_spaceCredit, () => { });
        }
        _spaceCredit -= needed;
    }

    /// <summary>Takes over the draft that this update commits, if any. The tail then has its final contents.</summary>
    private void BeginTail()
    {
        if (!_hasWrittenTail && Record.Stripe is null)
            _hasDraft = _claim.TryTakeDraft(TailStart);
        _hasWrittenTail = true;
    }

    private void WriteTail(ReadOnlySpan<byte> bytes, long offset)
    {
        BeginTail();
        _claim.Data.Write(bytes, offset);
        var end = (offset + bytes.Length + PageSize - 1) / PageSize * PageSize;
        for (var at = offset / PageSize * PageSize; at < end; )
            at += _claim.Tail.Add(at, (int)(end - at)).Length;
    }

    private void ResizeTail(long length)
    {
        BeginTail();
        _claim.Tail.CutAt(length);
        if (!_hasDraft || length < Length || length > _claim.Data.Length)
            _claim.Data.SetLength(length);
        // After a failed sync, the disk may have an aborted tail in the last page although the cache has zeros.
        if (length > Length && Length == TailStart && Length % PageSize != 0)
            WriteTail(new byte[Math.Min(length - Length, PageSize - (Length % PageSize))], Length);
    }

    /// <remarks>This can take long, so it holds no lock. A repair that replaces the data syncs the tail too.</remarks>
    private void SyncTail()
    {
        if (_hasWrittenTail && (_hasGaps || !IsInSeries))
            Disk.PatchJournals.Change(Record.File, _claim.Data.SyncData);
    }

    /// <summary>Reserves the space that the merge needs. Keep the lock until the entry is pending.</summary>
    /// <returns>The number of bytes that are reserved in the journal.</returns>
    private long ReserveForMerge(PatchJournalEntry entry)
    {
        var copied = PrepareMerge(_claim.Data, _patches.All.Select(patch => (patch.Start, patch.Length)), IsCut);
        if (copied > 0)
            Disk.FreeSpace.Extend(_claim.Journal.File, _claim.Journal.EndWith(entry, _patches.NextPosition), copied);
        ReserveSparseBlocks();
        return copied;
    }

    private void ReserveSparseBlocks()
    {
        if (IsCut && Length > (long)_before.Size)
            _claim.Journal.RequestTrim(); // If the update is dropped, no tail shows that it has reserved space.
        var sparse = Changed.Where(block =>
            block >= BasisEnd / BlockSize ? _hasGaps || IsCut : _before.Blocks!.Holes.CountFrom(block) > 0
        );
        var missing = 0ul;
        foreach (var start in sparse.Select(block => block * BlockSize))
        {
            var length = Math.Min(BlockSize, Length - start);
            Disk.FreeSpace.Reserve(() => missing += _claim.Data.Reserve(start, length) ? 0 : (ulong)length, () => { });
        }
    }

    private (Checksum Whole, List<BlockSum> Changed) Sums()
    {
        if (Length % BlockSize != 0 && Length > BasisEnd)
            Changed.Add(Length / BlockSize); // A short block is never a hole.
        var isSmall = _patches.Bytes < Math.Min(BlockSize, BasisEnd);
        return _sums ??= isSmall && !IsCut && !HoleLimit.Applies(Record.Checksum.Type) ? SumChanges() : SumAll();
    }

    private (Checksum Whole, List<BlockSum> Changed) SumAll()
    {
        var (whole, table) = ComputeSums();
        return (whole, [.. Changed.Select(table.SumOf)]);
    }

    /// <summary>Derives the file checksum from the old one, so that the cost does not grow with the file.</summary>
    private (Checksum Whole, List<BlockSum> Changed) SumChanges()
    {
        var type = Record.Checksum.Type;
        var whole = new IncrementalFileChecksum(type, _before.Checksum, BasisEnd);
        var changed = new List<BlockSum>();
        using var buffer = MemoryPool<byte>.Shared.Rent(BlockSize);
        foreach (var block in Changed)
        {
            var start = block * BlockSize;
            var length = (int)Math.Min(BlockSize, Length - start);
            var sum = SumBlock(block, buffer.Memory.Span[..length]);
            changed.Add(sum);
            if (type == ChecksumType.None)
                continue;

            var old = buffer.Memory.Span[..(int)Math.Clamp(BasisEnd - start, 0, BlockSize)];
            for (var at = 0; at < old.Length; )
                at += ReadBasis(old[at..], start + at);
            whole.Replace(start, old, (BlockTable.HasSums(type) ? sum.Sum : sum.Crc, length));
        }
        return (whole.Finish(Length) ?? _before.Checksum, changed);
    }
}
