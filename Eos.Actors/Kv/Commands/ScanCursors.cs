using System.Globalization;

namespace Eos.Kv;

/// <summary>
/// Maps scan positions to the numeric cursors that clients expect. A cursor is a hash of the next page's first key. The
/// member that issued it caches the key; any other member finds the key by rescanning. So a scan survives a change of
/// leader without stored state.
/// </summary>
/// <remarks>
/// Each element that exists throughout the scan is returned at least once. If the key was deleted and is not cached,
/// the scan restarts and returns duplicates, which Redis allows.
/// </remarks>
internal sealed class ScanCursors
{
    private const int MaxKept = 10_000;
    private const long MaxKeptBytes = 4 << 20;

    /// <summary>The max rows that one request searches for a key, so that other requests need not wait.</summary>
    public const int MaxSearched = 100_000;

    private readonly Dictionary<ulong, CursorPosition> _positions = [];
    private readonly Queue<ulong> _oldest = [];
    private long _bytes;

    /// <param name="Key">The next page's first key or, until it is found, where the search resumes.</param>
    private readonly record struct CursorPosition(ReadOnlyMemory<byte> Key, bool IsFound);

    public static Reply Text(ulong number) => Reply.Bulk(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Issues the cursor for the page that starts at <c>key</c>.</summary>
    public ulong Issue(ReadOnlyMemory<byte> key)
    {
        var number = NumberOf(key.Span);
        Cache(number, new CursorPosition(key.ToArray(), IsFound: true));
        return number;
    }

    /// <summary>Returns the page's first key, empty to restart, or null if the search is unfinished.</summary>
    /// <param name="rows">Enumerates the rows from a given key.</param>
    public ReadOnlyMemory<byte>? Find(ulong number, Func<ReadOnlyMemory<byte>, IEnumerable<KvRow>> rows)
    {
        var place = _positions.GetValueOrDefault(number);
        if (place.IsFound)
            return place.Key;
        var count = 0;
        var bytes = 0L;
        foreach (var row in rows(place.Key))
        {
            if (NumberOf(row.Key.Span) == number)
                return row.Key;
            bytes += DeletionBudget.SizeOf(row);
            if (++count < MaxSearched && bytes < KvLimits.MaxPage)
                continue;
            Cache(number, new CursorPosition(KeySpace.Successor(row.Key), IsFound: false));
            return null;
        }
        return ReadOnlyMemory<byte>.Empty;
    }

    /// <summary>Hashes a key to a nonzero 53-bit number, because JavaScript clients store it in a double.</summary>
    private static ulong NumberOf(ReadOnlySpan<byte> key)
    {
        var hash = default(KvDigest).With(key, default).Low;
        return Math.Max(1, hash >> 11);
    }

    /// <summary>Caches a cursor and evicts the oldest, since clients never release cursors.</summary>
    private void Cache(ulong number, CursorPosition place)
    {
        if (_positions.TryGetValue(number, out var before))
            _bytes -= before.Key.Length;
        else
            _oldest.Enqueue(number);
        _positions[number] = place;
        _bytes += place.Key.Length;
        while (_oldest.Count > MaxKept || (_bytes > MaxKeptBytes && _oldest.Count > 1))
        {
            _positions.Remove(_oldest.Dequeue(), out var forgotten);
            _bytes -= forgotten.Key.Length;
        }
    }
}
