using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support.Files;

/// <summary>A row file on a simulated disk. Each change rewrites the file and can fail like any write.</summary>
internal sealed class SimRowFile : IRowFile
{
    private readonly IVolume _volume;
    private readonly string _path;
    private SortedDictionary<long, byte[]> _rows = [];

    public SimRowFile(IVolume volume, string path, bool creates)
    {
        _volume = volume;
        _path = path;
        if (volume.ReadFile(path) is not { } bytes)
        {
            if (!creates)
                throw new DiskFault(Errno.NoEntry, $"{path} is not there");
            Write([]);
            return;
        }

        using var reader = new BinaryReader(new MemoryStream(bytes));
        while (reader.BaseStream.Position < bytes.Length)
            _rows[reader.ReadInt64()] = reader.ReadBytes(reader.ReadInt32());
    }

    public byte[]? Find(long key) => _rows.GetValueOrDefault(key);

    public List<(long Key, byte[] Value)> Read(long after, long before, int max) =>
        [.. _rows.Where(row => row.Key > after && row.Key < before).Take(max).Select(row => (row.Key, row.Value))];

    public List<(long Key, byte[] Value)> ReadNeighbours(long key) =>
        [.. Read(long.MinValue, key, int.MaxValue).TakeLast(1), .. Read(key, long.MaxValue, 1)];

    public void Write(IReadOnlyList<(long Key, byte[]? Value)> rows)
    {
        var next = new SortedDictionary<long, byte[]>(_rows);
        foreach (var (key, value) in rows)
            if (value is null)
                next.Remove(key);
            else
                next[key] = value;

        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var (key, value) in next)
        {
            writer.Write(key);
            writer.Write(value.Length);
            writer.Write(value);
        }
        _volume.WriteFile(_path, bytes.ToArray());
        _rows = next;
    }

    public void Dispose() { }
}
