using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The name of an entry that was looked up by id and, for a file, the filesystems with its data.</summary>
internal sealed record NumberedEntry(string Name, ImmutableArray<FsId> Holders)
{
    public static NumberedEntry FromEntry(DirectoryEntry entry) =>
        new(entry.Name, entry is FileEntry file ? file.File.Content.Holders : []);
}

/// <summary>
/// A snapshot of a directory's entries, sorted by id. An entry takes about 40 bytes, because names share one buffer and
/// equal location lists are stored once.
/// </summary>
internal sealed class NumberTable
{
    private readonly Row[] _rows;
    private readonly byte[] _names;
    private readonly ImmutableArray<FsId>[] _locations;

    private NumberTable(Row[] rows, byte[] names, ImmutableArray<FsId>[] locations)
    {
        _rows = rows;
        _names = names;
        _locations = locations;
    }

    /// <param name="Name">The offset of the name: a two-byte length, then UTF-8.</param>
    private readonly record struct Row(ulong Number, int Name, int Locations);

    public int Count => _rows.Length;

    public long Bytes => (16L * _rows.Length) + _names.Length;

    /// <summary>Finds an entry by binary search. Returns null if the id is not in the table.</summary>
    public NumberedEntry? Find(ulong number)
    {
        var low = 0;
        var high = _rows.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >> 1;
            var row = _rows[middle];
            if (row.Number == number)
                return new NumberedEntry(NameAt(row.Name), _locations[row.Locations]);
            if (row.Number < number)
                low = middle + 1;
            else
                high = middle - 1;
        }
        return null;
    }

    private string NameAt(int at)
    {
        var length = BinaryPrimitives.ReadUInt16LittleEndian(_names.AsSpan(at));
        return Encoding.UTF8.GetString(_names, at + 2, length);
    }

    /// <summary>Builds a table from entries that are added in any order.</summary>
    public sealed class Builder
    {
        private readonly List<Row> _rows = [];
        private readonly ArrayBufferWriter<byte> _names = new();
        private readonly List<ImmutableArray<FsId>> _locations = [];
        private readonly Dictionary<ImmutableArray<FsId>, int> _known = new(LocationListComparer.Instance);

        public void Add(ulong number, NumberedEntry entry)
        {
            if (!_known.TryGetValue(entry.Holders, out var locations))
            {
                locations = _locations.Count;
                _locations.Add(entry.Holders);
                _known.Add(entry.Holders, locations);
            }
            _rows.Add(new Row(number, _names.WrittenCount, locations));

            var length = Encoding.UTF8.GetByteCount(entry.Name);
            var place = _names.GetSpan(2 + length);
            BinaryPrimitives.WriteUInt16LittleEndian(place, (ushort)length);
            Encoding.UTF8.GetBytes(entry.Name, place[2..]);
            _names.Advance(2 + length);
        }

        public NumberTable ToTable()
        {
            _rows.Sort((a, b) => a.Number.CompareTo(b.Number));
            return new NumberTable([.. _rows], _names.WrittenSpan.ToArray(), [.. _locations]);
        }
    }

    private sealed class LocationListComparer : IEqualityComparer<ImmutableArray<FsId>>
    {
        public static readonly LocationListComparer Instance = new();

        public bool Equals(ImmutableArray<FsId> x, ImmutableArray<FsId> y) => x.AsSpan().SequenceEqual(y.AsSpan());

        public int GetHashCode(ImmutableArray<FsId> locations)
        {
            var hash = new HashCode();
            foreach (var fs in locations)
                hash.Add(fs);
            return hash.ToHashCode();
        }
    }
}
