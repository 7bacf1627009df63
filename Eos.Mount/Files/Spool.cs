using Eos.Fst;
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
        if (Libc.TryCreateUnnamed(folder) is { } unnamed)
            return unnamed;

        var path = Path.Combine(folder, $"eos-mount-{Guid.NewGuid():n}");
        var file = Libc.CreatePrivate(path);
        File.Delete(path);
        return file;
    }

    /// <summary>Returns an unused name for writes that could not be stored. It does not reveal the file.</summary>
    public string NewNameToKeep() =>
        Path.Combine(
            folder,
            FormattableString.Invariant($"eos-unsaved-{SystemClock.Instance.Now.Seconds}-{Guid.NewGuid():n}")
        );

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
            ? new Spool(this, id, file) { MayHaveName = true }
            : throw new KeyNotFoundException($"spool file {id} was not inherited from the previous worker");

    /// <summary>Frees the inherited spool files that no journal row refers to.</summary>
    public void FreeInherited()
    {
        foreach (var id in inherited.Keys.Where(id => id >= MessageKind.FirstSpool).ToList())
            Inherit(id).Dispose();
    }

    public void Free(Spool spool)
    {
        if (_free.Count < MaxFree && !spool.MayHaveName)
        {
            spool.Clear();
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
    private string? _keptAs;
    private WrittenRanges? _written;

    /// <summary>Whether the kept file is a copy, which misses later writes.</summary>
    private bool _isKeptAsCopy;

    public MessageKind Id => id;

    /// <summary>Whether the file may have been kept, so that it must not be emptied and reused.</summary>
    public bool MayHaveName { get; set; }

    public SafeFileHandle Handle => handle;

    /// <summary>The checksums of this worker's writes. Data from the previous worker has none.</summary>
    private WrittenRanges Written => _written ??= new WrittenRanges(default, ReadUnchecked, ReadUnchecked);

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        try
        {
            // The checksum follows the write, because the earlier data must stay readable if the disk is full.
            Written.Forget(offset, offset + bytes.Length);
            RandomAccess.Write(Handle, bytes, offset);
            Written.Add(bytes, offset);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw new EosException(Errno.FileTooLarge, $"offset {offset} exceeds the max size of a spool file");
        }
        catch (DiskFault)
        {
            throw MismatchError();
        }
    }

    /// <summary>Reads a range that was written before.</summary>
    /// <exception cref="IOException">The local disk has other bytes than were written.</exception>
    public void Read(long offset, Span<byte> into)
    {
        try
        {
            for (var done = 0; done < into.Length; )
                done += Written.Read(into[done..], offset + done);
        }
        catch (DiskFault)
        {
            throw MismatchError();
        }
    }

    public void Clear()
    {
        _written = null;
        RandomAccess.SetLength(Handle, 0);
    }

    /// <summary>Makes the given ranges outlast the mount, at their offsets in a private file.</summary>
    /// <returns>The path of that file, or null if an earlier call has returned it.</returns>
    public string? Keep(IEnumerable<(long Start, long End)> ranges)
    {
        var path = _keptAs ?? all.NewNameToKeep();
        MayHaveName = true;
        if (_keptAs is null ? !Libc.TryLink(Handle, path) : _isKeptAsCopy)
            CopyTo(path, ranges);
        (var isNew, _keptAs) = (_keptAs is null, path);
        StableStorage.FlushFile(Handle, path);
        return isNew ? path : null;
    }

    /// <summary>Removes the kept file. Returns its path, or null if there is none.</summary>
    public string? RemoveKept()
    {
        if (_keptAs is not null)
            File.Delete(_keptAs);
        return _keptAs;
    }

    public void Dispose() => all.Free(this);

    private static IOException MismatchError() => new("checksum mismatch in a spool file", (int)Errno.InputOutput);

    private int ReadUnchecked(Span<byte> into, long offset) =>
        RandomAccess.Read(Handle, into, offset) is > 0 and var count
            ? count
            : throw new EndOfStreamException("unexpected end of a spool file");

    /// <summary>Copies the data, for a spool on a file system without <c>O_TMPFILE</c>.</summary>
    private void CopyTo(string path, IEnumerable<(long Start, long End)> ranges)
    {
        using var copy = File.Exists(path) ? File.OpenHandle(path, access: FileAccess.Write) : Libc.CreatePrivate(path);
        var buffer = new byte[1 << 20];
        foreach (var (start, end) in ranges)
        {
            for (var at = start; at < end; )
            {
                var count = ReadUnchecked(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at)), at);
                RandomAccess.Write(copy, buffer.AsSpan(0, count), at);
                at += count;
            }
        }

        StableStorage.FlushFile(copy, path);
        _isKeptAsCopy = true;
    }
}
