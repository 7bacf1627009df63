using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support.Files;

/// <summary>A simulated disk as seen by one run of a process. Once the process is dead, every call fails.</summary>
/// <param name="dies">Called when the simulated crash occurs; null for an inspector, whose calls never fail.</param>
internal sealed class SimVolume(SimDisk own, Action? dies) : IVolume
{
    public bool IsDead { get; set; }

    /// <summary>The number of calls until the process crashes, or 0 for no crash.</summary>
    public int CallsUntilCrash { get; set; }

    /// <summary>Called before each call.</summary>
    public Action? Calling { get; set; }

    /// <summary>The number of files that have been opened, and of those that are still open.</summary>
    public (int Total, int Current) Opens { get; private set; }

    public Guid Boot => own.Boot;

    private SimDisk Disk => dies is not null && own.IsUnmounted ? own.MountPoint : own;

    public IVolumeFile Open(string path, FileMode mode, FileAccess access, bool isExclusive, FileOptions options)
    {
        MayFail();
        var inode = Disk.Names.GetValueOrDefault(path);
        if (inode is not null && mode == FileMode.CreateNew)
            throw Failure(Errno.Exists);
        if (inode is { LockedBy.IsDead: false })
            throw Failure(Errno.TryAgain);
        if (inode is null && mode == FileMode.Open)
            throw new FileNotFoundException(path);
        if (inode is null)
            Add(path, inode = new SimInode { Changed = Disk.Now });
        if (mode == FileMode.Create)
            inode.SetLength(0);
        inode.LockedBy = isExclusive ? this : null;
        Opens = (Opens.Total + 1, Opens.Current + 1);
        return new OpenFile(this, Disk, inode, path);
    }

    public IRowFile OpenRows(string path, bool creates) => new SimRowFile(this, path, creates);

    public bool Exists(string path)
    {
        MayFail();
        return Disk.Names.ContainsKey(path);
    }

    public IEnumerable<(string Name, bool IsFolder)> List(string folder)
    {
        if (!Exists(folder))
            throw new DirectoryNotFoundException(folder);
        var inside = Disk.Names.Where(name => SimDisk.IsIn(name.Key, folder));
        return [.. inside.Select(name => (Path.GetFileName(name.Key), name.Value is null))];
    }

    public byte[]? ReadFile(string path)
    {
        if (!Exists(path))
            return null;
        var bytes = new byte[Disk.Names[path]!.Length];
        Disk.Names[path]!.Read(bytes, 0);
        return bytes;
    }

    public void WriteFile(string path, ReadOnlySpan<byte> bytes)
    {
        var fresh = path + StableStorage.NewSuffix;
        try
        {
            using var file = Open(fresh, FileMode.Create, FileAccess.Write, isExclusive: false, default);
            file.Write(bytes, 0);
            file.Sync();
            Move(fresh, path);
        }
        catch (IOException)
        {
            Remove(fresh);
            throw;
        }
        SyncFolder(Path.GetDirectoryName(path)!);
    }

    public VolumeEntry? Stat(string path)
    {
        if (!Exists(path))
            return null;
        return Disk.Names[path] is { } inode
            ? new(IsFolder: false, (uint)Disk.Names.Values.Count(other => other == inode), inode.Length)
            : new(IsFolder: true, Links: 1, Length: 0);
    }

    public bool TryLink(string from, string to)
    {
        if (!Exists(from) || Disk.Names[from] is not { } inode || Disk.Names.ContainsKey(to))
            return false;
        Add(to, inode);
        return true;
    }

    public bool TryExchange(string first, string second)
    {
        MayFail();
        Disk.Exchange(first, second);
        return true;
    }

    public void RemoveFolder(string path)
    {
        foreach (var (name, _) in List(path))
            Remove($"{path}/{name}");
        Remove(path);
    }

    public void Move(string from, string to)
    {
        if (!Exists(from))
            throw new FileNotFoundException(from);
        Disk.Move(from, to);
    }

    public void Remove(string path)
    {
        if (Exists(path))
            Disk.Remove(path);
    }

    public void CreateFolder(string path)
    {
        if (!Exists(path))
            Add(path, null);
        SyncFolder(Path.GetDirectoryName(path)!);
    }

    public void SyncFolder(string path)
    {
        MayFail();
        Disk.SyncFolder(path);
        Disk.Syncs++;
    }

    public void Forget(string path)
    {
        if (!IsDead)
            Disk.Names.GetValueOrDefault(path)?.Forget();
        Disk.Changes++;
    }

    public Instant ChangedAt(string path) => Exists(path) ? Disk.Names[path]!.Changed : Instant.Epoch;

    public void Touch(string path)
    {
        if (!Exists(path))
            throw new FileNotFoundException(path);
        Disk.Names[path]!.Changed = Disk.Now;
    }

