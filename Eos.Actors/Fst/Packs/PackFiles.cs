using System.Buffers;
using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Lists, creates, reads and removes the pack files of a disk. Thread-safe.</summary>
internal sealed class PackFiles(FolderDisk disk)
{
    public const string FolderName = ".eospacks";

    public const int PageSize = 4096;

    private const int MaxOpen = 8;
    private const int MaxBadPages = 16;
    private const int MaxReadAttempts = 8;
    private const int ScanWindowSize = 4 << 20;

    private readonly Lock _lock = new();
    private readonly SortedList<uint, ulong> _tags = [];

    /// <summary>Packs that share a number with another. Numbers are reused if a pack and the index were lost.</summary>
    private readonly List<PackName> _duplicates = [];
    private readonly OrderedDictionary<uint, IVolumeFile> _open = [];

    public string Folder { get; } = Path.Combine(disk.Root, FolderName);

    /// <summary>All packs, in the order in which they were written.</summary>
    public List<PackName> All
    {
        get
        {
            lock (_lock)
                return [.. _tags.Select(pack => new PackName(pack.Key, pack.Value))];
        }
    }

    public PackName? Last
    {
        get
        {
            lock (_lock)
                return _tags.Count == 0 ? null : Find(_tags.GetKeyAtIndex(_tags.Count - 1));
        }
    }

    public bool HasDuplicates
    {
        get
        {
            lock (_lock)
                return _duplicates.Count > 0;
        }
    }

    private IVolume Volume => disk.Volume;

    public string PathOf(PackName pack) => Path.Combine(Folder, pack.ToString());

    public PackName? Find(uint number)
    {
        lock (_lock)
            return _tags.TryGetValue(number, out var tag) ? new PackName(number, tag) : null;
    }

    /// <summary>Reloads the list of packs from the disk.</summary>
    public void Load()
    {
        var names = Volume.Exists(Folder) ? Volume.List(Folder).Select(entry => PackName.Parse(entry.Name)) : [];
        var packs = names.OfType<PackName>().OrderBy(pack => (pack.Number, pack.Tag)).ToList();
        lock (_lock)
        {
            Close();
            _tags.Clear();
            _duplicates.Clear();
            foreach (var pack in packs)
                if (!_tags.TryAdd(pack.Number, pack.Tag))
                    _duplicates.Add(pack);
        }
    }

    /// <summary>Renumbers duplicate packs. Their items become unsettled, as no marker refers to them.</summary>
    public void RenumberDuplicates()
    {
        lock (_lock)
        {
            if (_duplicates.Count == 0)
                return;
            var number = Last!.Value.Number;
            foreach (var pack in _duplicates)
                Volume.Move(PathOf(pack), PathOf(pack with { Number = ++number }));
            Volume.SyncFolder(Folder);
            Load();
        }
    }

