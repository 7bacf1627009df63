using System.Globalization;

namespace Eos.Kv;

/// <summary>
/// Cursors as numbers, which is what clients take them for. The number is a hash of the key that the next page begins
/// with. A member that gave it remembers the key; any other member finds the key by reading the rows again. So a scan
/// goes on after a change of leader, and nothing is stored for it.
/// </summary>
/// <remarks>
/// Each element that is there during the whole scan is returned at least once. If the key is gone and this member did
/// not give the cursor, the scan begins again and returns elements twice, which Redis allows.
/// </remarks>
internal sealed class ScanCursors
{
    private const int MaxKept = 10_000;
    private const long MaxKeptBytes = 4 << 20;

    /// <summary>Rows that one request reads to find a key; the next reads on. So others need not wait.</summary>
    public const int MaxSearched = 100_000;

    private readonly Dictionary<ulong, Place> _places = [];
    private readonly Queue<ulong> _oldest = [];
    private long _bytes;

    /// <param name="Key">Of the next page; or, while it is looked for, where the search goes on.</param>
    private readonly record struct Place(ReadOnlyMemory<byte> Key, bool IsFound);

    public static Reply Text(ulong number) => Reply.Bulk(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>The cursor for a page that begins with that key.</summary>
    public ulong Give(ReadOnlyMemory<byte> key)
    {
        var number = NumberOf(key.Span);
        Keep(number, new Place(key.ToArray(), IsFound: true));
        return number;
    }

    /// <summary>The key that a page begins with, empty for the first one. Null: not found yet, ask again.</summary>
    /// <param name="rows">The rows that are scanned, from a key on.</param>
    public ReadOnlyMemory<byte>? Find(ulong number, Func<ReadOnlyMemory<byte>, IEnumerable<KvRow>> rows)
    {
        var place = _places.GetValueOrDefault(number);
        if (place.IsFound)
            return place.Key;
        var count = 0;
        var bytes = 0L;
        foreach (var row in rows(place.Key))
        {
            if (NumberOf(row.Key.Span) == number)
                return row.Key;
            bytes += Allowance.SizeOf(row);
            if (++count < MaxSearched && bytes < KvLimits.MaxPage)
                continue;
            Keep(number, new Place(KeySpace.Behind(row.Key), IsFound: false));
            return null;
        }
        return ReadOnlyMemory<byte>.Empty;
    }

    /// <summary>53 bits, never 0: clients in JavaScript keep the number in a double.</summary>
    private static ulong NumberOf(ReadOnlySpan<byte> key)
    {
        var hash = default(KvDigest).With(key, default).Low;
        return Math.Max(1, hash >> 11);
    }

    /// <summary>Abandoned cursors are never given back: the oldest are forgotten.</summary>
    private void Keep(ulong number, Place place)
    {
        if (_places.TryGetValue(number, out var before))
            _bytes -= before.Key.Length;
        else
            _oldest.Enqueue(number);
        _places[number] = place;
        _bytes += place.Key.Length;
        while (_oldest.Count > MaxKept || (_bytes > MaxKeptBytes && _oldest.Count > 1))
        {
            _places.Remove(_oldest.Dequeue(), out var forgotten);
            _bytes -= forgotten.Key.Length;
        }
    }
}
