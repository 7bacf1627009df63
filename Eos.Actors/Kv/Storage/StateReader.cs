using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Reads rows from the state file on its own connection. All reads between two calls of <see cref="Release"/> share one
/// transaction.
/// </summary>
internal sealed class StateReader : IDisposable
{
    private const int InitialPageRows = 16;
    private const int MaxPageRows = 1024;
    private const long PageBytes = 1 << 20;

    private readonly SqliteFile _db;
    private bool _inTransaction;

    public StateReader(SqliteFile db) => _db = db;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        EnsureTransaction();
        return StateTables.Get(_db, key);
    }

    /// <summary>
    /// Enumerates the rows with <c>from &lt;= key &lt; until</c>. They are read in growing, bounded pages, so that no
    /// statement stays open between rows.
    /// </summary>
    public IEnumerable<KvRow> Range(byte[] from, byte[] until)
    {
        EnsureTransaction();
        var size = InitialPageRows;
        for (var page = new List<KvRow>(size); ; size = Math.Min(size * 4, MaxPageRows))
        {
            page.Clear();
            var more = Page(from, until, size, page);
            foreach (var row in page)
                yield return row;
            if (!more)
                yield break;
            from = KeySpace.Successor(page[^1].Key);
        }
    }

    /// <summary>Fixes the state that this transaction sees, which SQLite does only at its first read.</summary>
    public void Pin()
    {
        EnsureTransaction();
        _db.Number("SELECT id FROM mark");
    }

    /// <summary>Ends the read transaction, so that later reads see new commits and the WAL can be reset.</summary>
    public void Release()
    {
        if (!_inTransaction)
            return;
        _inTransaction = false;
        if (_db.InTransaction) // After a read error, SQLite may have ended it.
            _db.Run("COMMIT");
    }

    public void Dispose()
    {
        _inTransaction = false;
        _db.Dispose();
    }

    /// <summary>Reads one page and returns whether more rows may follow.</summary>
    private bool Page(byte[] from, byte[] until, int size, List<KvRow> page)
    {
        using var rows = StateTables.Range(_db, from, until, size);
        var bytes = 0L;
        while (bytes < PageBytes && rows.Next())
        {
            page.Add(new KvRow(rows.Blob(0), rows.Blob(1)));
            bytes += DeletionBudget.SizeOf(page[^1]);
        }
        return bytes >= PageBytes || page.Count == size;
    }

    private void EnsureTransaction()
    {
        if (_inTransaction)
            return;
        _db.Run("BEGIN");
        _inTransaction = true;
    }
}
