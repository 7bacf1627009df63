using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The data of a fill's copy, with checksums that follow its changes, so that completing it reads only what changed
/// last. It does not survive a restart. Methods throw what the volume throws. Not thread-safe.
/// </summary>
internal sealed class FillData(FolderDisk disk, FileId file, string path, ChecksumType type) : IDisposable
{
    private const int BlockSize = BlockTable.UsualBlockSize;

    private readonly IVolumeFile _file = disk.Volume.Open(path, FileMode.Create, FileAccess.ReadWrite);
    private readonly PageSums _pages = new(disk.Volume, disk.Paths.PagesPath(file));

    /// <summary>The blocks that have data. All others are holes.</summary>
    private readonly Dictionary<long, (uint Crc, ulong Sum)> _sums = [];

    /// <summary>The blocks whose checksums are outdated.</summary>
    private readonly SortedSet<long> _changed = [];
    private readonly byte[] _block = new byte[BlockSize];

    public long Length { get; private set; }

    private WrittenRanges Written => field ??= new WrittenRanges(file, ReadUnchecked, ReadZeros);

    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        var end = offset + bytes.Length;
        if (end > Length)
            SetLength(end);
        for (var block = offset / BlockSize; block * BlockSize < end; block++)
            Change(block);
        Written.Add(bytes, offset);
        _file.Write(bytes, offset);
    }

    public void SetLength(long length)
    {
        if (length == Length)
            return;

        if (length < Length)
        {
            Written.CutAt(length);
            _changed.RemoveWhere(block => block * BlockSize >= length);
            foreach (var block in _sums.Keys.Where(block => block * BlockSize >= length).ToList())
                _sums.Remove(block);
        }
        var shorter = Math.Min(length, Length);
        _file.SetLength(Length = length);

        // A short block is never a hole, and its checksum changes with its length.
        foreach (var end in (long[])[shorter, length])
            if (end % BlockSize != 0)
                Change(end / BlockSize);
    }

    /// <summary>Lazily applies the updates of a log file, and yields the bytes that each step has read.</summary>
    /// <param name="ended">Called with the generation and the append count of each update.</param>
    public IEnumerable<int> Replay(string log, Action<uint, uint> ended)
    {
        using var frames = disk.Reader.OpenToRead(log);
        foreach (var (offset, length, data) in FillLog.Read(frames))
        {
            if (length == FillLog.EndOfUpdate)
                ended((uint)offset, (uint)(offset >> 32));
            else if (length == FillLog.NewLength)
                SetLength(offset);
            else
                Write(data, offset);
            yield return data.Length;
        }
    }

    /// <summary>Lazily computes the outdated checksums, and yields the bytes that each step has read.</summary>
    public IEnumerable<int> UpdateSums()
    {
        while (_changed.Count > 0)
        {
            var block = _changed.Min;
            var length = ReadBlock(block);
            var sum = BlockTable.HasSums(type) ? ChecksumStream.ComputeNumber(type, _block.AsSpan(0, length)) : 0;
            _sums[block] = (Castagnoli.Compute(_block.AsSpan(0, length)), sum);
            if (length == BlockSize)
                _pages.Add(block, _block);
            _changed.Remove(block);
            yield return length;
        }
    }

    /// <summary>
    /// Lazily adds all blocks to a table, and to a checksum that cannot be combined from the table's.
    /// </summary>
    public IEnumerable<int> Describe(BlockTableBuilder table, ChecksumStream whole)
    {
        foreach (var block in _sums.Keys.Order())
        {
            AddHolesBefore(block);
            var read = whole.Type == ChecksumType.None ? 0 : ReadBlock(block);
            whole.Append(_block.AsSpan(0, read));
            table.Add(_sums[block].Crc, _sums[block].Sum, LengthOf(block));
            if (read > 0)
                yield return read;
        }
        AddHolesBefore(Length / BlockSize);

        void AddHolesBefore(long block)
        {
            if (block <= table.Count)
                return;
            whole.AppendZeros((block - table.Count) * BlockSize);
            table.AddHoles(block - table.Count);
        }
    }

    public void Sync() => _file.Sync();

    /// <summary>Makes the data a complete upload, which <see cref="IDisk.Keep"/> finalizes.</summary>
    public void Complete(ReplicaRecord record)
    {
        _file.Sync();
        disk.Writer.Discard(file, record.Open);
        disk.CleanStop.NoteBegun(file, record.Open);
        disk.Census.Invalidate();
        disk.Volume.Move(path, disk.Paths.PartPath(file, record.Open));
        disk.Writer.WriteRecord(record);
    }

    public void Dispose()
    {
        _file.Dispose();
        _pages.Dispose();
        disk.Fills.Abandon(path);
    }

    private static int ReadZeros(Span<byte> into, long offset)
    {
        into.Clear();
        return into.Length;
    }

    private int ReadUnchecked(Span<byte> into, long offset) =>
        _file.Read(into, offset) is > 0 and var read
            ? read
            : throw new DiskFault(Errno.InputOutput, $"the new copy of file {file} is truncated");

    private int LengthOf(long block) => (int)Math.Min(BlockSize, Length - (block * BlockSize));

    /// <summary>Marks a block as changed, and reserves its space if it was a hole.</summary>
    private void Change(long block)
    {
        if (_changed.Add(block) && !_sums.ContainsKey(block))
            disk.FreeSpace.Reserve(
                () => _file.Reserve(block * BlockSize, LengthOf(block)) ? 0ul : BlockSize,
                () => { }
            );
    }

    private int ReadBlock(long block)
    {
        var length = LengthOf(block);
        for (var done = 0; done < length; )
            done += Written.Read(_block.AsSpan(done, length - done), (block * BlockSize) + done);
        return length;
    }
}
