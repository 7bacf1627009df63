using System.Buffers.Binary;

namespace Eos.Fst;

/// <summary>
/// The file that stores an upload's <see cref="UploadProgress"/>. It is locked while open, so if it can be opened, its
/// upload is not running.
/// </summary>
internal sealed class UploadProgressFile(IVolume volume, string path, IVolumeFile handle) : IDisposable
{
    private const int Size = sizeof(long) + sizeof(uint);

    public static UploadProgressFile Create(IVolume volume, string path)
    {
        var folder = Path.GetDirectoryName(path)!;
        if (!volume.Exists(folder))
            volume.CreateFolder(folder);
        return new UploadProgressFile(
            volume,
            path,
            volume.Open(path, FileMode.Create, FileAccess.Write, isExclusive: true)
        );
    }

    /// <summary>Returns null if the file is missing, locked or unreadable.</summary>
    public static UploadProgressFile? TryOpen(IVolume volume, string path)
    {
        try
        {
            return new UploadProgressFile(
                volume,
                path,
                volume.Open(path, FileMode.Open, FileAccess.ReadWrite, isExclusive: true)
            );
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Write(UploadProgress progress)
    {
        Span<byte> bytes = stackalloc byte[Size];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, progress.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[sizeof(long)..], progress.Sum);
        handle.Write(bytes, 0);
    }

    /// <summary>Returns null if the file is incomplete, as it can be after a power failure.</summary>
    public UploadProgress? Read()
    {
        Span<byte> bytes = stackalloc byte[Size];
        if (handle.Read(bytes, 0) < Size)
            return null;
        var length = BinaryPrimitives.ReadInt64LittleEndian(bytes);
        var sum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[sizeof(long)..]);
        return length > 0 ? new UploadProgress(length, sum) : null;
    }

    public void Remove()
    {
        handle.Dispose();
        volume.Remove(path);
    }

    public void Dispose() => handle.Dispose();
}
