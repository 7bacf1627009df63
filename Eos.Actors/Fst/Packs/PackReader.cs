using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Finds and reads the items of a disk. An item with a damaged head is not found.</summary>
internal sealed class PackReader(PackLog log)
{
    /// <summary>The file's kept item.</summary>
    public PackedItem? Open(FileId file) => Follow(file, place => Read(file, place, place.Length));

    /// <summary>The item of that open, kept or unsettled.</summary>
    public PackedItem? Open(FileId file, OpenId open)
    {
        var unsettled = FindUnsettled(file, open); // first: it may be kept meanwhile
        var kept = Open(file);
        if (kept?.Record.Open == open)
            return kept;
        kept?.Dispose();
        return unsettled is null ? null : Read(file, unsettled.Place, unsettled.Place.Length);
    }

    public PackedItem? Open(UnsettledItem item) => Read(item.File, item.Place, item.Place.Length);

    public UnsettledItem? FindUnsettled(FileId file, OpenId open) =>
        log.Use(index => index.UnsettledOf(file)).FirstOrDefault(item => item.Open == open);

    /// <summary>Of the file's kept item.</summary>
    public ReplicaRecord? FindRecord(FileId file) => Follow(file, place => ReadRecord(file, place));

    public ReplicaRecord? ReadRecord(FileId file, ItemPlace place)
    {
        using var item = Read(file, place, place.Length - place.Size);
        return item?.Record;
    }

    /// <summary>The bytes of the file's kept item, whatever its head says.</summary>
    public byte[]? FindBare(FileId file) => Follow(file, place =>
        {
            var bytes = new byte[place.Size];
            var read = log.Files.Read(place.Pack, bytes, place.Offset + place.Length - place.Size);
            return read == place.Size ? bytes : null;
        });

    /// <summary>The records of all kept items of files with higher numbers, in order. Lazy.</summary>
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

    /// <summary>A compaction may move the item between the look and the read.</summary>
    private T? Follow<T>(FileId file, Func<ItemPlace, T?> read)
        where T : class
    {
        for (var tried = default(ItemPlace); log.Use(index => index.Find(file)) is { } place && place != tried; )
        {
            if (read(tried = place) is { } found)
                return found;
        }
        return null;
    }

    private PackedItem? Read(FileId file, ItemPlace place, int length) => log.Files.ReadItem(file, place, length);
}
