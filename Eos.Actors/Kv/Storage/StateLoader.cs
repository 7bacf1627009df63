using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// Inserts many rows with new keys. Small rows share a statement, in which SQLite appends sorted keys without searching
/// the tree for each.
/// </summary>
internal sealed class StateLoader(SqliteFile db)
{
    private const int BatchSize = 128;

    private static readonly string InsertBatch = StateTables.InsertSmall(BatchSize);

    private readonly List<KvRow> _batch = new(BatchSize);

    /// <summary>Adds a row. It may stay buffered until <see cref="Flush"/>.</summary>
    public void Add(KvRow row)
    {
        if (!StateTables.IsSmall(row.Key.Span, row.Value.Span))
        {
            StateTables.PutInOwnTable(db, row.Key.Span, row.Value.Span);
            return;
        }

        _batch.Add(row);
        if (_batch.Count < BatchSize)
            return;

        var insert = db.Query(InsertBatch);
        var parameter = 0;
        foreach (var (key, value) in _batch)
            insert.Bind(++parameter, key.Span).Bind(++parameter, value.Span);
        insert.Run();
        _batch.Clear();
    }

    public void Flush()
    {
        foreach (var (key, value) in _batch)
            StateTables.PutInOwnTable(db, key.Span, value.Span);
        _batch.Clear();
    }
}
