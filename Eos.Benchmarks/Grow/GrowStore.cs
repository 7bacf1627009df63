using Eos.Kernel;
using Eos.Kv;

namespace Eos.Benchmarks;

/// <summary>Writes directly to the database of a stopped member, bypassing the log and the row cache.</summary>
internal sealed class GrowStore : IKvStore, IDisposable
{
    private readonly SqliteFile _db;
    private StateMark _mark;

    public GrowStore(string file, StateSettings settings)
    {
        _db = StateDatabase.OpenAlone(file, settings, settings.CacheBytes);
        _mark = StateMark.Load(_db);

        // With a rollback journal, new pages are written only once. It survives a kill, but not a power failure.
        _db.Run("PRAGMA journal_mode = DELETE");
        _db.Run("PRAGMA synchronous = OFF");
        _db.Run("BEGIN");
    }

    public KvMark Mark => _mark.Machine;

    public ReadOnlyMemory<byte>? Get(ReadOnlySpan<byte> key) =>
        StateTables.Get(_db, key) is { } value ? value : default(ReadOnlyMemory<byte>?);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => StateTables.Put(_db, key, value);

    public void Delete(ReadOnlySpan<byte> key) => StateTables.Delete(_db, key);

    public IEnumerable<KvRow> Range(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> until)
    {
        var found = new List<KvRow>();
        using var rows = StateTables.Range(_db, from.Span, until.Span, int.MaxValue);
        while (rows.Next())
            found.Add(new KvRow(rows.Blob(0), rows.Blob(1)));
        return found;
    }

    /// <summary>Inserts new rows and returns the digest updated with them.</summary>
    public KvDigest Load(IEnumerable<KvRow> rows, KvDigest digest)
    {
        var loader = new StateLoader(_db);
        foreach (var row in rows)
        {
            loader.Add(row);
            digest = digest.With(row.Key.Span, row.Value.Span);
        }
        loader.Flush();
        return digest;
    }

    public void Commit(KvMark mark)
    {
        _mark = _mark with { Machine = mark };
        _mark.Save(_db);
        _db.Run("COMMIT");
        _db.Run("BEGIN");
    }

    public void Dispose() => _db.Dispose();
}
