using Eos.Api;
using Eos.Instance;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Support;

/// <summary>The store's real undo rows, with the epochs of an in-memory configuration.</summary>
internal sealed class UndoInMemory
{
    private readonly KeySpace _rows = new(new(new MemoryStore()), KeySpace.System);
    private readonly UndoRows _undo;
    private readonly Func<InstanceState> _instance;
    private InstanceState _copied = InstanceState.Empty;

    public UndoInMemory(Func<InstanceState> instance) => (_undo, _instance) = (new(_rows), instance);

    /// <summary>The number of rows, references and notes of all trees.</summary>
    public int Count => _rows.Under("h"u8.ToArray()).Count();

    public Refused? Append(params IEnumerable<IndexOp> changes)
    {
        CopyEpochs();
        if (_undo.Validate([.. changes]) is { } refused)
            return refused;
        foreach (var change in changes)
            _undo.Apply(change);
        return null;
    }

    public IndexRows Scan(ScanIndex question)
    {
        CopyEpochs();
        return _undo.Scan(question);
    }

    private void CopyEpochs()
    {
        const string section = TreeSnapshotSettings.EpochSection;
        if (ReferenceEquals(_copied, _instance()))
            return;
        foreach (var key in _copied.Section(section).Keys)
            _rows.Delete(KeyOf(key));
        _copied = _instance();
        foreach (var (key, value) in _copied.Section(section))
            _rows.Put(KeyOf(key), SystemKeys.Bytes(value));

        static byte[] KeyOf(string key) => SystemKeys.Setting(SystemKeys.Bytes($"instance/v/{section}:{key}"));
    }
}