    /// <summary>Durably creates an empty pack.</summary>
    public (PackName Name, IVolumeFile File) Create(uint number)
    {
        disk.CheckLabel();
        Volume.CreateFolder(Folder);
        var random = OpSource.Fresh().Next().Client.ToByteArray();
        var pack = new PackName(number, BitConverter.ToUInt64(random) ^ BitConverter.ToUInt64(random, 8));
        var file = Volume.Open(PathOf(pack), FileMode.CreateNew, FileAccess.Write);
        lock (_lock)
            _tags[number] = pack.Tag;
        try
        {
            Volume.SyncFolder(Folder);
            return (pack, file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Durably deletes a pack.</summary>
    public void Remove(PackName pack)
    {
        Volume.Remove(PathOf(pack));
        Volume.SyncFolder(Folder);
        disk.CheckLabel();
        lock (_lock)
        {
            _tags.Remove(pack.Number);
            if (_open.Remove(pack.Number, out var file))
                file.Dispose();
        }
    }

    /// <summary>Reads from a pack. Returns the number of bytes read, or 0 if the pack was removed.</summary>
    public int Read(uint pack, Span<byte> into, long offset)
    {
        while (true)
        {
            try
            {
                return Open(pack) is { } file ? Fill(file, into, offset) : 0;
            }
            catch (ObjectDisposedException)
            {
                // Another reader evicted the handle from the cache, so open it again.
            }
        }
    }

    /// <summary>Reads the start of an item's frame. Returns null for a corrupt header or another file.</summary>
    public PackedItem? ReadItem(FileId file, ItemPlace place, int length)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        var read = Read(place.Pack, buffer.AsSpan(0, length), place.Offset);
        var frame = PackFrame.Read(buffer.AsMemory(0, read), place.Offset);
        if (frame?.File == file && PackedItem.From(frame, buffer) is { } item)
            return item;
        ArrayPool<byte>.Shared.Return(buffer);
        return null;
    }

    /// <summary>Yields the frames with intact headers. Each frame's data is valid only until the next.</summary>
    public IEnumerable<(PackFrame Frame, ItemPlace Place)> Scan(PackName pack, long offset)
    {
        if (!Volume.Exists(PathOf(pack)))
        {
            disk.CheckLabel(Errno.TryAgain);
            yield break; // The pack's removal failed halfway.
        }
        using var file = Volume.Open(PathOf(pack), FileMode.Open, FileAccess.Read);
        var tag = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(tag, pack.Tag);
        var length = file.Length;
        var window = new byte[Math.Clamp(length - offset, 0, ScanWindowSize + PackFrame.MaxLength)];
        while (offset < length)
        {
            var bytes = window.AsMemory(0, FillSkippingBadPages(file, window, offset));
            var at = 0;
            while (bytes.Span[at..].IndexOf(tag) is >= 0 and var skipped && at + skipped < ScanWindowSize)
            {
                at += skipped;
                var frame = PackFrame.Read(bytes[at..], offset + at);
                if (frame is not null)
                    yield return (frame, frame.PlaceAt(pack.Number, offset + at));
                at += frame?.Length ?? 1;
            }
            offset += Math.Max(at, ScanWindowSize);
        }
    }

    public long LengthOf(PackName pack)
    {
        using var file = Volume.Open(PathOf(pack), FileMode.Open, FileAccess.Read);
        return file.Length;
    }

    /// <summary>Closes the cached read handles.</summary>
    public void Close()
    {
        lock (_lock)
        {
            foreach (var file in _open.Values)
                file.Dispose();
            _open.Clear();
        }
    }

    /// <summary>Opens a handle that the caller owns. Returns null if the pack was removed.</summary>
    public IVolumeFile? OpenHandle(uint number)
    {
        try
        {
            return Find(number) is { } pack && Volume.Exists(PathOf(pack))
                ? Volume.Open(PathOf(pack), FileMode.Open, FileAccess.Read)
                : null;
        }
        catch (FileNotFoundException)
        {
            return null; // A compaction has just removed it.
        }
    }

    /// <summary>Reads until the buffer is full or the file ends, and returns the number of bytes read.</summary>
    public static int Fill(IByteSource file, Span<byte> into, long offset)
    {
        var done = 0;
        while (done < into.Length && file.Read(into[done..], offset + done) is > 0 and var read)
            done += read;
        return done;
    }

    /// <summary>Reads a range, zero-filling a few unreadable pages as corrupt data. Throws if more fail.</summary>
    private static int FillSkippingBadPages(IVolumeFile file, Span<byte> into, long offset)
    {
        if (TryFill(file, into, offset, tries: 1) is { } read)
            return read;
        var length = (int)Math.Min(into.Length, file.Length - offset);
        for (int at = 0, bad = 0; at < length; )
        {
            var page = into.Slice(at, Math.Min(length - at, PageSize - (int)((offset + at) % PageSize)));
            if (TryFill(file, page, offset + at, MaxReadAttempts) is null)
            {
                page.Clear();
                if (++bad > MaxBadPages)
                    return Fill(file, into, offset);
            }
            at += page.Length;
        }
        return length;
    }

    private static int? TryFill(IVolumeFile file, Span<byte> into, long offset, int tries)
    {
        for (; tries > 0; tries--)
        {
            try
            {
                return Fill(file, into, offset);
            }
            catch (IOException failure) when (DiskFault.From(failure).Why == Errno.InputOutput)
            {
                // The error may be transient.
            }
        }
        return null;
    }

    private IVolumeFile? Open(uint number)
    {
        lock (_lock)
        {
            if (_open.TryGetValue(number, out var file))
                return file;
            if (OpenHandle(number) is not { } opened)
                return null;
            if (_open.Count == MaxOpen)
            {
                _open.GetAt(0).Value.Dispose();
                _open.RemoveAt(0);
            }
            return _open[number] = opened;
        }
    }
}