    public DiskSpace Measure(string root) =>
        new(1ul << 40, (ulong)(GetFreeSpace(root).Free * (1 - Disk.ForeignShare)), 1 << 20, 1 << 20, TimeSpan.Zero);

    public (ulong Free, ulong Device) GetFreeSpace(string root)
    {
        MayFail();
        return ((ulong)Disk.Free, (ulong)Environment.CurrentManagedThreadId); // Parallel runs must not share a lock.
    }

    private static IOException Failure(Errno why) => new($"the simulated disk says: {why.Text()}", (int)why);

    private void Add(string path, SimInode? inode)
    {
        if (!Disk.Names.ContainsKey(Path.GetDirectoryName(path)!))
            throw new DirectoryNotFoundException(path);
        Disk.Add(path, inode);
    }

    /// <param name="begin">The partial effect of the call if it fails.</param>
    private void MayFail(Action? begin = null)
    {
        if (IsDead)
            throw Failure(Errno.InputOutput);
        Calling?.Invoke();
        var isLast = CallsUntilCrash > 0 && --CallsUntilCrash == 0;
        if (!isLast && (dies is null || !Disk.Chances.Chance(Disk.FailureProbability)))
            return;
        begin?.Invoke();
        if (isLast)
            dies!();
        throw Failure(Errno.InputOutput);
    }

    private sealed class OpenFile(SimVolume volume, SimDisk disk, SimInode inode, string path) : IVolumeFile
    {
        private bool _isClosed;

        private SimInode Inode => inode;

        public long Length
        {
            get
            {
                Begin();
                return inode.Length;
            }
        }

        public int Read(Span<byte> into, long at)
        {
            Begin();
            var read = inode.Read(into, at);
            disk.BytesRead += read;
            return read;
        }

        public void Write(ReadOnlySpan<byte> bytes, long at) => Write([bytes.ToArray()], at);

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long at)
        {
            var bytes = pieces is [var only] ? only : Concatenate(pieces);
            disk.Writes++;
            Begin(() => // A write is torn only at a page boundary.
            {
                var end = (at + disk.Chances.Below(Math.Max(1, bytes.Length))) / SimInode.PageSize * SimInode.PageSize;
                Put(bytes[..(int)Math.Max(0, end - at)], at);
            });
            if (inode.SpaceMissing(at, bytes.Length) + inode.SpaceShared(at, bytes.Length) > disk.Free)
                throw Failure(Errno.NoSpace);
            Put(bytes, at);
        }

        public void SetLength(long length)
        {
            Begin();
            inode.SetLength(length);
            inode.Changed = disk.Now;
            disk.Changes++;
        }

        public void Sync()
        {
            Begin(() => inode.FailSync(disk.Chances));
            if (disk.FailsSyncOf is { } part && path.Contains(part, StringComparison.Ordinal))
            {
                disk.FailsSyncOf = null;
                inode.FailSync(disk.Chances);
                throw Failure(Errno.InputOutput);
            }
            inode.Sync();
            if (disk.Sharing == SimSharing.All)
                disk.SharedBytes += inode.Share();
            disk.Syncs++;
        }

        public bool Reserve(long at, long length)
        {
            Begin();
            if (inode.SpaceMissing(at, length) > disk.Free)
                throw new DiskFault(Errno.NoSpace, "no room for the file");
            inode.Reserve(at, length);
            return true;
        }

        public long PrepareOverwrite(long at, long length) => inode.SpaceShared(at, length);

        public bool TryClone(IVolumeFile source, long at)
        {
            if (disk.Sharing == SimSharing.None || source is not OpenFile other || at % SimInode.PageSize != 0)
                return false;

            Begin();
            disk.SharedBytes += other.Inode.Share();
            inode.Clone(other.Inode, at);
            return true;
        }

        public void Free(long at, long length)
        {
            if (!volume.IsDead)
                inode.Free(at, length);
        }

        public void StartWriteBack(long at, long length) => Begin();

        public void Dispose()
        {
            if (!_isClosed && inode.LockedBy == volume)
                inode.LockedBy = null;
            if (!_isClosed)
                volume.Opens = (volume.Opens.Total, volume.Opens.Current - 1);
            _isClosed = true;
        }

        private void Begin(Action? partly = null)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            volume.MayFail(partly);
        }

        private static byte[] Concatenate(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
        {
            using var all = new MemoryStream();
            foreach (var piece in pieces)
                all.Write(piece.Span);
            return all.ToArray();
        }

        private void Put(ReadOnlyMemory<byte> bytes, long at)
        {
            inode.Write(bytes.Span, at);
            disk.BytesWritten += bytes.Length;
            inode.Changed = disk.Now;
            disk.Changes++;
        }
    }
}
