using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>A sparse local file without a name, which leaves nothing when the process dies.</summary>
internal sealed class Spool : IDisposable
{
    private readonly FileStream _file;

    public Spool(string folder)
    {
        var path = Path.Combine(folder, $"eos-mount-{Guid.NewGuid():n}");
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite,
            BufferSize = 0,
        };
        if (OperatingSystem.IsLinux())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        _file = new FileStream(path, options);
        File.Delete(path);
        Handle = _file.SafeFileHandle;
    }

    private SafeFileHandle Handle { get; }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(Handle, bytes, offset);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new EosException(Errno.FileTooLarge, $"the spool can't have a byte at {offset}");
        }
    }

    /// <summary>Of bytes that were written.</summary>
    public void Read(long offset, Span<byte> into)
    {
        for (int done = 0, read; done < into.Length; done += read)
        {
            read = RandomAccess.Read(Handle, into[done..], offset + done);
            if (read == 0)
                throw new EndOfStreamException("a spool file has lost bytes");
        }
    }

    public void Dispose() => _file.Dispose();
}
