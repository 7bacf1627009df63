using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Eos.Fst;

/// <summary>
/// The file with the <see cref="UploadProgress"/> of an upload. It is locked while it is open, so a note that can be
/// opened belongs to no running upload.
/// </summary>
internal sealed class ProgressNote(string path, SafeFileHandle handle) : IDisposable
{
    private const int Size = sizeof(long) + sizeof(uint);

    public static ProgressNote Create(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return new ProgressNote(path, File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.None));
    }

    /// <summary>Null: it is missing, locked or unreadable.</summary>
    public static ProgressNote? TryOpen(string path)
    {
        try
        {
            return new ProgressNote(path, File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None));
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
        RandomAccess.Write(handle, bytes, 0);
    }

    /// <summary>Null: a power cut has torn it.</summary>
    public UploadProgress? Read()
    {
        Span<byte> bytes = stackalloc byte[Size];
        if (RandomAccess.Read(handle, bytes, 0) < Size)
            return null;
        var length = BinaryPrimitives.ReadInt64LittleEndian(bytes);
        var sum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[sizeof(long)..]);
        return length > 0 ? new UploadProgress(length, sum) : null;
    }

    public void Remove()
    {
        handle.Dispose();
        FolderDisk.Remove(path);
    }

    public void Dispose() => handle.Dispose();
}
