using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Writes one update to the log of a fill. Disposing it before it is complete removes it. Not thread-safe.
/// </summary>
internal sealed class FillLogWriter(FolderDisk disk, string path, uint generation) : IDisposable
{
    private readonly IVolumeFile _file = disk.Volume.Open(path, FileMode.CreateNew, FileAccess.Write);
    private long _position;

    /// <summary>The position up to which the free space has been checked.</summary>
    private long _checked;
    private bool _isComplete;

    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        for (var done = 0; done < bytes.Length; done += FillLog.MaxDataBytes)
        {
            var piece = bytes.Slice(done, Math.Min(bytes.Length - done, FillLog.MaxDataBytes));
            Append(offset + done, piece.Length, piece);
        }
    }

    public void SetLength(long length) => Append(length, FillLog.NewLength, []);

    /// <summary>Ends the update, and syncs it and its name to stable storage.</summary>
    public void Complete(uint appends)
    {
        Append(((long)appends << 32) | generation, FillLog.EndOfUpdate, []);
        DiskFault.Guard(() =>
        {
            _file.Sync();
            disk.Volume.SyncFolder(Path.GetDirectoryName(path)!);
        });
        disk.CheckLabel();
        _isComplete = true;
    }

    public void Dispose()
    {
        _file.Dispose();
        if (!_isComplete)
            disk.Fills.Abandon(path);
    }

    private void Append(long offset, int length, ReadOnlySpan<byte> data)
    {
        if (_position + data.Length >= _checked)
        {
            var needed = Math.Max(data.Length, BlockTable.UsualBlockSize);
            disk.FreeSpace.Reserve(() => (ulong)needed, () => { });
            _checked = _position + needed;
        }

        try
        {
            _position += FillLog.Write(_file, _position, offset, length, data);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw DiskFault.From(failure);
        }
    }
}
