using Eos.Kernel;

namespace Eos.Kv;

/// <summary>
/// A queue of changed rows in a temporary file, because the changes during a long compaction may not fit in memory. One
/// thread appends and another reads.
/// </summary>
internal sealed class ChangeSpool(string path) : IDisposable
{
    private const int Deleted = -1;
    private const int BufferSize = 64 << 10;

    private readonly Lock _gate = new();
    private volatile Exception? _error;
    private bool _isDisposed;
    private long _written;
    private long _read;

    public long UnreadBytes => Volatile.Read(ref _written) - _read;

    /// <summary>Appends rows. Disk errors are thrown to the reader, so they do not stop the state writer.</summary>
    public void Append(List<ChangedRow> rows)
    {
        lock (_gate)
        {
            if (_isDisposed || _error is not null)
                return;
            try
            {
                using var writer = new BinaryWriter(Open(FileMode.Append, FileAccess.Write));
                foreach (var row in rows)
                {
                    WriteBlob(writer, row.Key);
                    WriteBlob(writer, row.Value);
                }
                writer.Flush();
                Volatile.Write(ref _written, writer.BaseStream.Position);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _error = e;
            }
        }
    }

    /// <summary>Returns the rows appended since the last call, in order.</summary>
    public IEnumerable<ChangedRow> Read()
    {
        if (_error is { } error)
            throw new IOException(ErrorText.Of(error), error);
        var end = Volatile.Read(ref _written);
        if (_read == end)
            yield break;

        using var reader = new BinaryReader(Open(FileMode.Open, FileAccess.Read));
        reader.BaseStream.Position = _read;
        while (reader.BaseStream.Position < end)
            yield return new ChangedRow(ReadBlob(reader, end) ?? throw Damaged(), ReadBlob(reader, end), IsNew: false);
        _read = end;
    }

    /// <summary>Ignores further rows. The owner deletes the file.</summary>
    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
    }

    private FileStream Open(FileMode mode, FileAccess access) =>
        new(path, mode, access, FileShare.ReadWrite, BufferSize);

    private static void WriteBlob(BinaryWriter writer, byte[]? bytes)
    {
        writer.Write(bytes?.Length ?? Deleted);
        writer.Write(bytes ?? []);
    }

    private byte[]? ReadBlob(BinaryReader reader, long end) =>
        reader.ReadInt32() switch
        {
            Deleted => null,
            >= 0 and var length when length <= end - reader.BaseStream.Position => reader.ReadBytes(length),
            _ => throw Damaged(),
        };

    private IOException Damaged() => new($"{path} is damaged");
}
