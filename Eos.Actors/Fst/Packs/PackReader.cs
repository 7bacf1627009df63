using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Finds and reads the items of a disk. An item with a corrupt header counts as missing.</summary>
internal sealed class PackReader(PackLog log)
{
    /// <summary>Loads all of the file's committed item, or returns null.</summary>
    public PackedItem? Open(FileId file) => ReadFollowingMoves(file, place => Read(file, place, place.Length));

    /// <summary>Opens the file's committed item, or returns null.</summary>
    public IStoredBytes? OpenForReading(FileId file) => ReadFollowingMoves(file, place => OpenAt(file, place));

    /// <summary>Opens the committed or unsettled item of the given open, or returns null.</summary>
    public IStoredBytes? OpenForReading(FileId file, OpenId open)
    {
        var unsettled = FindUnsettled(file, open); // Check this first, as the item may be committed meanwhile.
        var kept = OpenForReading(file);
        if (kept?.Record.Open == open)
            return kept;
        kept?.Dispose();
        return unsettled is null ? null : OpenAt(file, unsettled.Place);
    }

    public PackedItem? Open(UnsettledItem item) => Read(item.File, item.Place, item.Place.Length);

    public UnsettledItem? FindUnsettled(FileId file, OpenId open) =>
        log.Use(index => index.UnsettledOf(file)).FirstOrDefault(item => item.Open == open);

    /// <summary>Returns the record of the file's committed item, or null.</summary>
    public ReplicaRecord? FindRecord(FileId file) => ReadFollowingMoves(file, place => ReadRecord(file, place));

    public ReplicaRecord? ReadRecord(FileId file, ItemPlace place)
    {
        using var item = Read(file, place, place.Length - place.Size);
        return item?.Record;
    }

    /// <summary>Returns the raw data of the file's committed item, ignoring its header.</summary>
    public byte[]? FindBare(FileId file) => ReadFollowingMoves(file, place =>
        {
            var bytes = new byte[place.Size];
            var read = log.Files.Read(place.Pack, bytes, place.Offset + place.Length - place.Size);
            return read == place.Size ? bytes : null;
        });

    /// <summary>Lazily lists the records of the committed items with higher file ids, in order.</summary>
    public IEnumerable<ReplicaRecord> ListKept(FileId after)
    {
        while (DiskFault.Guard(() => log.Use(index => index.List(after))) is [.., var last] page)
        {
            foreach (var (file, place) in page)
                if (DiskFault.Guard(() => ReadRecord(file, place) ?? FindRecord(file)) is { } record)
                    yield return record;
            after = last.File;
        }
    }

    public List<ReplicaRecord> ListUnsettled() =>
        [
            .. log.Use(index => index.Unsettled.ToList())
                .Select(item => ReadRecord(item.File, item.Place))
                .OfType<ReplicaRecord>()
                .OrderBy(record => record.File.Value),
        ];

    /// <summary>Looks up and reads an item, retrying if a compaction moves it in between.</summary>
    private T? ReadFollowingMoves<T>(FileId file, Func<ItemPlace, T?> read)
        where T : class
    {
        for (var tried = default(ItemPlace); log.Use(index => index.Find(file)) is { } place && place != tried; )
        {
            if (read(tried = place) is { } found)
                return found;
        }
        return null;
    }

    private IStoredBytes? OpenAt(FileId file, ItemPlace place)
    {
        if (place.Size < LargeItem.MinBytes)
            return Read(file, place, place.Length);
        return ReadRecord(file, place) is { } record && log.Files.OpenHandle(place.Pack) is { } pack
            ? new LargeItem(record, pack, place.Offset + place.Length - place.Size, place.Size)
            : null;
    }

    private PackedItem? Read(FileId file, ItemPlace place, int length) => log.Files.ReadItem(file, place, length);
}
