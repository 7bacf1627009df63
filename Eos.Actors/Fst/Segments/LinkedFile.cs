using System.Buffers;

namespace Eos.Fst;

/// <summary>
/// A file that is open for writing and may have other hard links, whose contents must not change. Writes of the bytes
/// that it already has are skipped. The first real change replaces it with a private copy, or fails with ENOSPC
/// if that would use the headroom.
/// </summary>
/// <param name="names">The lock under which the path is valid. The caller of the constructor holds it.</param>
internal sealed class LinkedFile(IVolume real, TempFolder temp, FreeSpace space, Lock names, Func<string> path)
    : IVolumeFile
{
    private const int BufferSize = BlockTable.UsualBlockSize;

    private bool _isShared = real.Stat(path())?.Links > 1;
    private IVolumeFile _file = real.Open(path(), FileMode.Open, FileAccess.ReadWrite);

    public long Length => _file.Length;

    public int Read(Span<byte> into, long at) => _file.Read(into, at);

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        if (_isShared && Contains(bytes, at))
            return;
        Unshare(long.MaxValue);
        _file.Write(bytes, at);
    }

    public void SetLength(long length)
    {
        if (length != Length)
            Unshare(length);
        _file.SetLength(length);
    }

    public void Sync() => _file.Sync();

    public void SyncData() => _file.SyncData();

    public bool Reserve(long at, long length) => _file.Reserve(at, length);

    public long PrepareOverwrite(long at, long length)
    {
        Unshare(long.MaxValue);
        return _file.PrepareOverwrite(at, length);
    }

    public void Free(long at, long length)
    {
        if (!_isShared)
            _file.Free(at, length);
    }

    public void StartWriteBack(long at, long length) => _file.StartWriteBack(at, length);

    public void Dispose() => _file.Dispose();

    private bool Contains(ReadOnlySpan<byte> bytes, long at)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(bytes.Length);
        var stored = buffer.Memory.Span[..bytes.Length];
        return _file.Read(stored, at) == bytes.Length && stored.SequenceEqual(bytes);
    }

    /// <param name="length">The number of bytes that are still needed.</param>
    private void Unshare(long length)
    {
        if (!_isShared)
            return;

        if (IsLinked())
            ReplaceWithCopy(Math.Min(length, Length));
        lock (names)
        {
            var own = real.Open(path(), FileMode.Open, FileAccess.ReadWrite); // Another handle may have made the copy.
            _file.Dispose();
            _file = own;
            real.SyncFolder(Path.GetDirectoryName(path())!); // A power failure must not bring the link back.
            _isShared = false;
        }
    }

    private bool IsLinked()
    {
        lock (names)
            return real.Stat(path())?.Links > 1;
    }

    private void ReplaceWithCopy(long length)
    {
        using var name = temp.Reserve();
        using var copy = real.Open(name.Path, FileMode.CreateNew, FileAccess.Write);
        if (length > 0)
            space.Extend(copy, 0, length); // Under the lock of the names, this could deadlock with a reservation.

        using var alone = names.EnterScope();
        if (!IsLinked())
        {
            name.Remove();
            return;
        }

        using var buffer = MemoryPool<byte>.Shared.Rent(BufferSize);
        for (var at = 0L; at < length && _file.Read(buffer.Memory.Span, at) is > 0 and var read; at += read)
            copy.Write(buffer.Memory.Span[..(int)Math.Min(read, length - at)], at);
        copy.Sync();
        real.Move(name.Path, path());
    }
}
