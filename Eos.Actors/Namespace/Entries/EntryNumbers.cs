using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Finds entries by number in a directory of many pages, whose names do not come in the order of numbers, and knows
/// what they come to. All pages are read once for it, in the background; what changes from the beginning of that on is
/// noted beside what was read. Immutable, as all state of a directory.
/// </summary>
internal sealed class EntryNumbers
{
    /// <summary>However small the table is, so many changes may stand beside it.</summary>
    private const int FewestChanges = 4096;

    /// <summary>The pages are being read.</summary>
    public static readonly EntryNumbers Awaited = new(null, Changes.None, Changes.None, EntrySums.None);

    private readonly Tables? _read;
    private readonly Changes _files;
    private readonly Changes _children;
    private readonly EntrySums _difference;

    private EntryNumbers(Tables? read, Changes files, Changes children, EntrySums difference)
    {
        _read = read;
        _files = files;
        _children = children;
        _difference = difference;
    }

    /// <summary>What was read from all pages.</summary>
    public sealed record Tables(NumberTable Files, NumberTable Children, EntrySums Sums)
    {
        public int Count => Files.Count + Children.Count;

        public long Bytes => Files.Bytes + Children.Bytes;

        /// <summary>Since somebody set this to false.</summary>
        public bool WereUsed { get; set; }
    }

    /// <summary>Takes all entries, some at a time, in any order.</summary>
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

    /// <summary>By number; null: there is none any more.</summary>
    private sealed record Changes(ImmutableDictionary<ulong, NumberedEntry?> Entries)
    {
        public static readonly Changes None = new(ImmutableDictionary<ulong, NumberedEntry?>.Empty);

        public NumberedEntry? Find(ulong number, NumberTable table) =>
            Entries.TryGetValue(number, out var changed) ? changed : table.Find(number);

        public Changes With(ulong number, NumberedEntry entry) => new(Entries.SetItem(number, entry));

        /// <summary>An entry that has got another name before it loses this one stays.</summary>
        public Changes Without(ulong number, string name) =>
            Entries.TryGetValue(number, out var changed) && changed is not null && changed.Name != name
                ? this
                : new Changes(Entries.SetItem(number, null));
    }

    /// <summary>Until then nothing can be found.</summary>
    public bool IsRead => _read is not null;

    public long Bytes => (_read?.Bytes ?? 0) + (150L * ChangeCount);

    private int ChangeCount => _files.Entries.Count + _children.Entries.Count;

    public NumberedEntry? Find(FileId file)
    {
        _read!.WereUsed = true;
        return _files.Find(file.Value, _read.Files);
    }

    public NumberedEntry? Find(DirectoryId child)
    {
        _read!.WereUsed = true;
        return _children.Find(child.Value, _read.Children);
    }

    /// <summary>What all entries come to.</summary>
    public EntrySums Sums() => _read!.Sums.Plus(_difference);

    /// <summary>The pages were read as they were when they were <see cref="Awaited"/>.</summary>
    public EntryNumbers With(Tables read) => new(read, _files, _children, _difference);

    public EntryNumbers With(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry file => new EntryNumbers(
                _read,
                _files.With(file.File.Id.Value, NumberedEntry.FromEntry(file)),
                _children,
                _difference.With(file)
            ),
            ChildEntry child => new EntryNumbers(
                _read,
                _files,
                _children.With(child.Id.Value, NumberedEntry.FromEntry(child)),
                _difference.With(child)
            ),
            _ => this,
        };

    public EntryNumbers Without(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry file => new EntryNumbers(
                _read,
                _files.Without(file.File.Id.Value, file.Name),
                _children,
                _difference.Without(file)
            ),
            ChildEntry child => new EntryNumbers(
                _read,
                _files,
                _children.Without(child.Id.Value, child.Name),
                _difference.Without(child)
            ),
            _ => this,
        };

    /// <summary>Since this was last asked.</summary>
    public bool WereUsed()
    {
        if (_read is not { WereUsed: true })
            return false;
        _read.WereUsed = false;
        return true;
    }

    /// <summary>Null when reading all pages again costs less than to keep so many changes.</summary>
    public EntryNumbers? Bounded()
    {
        if (_read is null)
            return this;
        return ChangeCount > Math.Max(FewestChanges, _read.Count / 2) ? null : this;
    }
}
