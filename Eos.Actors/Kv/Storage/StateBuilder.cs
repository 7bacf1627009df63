using Eos.Kernel;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>Builds a state file from a snapshot that is still being received.</summary>
/// <remarks>The methods throw <see cref="InvalidDataException"/> if the snapshot is corrupt.</remarks>
internal sealed class StateBuilder : IDisposable
{
    private const int Buffer = 1 << 20;

    private readonly string _target;
    private readonly FileStream _source;
    private readonly IEnumerator<long> _steps;
    private SqliteFile? _db;
    private StateLoader? _loader;
    private long _needed;

    public StateBuilder(string source, string target, string cluster, LogPosition position, StateSettings settings)
    {
        Source = source;
        _target = target;
        _source = new FileStream(source, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, Buffer);
        _steps = StateImage
            .Read(_source, cluster, Begin, (key, value) => _loader!.Add(new KvRow(key, value)))
            .GetEnumerator();

        void Begin(StateMark mark)
        {
            if (mark.Position != position)
                throw new InvalidDataException(
                    $"the snapshot is at log position {mark.Position} instead of {position}"
                );
            _db = StateDatabase.OpenBuilder(target, cluster, mark, settings);
            _db.Run("BEGIN");
            _loader = new StateLoader(_db);
        }
    }

    public string Source { get; }

    /// <summary>The snapshot length, in bytes, that the next step needs.</summary>
    public long Position => _needed;

    /// <summary>Loads the rows that end before the offset.</summary>
    public void ReadUpTo(long offset)
    {
        while (_needed <= offset && _steps.MoveNext())
            _needed = _steps.Current;
    }

    /// <summary>Loads the rest of the complete snapshot, and syncs the state file.</summary>
    public void Finish()
    {
        ReadUpTo(long.MaxValue);
        if (_source.Position != _source.Length)
            throw new InvalidDataException("the snapshot has data after its end marker");
        _loader!.Flush();
        _db!.Run("COMMIT");
        _db.Dispose();
        _db = null;
        using var handle = File.OpenHandle(_target, FileMode.Open, FileAccess.ReadWrite);
        StableStorage.FlushFile(handle, _target);
    }

    public void Dispose()
    {
        _steps.Dispose();
        _source.Dispose();
        _db?.Dispose();
    }
}
