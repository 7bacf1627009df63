using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Rows as the file has them, on a connection of its own. All that is read between two <see cref="Release"/> is from
/// one moment.
/// </summary>
internal sealed class StateReader : IDisposable
{
    private const int FirstPage = 16;
    private const int LastPage = 1024;
    private const long PageBytes = 1 << 20;

    private readonly SqliteFile _db;
    private bool _held;

    public StateReader(SqliteFile db) => _db = db;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        Hold();
        return StateTables.Get(_db, key);
    }

    /// <summary>
    /// Rows with from &lt;= key &lt; until, read in pages that grow up to a bound in rows and one in bytes, so that no
    /// statement is open between two rows.
    /// </summary>
    public IEnumerable<KvRow> Range(byte[] from, byte[] until)
    {
        Hold();
        var size = FirstPage;
        for (var page = new List<KvRow>(size); ; size = Math.Min(size * 4, LastPage))
        {
            page.Clear();
            var more = Page(from, until, size, page);
            foreach (var row in page)
                yield return row;
            if (!more)
                yield break;
            from = KeySpace.Behind(page[^1].Key);
        }
    }

    /// <summary>
    /// Ends the moment that is being read, so that the next read sees what was committed, and the write-ahead file may
    /// begin again.
    /// </summary>
    public void Release()
    {
        if (!_held)
            return;
        _held = false;
        _db.Run("COMMIT");
    }

    public void Dispose()
    {
        _held = false;
        _db.Dispose();
    }

    /// <summary>Whether there may be more behind it.</summary>
    private bool Page(byte[] from, byte[] until, int size, List<KvRow> page)
    {
        using var rows = StateTables.Range(_db, from, until, size);
        var bytes = 0L;
        while (bytes < PageBytes && rows.Next())
        {
            page.Add(new KvRow(rows.Blob(0), rows.Blob(1)));
            bytes += Allowance.SizeOf(page[^1]);
        }
        return bytes >= PageBytes || page.Count == size;
    }

    private void Hold()
    {
        if (_held)
            return;
        _db.Run("BEGIN");
        _held = true;
    }
}
