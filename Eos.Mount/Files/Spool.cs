using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>Manages a mount's spool files, which the supervisor also holds, and reuses a few empty ones.</summary>
/// <param name="inherited">The descriptors that the previous worker left.</param>
internal sealed class Spools(
    string folder,
    SupervisorLink supervisor,
    Dictionary<MessageKind, SafeFileHandle> inherited
)
{
    private const int MaxFree = 16;

    private readonly Stack<Spool> _free = new();
    private MessageKind _last = inherited.Keys.Append(MessageKind.FirstSpool).Max();

    /// <summary>Creates an unlinked sparse file, which disappears when the mount exits.</summary>
    public static SafeFileHandle CreateFile(string folder)
    {
        var path = Path.Combine(folder, $"eos-mount-{Guid.NewGuid():n}");
        var file = Libc.CreatePrivate(path);
        File.Delete(path);
        return file;
    }

    public Spool Rent()
    {
        if (_free.TryPop(out var used))
            return used;

        var spool = new Spool(this, ++_last, CreateFile(folder));
        supervisor.Send(spool.Id, spool.Handle);
        return spool;
    }

    /// <summary>Returns the inherited spool file that a journal row refers to.</summary>
    public Spool Inherit(MessageKind id) =>
        inherited.Remove(id, out var file)
            ? new Spool(this, id, file)
            : throw new KeyNotFoundException($"spool file {id} was not inherited from the previous worker");

    /// <summary>Frees the inherited spool files that no journal row refers to.</summary>
    public void FreeInherited()
    {
        foreach (var id in inherited.Keys.Where(id => id >= MessageKind.FirstSpool).ToList())
            Inherit(id).Dispose();
    }

    public void Free(Spool spool)
    {
        if (_free.Count < MaxFree)
        {
            RandomAccess.SetLength(spool.Handle, 0);
            _free.Push(spool);
            return;
        }

        spool.Handle.Dispose();
        supervisor.Send(spool.Id);
    }
}

/// <summary>Holds local data of one file. Dispose it only when no saved journal row refers to it.</summary>
internal sealed class Spool(Spools all, MessageKind id, SafeFileHandle handle) : IDisposable
{
    public MessageKind Id => id;

    public SafeFileHandle Handle => handle;

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(Handle, bytes, offset);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new EosException(Errno.FileTooLarge, $"offset {offset} exceeds the max size of a spool file");
        }
    }

    /// <summary>Reads a range that was written before.</summary>
    public void Read(long offset, Span<byte> into)
    {
        for (int done = 0, read; done < into.Length; done += read)
        {
            read = RandomAccess.Read(Handle, into[done..], offset + done);
            if (read == 0)
                throw new EndOfStreamException("unexpected end of a spool file");
        }
    }

    public void Dispose() => all.Free(this);
}
