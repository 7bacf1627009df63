using System.Diagnostics;
using System.IO.Enumeration;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Fst;

/// <summary>The volume that uses this machine's real file systems.</summary>
internal sealed class LocalVolume : IVolume
{
    private const string BootFile = "/proc/sys/kernel/random/boot_id";

    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    private LocalVolume() { }

    public static LocalVolume Instance { get; } = new();

    /// <summary>The kernel's boot id. Without one, every process start counts as a reboot.</summary>
    public Guid Boot { get; } =
        File.Exists(BootFile) ? Guid.Parse(File.ReadAllText(BootFile)) : OpSource.Fresh().Next().Client;

    public IVolumeFile Open(string path, FileMode mode, FileAccess access, bool isExclusive, FileOptions options)
    {
        var share = isExclusive ? FileShare.None : FileShare.ReadWrite | FileShare.Delete;
        return new LocalFile(File.OpenHandle(path, mode, access, share, options), path);
    }

    public bool Exists(string path) => OperatingSystem.IsLinux() ? Posix.Exists(path) : Path.Exists(path);

    public IEnumerable<(string Name, bool IsFolder)> List(string folder) =>
        new FileSystemEnumerable<(string, bool)>(
            folder,
            (ref entry) => (entry.FileName.ToString(), entry.IsDirectory),
            Everything
        );

    public byte[]? ReadFile(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    public void WriteFile(string path, ReadOnlySpan<byte> bytes) => StableStorage.WriteFile(path, bytes);

    public VolumeEntry? Stat(string path)
    {
        if (OperatingSystem.IsLinux())
            return Posix.Stat(path);
        if (Directory.Exists(path))
            return new(IsFolder: true, Links: 1, Length: 0);
        return new FileInfo(path) is { Exists: true } file ? new(IsFolder: false, Links: 1, file.Length) : null;
    }

    public bool TryLink(string from, string to) => OperatingSystem.IsLinux() && Posix.Link(from, to);

    public bool TryExchange(string first, string second) => OperatingSystem.IsLinux() && Posix.Exchange(first, second);

    public void RemoveFolder(string path) => Directory.Delete(path, recursive: true);

    public void Move(string from, string to)
    {
        if (Directory.Exists(from))
            Directory.Move(from, to);
        else
            File.Move(from, to, overwrite: true);
    }

    public void Remove(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (DirectoryNotFoundException)
        {
            // The folder does not exist, so there is nothing to remove.
        }
    }

    public void CreateFolder(string path) => StableStorage.CreateFolder(path);

    public void SyncFolder(string path) => StableStorage.FlushFolder(path);

    public void Forget(string path) => StableStorage.Forget(path);

    public Instant ChangedAt(string path) =>
        File.GetLastWriteTimeUtc(path) - DateTime.UnixEpoch is { Ticks: > 0 } age ? Instant.Epoch + age : Instant.Epoch;

    public void Touch(string path) =>
        File.SetLastWriteTimeUtc(path, SystemClock.Instance.Now.ToDateTimeOffset().UtcDateTime);

    public void RestrictToOwner(string root) => PrivateFolder.TryRestrict(root);

    public bool IsLocked(string root) => EncryptionProbe.IsLocked(root);

    public DiskSpace Measure(string root)
    {
        if (OperatingSystem.IsLinux())
        {
            var (unit, blocks, available, inodes, inodesFree, _, isReadOnly) = Posix.StatFilesystem(root);
            var busy = BlockDevice.Of(Posix.StatStorage(root).Device).ReadBusyTime();
            var (volume, device) = DeviceProbe.Identify(root, Boot);
            return new DiskSpace(unit * blocks, unit * available, inodes, inodesFree, busy)
            {
                IsReadOnly = isReadOnly,
                Encryption = EncryptionProbe.Verify(root),
                Volume = volume,
                Device = device,
            };
        }

        var drive = new DriveInfo(root);
        return new DiskSpace((ulong)drive.TotalSize, (ulong)drive.AvailableFreeSpace, 0, 0, TimeSpan.Zero);
    }

    public (ulong Free, ulong Device) GetFreeSpace(string root)
    {
        if (!OperatingSystem.IsLinux())
            return ((ulong)new DriveInfo(root).AvailableFreeSpace, 0);
        var counts = Posix.StatFilesystem(root);
        var free = counts.Unit * counts.Available;
        return (free - Math.Min(free, BtrfsSpace.CountUnreported(root, counts.Id)), counts.Id);
    }

    public bool TryRefreshFreeSpace(string root) => OperatingSystem.IsLinux() && BtrfsSpace.TryCommit(root);

    private sealed class LocalFile(SafeFileHandle handle, string path) : IVolumeFile
    {
        private SafeFileHandle Handle => handle;

        public long Length => RandomAccess.GetLength(handle);

        public int Read(Span<byte> into, long at)
        {
            using var span = Trace("disk read");
            return RandomAccess.Read(handle, into, at);
        }

        public void Write(ReadOnlySpan<byte> bytes, long at)
        {
            using var span = Trace("disk write");
            try
            {
                RandomAccess.Write(handle, bytes, at);
            }
            catch (ArgumentOutOfRangeException failure)
            {
                throw TooLarge(failure);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long at)
        {
            using var span = Trace("disk write");
            try
            {
                RandomAccess.Write(handle, pieces, at);
            }
            catch (ArgumentOutOfRangeException failure)
            {
                throw TooLarge(failure);
            }
        }

        public void SetLength(long length)
        {
            try
            {
                RandomAccess.SetLength(handle, length);
            }
            catch (ArgumentOutOfRangeException failure)
            {
                throw TooLarge(failure);
            }
        }

        public void Sync()
        {
            using var span = Trace("disk sync");
            StableStorage.FlushFile(handle, path);
        }

        public void SyncData()
        {
            using var span = Trace("disk sync");
            StableStorage.FlushData(handle, path);
        }

        public bool Reserve(long at, long length) => OperatingSystem.IsLinux() && Posix.Reserve(handle, at, length);

        public long PrepareOverwrite(long at, long length) =>
            OperatingSystem.IsLinux() ? SharedExtents.MeasureOverwrite(handle, at, length) : 0;

        public void Free(long at, long length)
        {
            if (OperatingSystem.IsLinux())
                Posix.Free(handle, at, length);
        }

        public bool TryClone(IVolumeFile source, long at) =>
            source is SegmentedFile segments
                ? segments.TryCloneInto(this, at)
                : OperatingSystem.IsLinux() && source is LocalFile other && Posix.Clone(other.Handle, Handle, at);

        public void StartWriteBack(long at, long length)
        {
            if (Writeback.TryStart(handle, at, length) is { } error)
                throw new DiskFault(error, $"writeback to the disk failed: {error.Text()}") { HResult = (int)error };
        }

        public void Dispose() => handle.Dispose();

        private Activity? Trace(string name) => Traces.BeginStep(name)?.SetTag("file.path", path);

        /// <param name="failure">The exception that .NET throws for EFBIG.</param>
        private static DiskFault TooLarge(ArgumentOutOfRangeException failure) =>
            new(Errno.FileTooLarge, "the file is too large for the disk's file system", failure);
    }
}
