using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Indexes a large directory's entries by id, and sums their usage, when name order does not follow id order. All pages
/// are read once in the background, and changes since the read began are kept in an overlay. Immutable, like all
/// directory state.
/// </summary>
internal sealed class EntryIdIndex
{
    /// <summary>The number of changes that the overlay may hold, however small the table is.</summary>
    private const int MinChangeLimit = 4096;

    /// <summary>The initial state, while the pages are being read.</summary>
    public static readonly EntryIdIndex Awaited = new(null, Changes.None, Changes.None, EntrySums.None);

    private readonly Tables? _tables;
    private readonly Changes _files;
    private readonly Changes _children;
    private readonly EntrySums _difference;

    private EntryIdIndex(Tables? read, Changes files, Changes children, EntrySums difference)
    {
        _tables = read;
        _files = files;
        _children = children;
        _difference = difference;
    }

    /// <summary>Holds the id tables and sums built from all pages.</summary>
    public sealed record Tables(NumberTable Files, NumberTable Children, EntrySums Sums)
    {
        public int Count => Files.Count + Children.Count;

        public long Bytes => Files.Bytes + Children.Bytes;

        /// <summary>Whether the tables were used since this flag was last cleared.</summary>
        public bool WereUsed { get; set; }
    }

    /// <summary>Builds the tables from batches of entries in any order.</summary>
    public sealed class Builder
    {
        private readonly NumberTable.Builder _files = new();
        private readonly NumberTable.Builder _children = new();
        private EntrySums _sums = EntrySums.None;

        public void Add(IReadOnlyCollection<DirectoryEntry> entries)
        {
            _sums = _sums.Plus(EntrySums.Sum(entries));
            foreach (var entry in entries)
            {
                if (entry is FileEntry file)
                    _files.Add(file.File.Id.Value, NumberedEntry.FromEntry(file));
                if (entry is ChildEntry child)
                    _children.Add(child.Id.Value, NumberedEntry.FromEntry(child));
            }
        }

        public Tables ToTables() => new(_files.ToTable(), _children.ToTable(), _sums);
    }

    /// <summary>Holds the changed entries by id. A null value marks a removed entry.</summary>
    private sealed record Changes(ImmutableDictionary<ulong, NumberedEntry?> Entries)
    {
        public static readonly Changes None = new(ImmutableDictionary<ulong, NumberedEntry?>.Empty);

        public NumberedEntry? Find(ulong number, NumberTable table) =>
            Entries.TryGetValue(number, out var changed) ? changed : table.Find(number);

        public Changes With(ulong number, NumberedEntry entry) => new(Entries.SetItem(number, entry));

        /// <summary>Marks an entry as removed, unless it was already added under another name.</summary>
        public Changes Without(ulong number, string name) =>
            Entries.TryGetValue(number, out var changed) && changed is not null && changed.Name != name
                ? this
                : new Changes(Entries.SetItem(number, null));
    }

    /// <summary>Whether the pages have been read. Lookups are not possible until then.</summary>
    public bool IsRead => _tables is not null;

    public long Bytes => (_tables?.Bytes ?? 0) + (150L * ChangeCount);

    private int ChangeCount => _files.Entries.Count + _children.Entries.Count;

    public NumberedEntry? Find(FileId file)
    {
        _tables!.WereUsed = true;
        return _files.Find(file.Value, _tables.Files);
    }

    public NumberedEntry? Find(DirectoryId child)
    {
        _tables!.WereUsed = true;
        return _children.Find(child.Value, _tables.Children);
    }

    /// <summary>Returns the sums over all entries.</summary>
    public EntrySums Sums() => _tables!.Sums.Plus(_difference);

    /// <summary>Adds the tables, which reflect the pages as they were at <see cref="Awaited"/>.</summary>
    public EntryIdIndex With(Tables read) => new(read, _files, _children, _difference);

    public EntryIdIndex With(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry file => new EntryIdIndex(
                _tables,
                _files.With(file.File.Id.Value, NumberedEntry.FromEntry(file)),
                _children,
                _difference.With(file)
            ),
            ChildEntry child => new EntryIdIndex(
                _tables,
                _files,
                _children.With(child.Id.Value, NumberedEntry.FromEntry(child)),
                _difference.With(child)
            ),
            _ => this,
        };

    public EntryIdIndex Without(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry file => new EntryIdIndex(
                _tables,
                _files.Without(file.File.Id.Value, file.Name),
                _children,
                _difference.Without(file)
            ),
            ChildEntry child => new EntryIdIndex(
                _tables,
                _files,
                _children.Without(child.Id.Value, child.Name),
                _difference.Without(child)
            ),
            _ => this,
        };

    /// <summary>Checks whether the index was used since the last call.</summary>
    public bool WereUsed()
    {
        if (_tables is not { WereUsed: true })
            return false;
        _tables.WereUsed = false;
        return true;
    }

    /// <summary>Returns this index, or null if rereading all pages is cheaper than keeping its changes.</summary>
    public EntryIdIndex? Bounded()
    {
        if (_tables is null)
            return this;
        return ChangeCount > Math.Max(MinChangeLimit, _tables.Count / 2) ? null : this;
    }
}
