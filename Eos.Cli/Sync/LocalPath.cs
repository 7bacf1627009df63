using System.Runtime.InteropServices;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Cli.Sync;

/// <summary>
/// Wraps the 64-bit Linux system calls for a path of arbitrary bytes. The methods do not follow a final symbolic link,
/// and fail with an <see cref="EosException"/>.
/// </summary>
/// <param name="bytes">The NUL-terminated path.</param>
/// <param name="text">The path to show in error messages.</param>
internal readonly partial struct LocalPath(byte[] bytes, string text)
{
    private const int AtFdCwd = -100,
        AtSymlinkNoFollow = 0x100,
        AtRemoveDir = 0x200,
        CloseOnExec = 0x80000,
        NonBlocking = 0x800,
        SetStatusFlags = 4,
        OnlyPath = 0x200000,
        CreateNewForWrite = 0xc1,
        MaxAttributeSize = 64 << 10;

    private static readonly bool IsArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    private static readonly int NoFollow = IsArm ? 0x8000 : 0x20000,
        OnlyDirectory = IsArm ? 0x4000 : 0x10000;

    public static Owner Creator => new(geteuid(), Posix.Gid);

    private byte[] Bytes => bytes;

    public static LocalPath Of(string path) =>
        new([.. path.Split('/').SelectMany(name => NameBytes.ToBytes($"/{name}")).Skip(1), 0], path);

    public static LocalPath Of(SafeFileHandle descriptor, string text) =>
        new(Terminated($"/proc/self/fd/{descriptor.DangerousGetHandle()}"), text);

    public LocalPath Child(string name) =>
        new([.. bytes.AsSpan(..^1), .. Terminated($"/{name}")], name == "." ? text : $"{text.TrimEnd('/')}/{name}");

    public SafeFileHandle OpenDirectory() => Open(OnlyPath | OnlyDirectory);

    /// <summary>Opens the file for reading, without blocking if it has been replaced by a pipe.</summary>
    /// <remarks>The flag is then cleared, because .NET ignores the offsets of reads from a non-blocking file.</remarks>
    public SafeFileHandle OpenToRead()
    {
        var file = Open(NonBlocking);
        Check(fcntl(file, SetStatusFlags, 0));
        return file;
    }

    public SafeFileHandle CreateFile() => Open(CreateNewForWrite);

    public List<string> ListNames()
    {
        const int lengthAt = 16,
            nameAt = 19;
        using var directory = Open(OnlyDirectory);
        var (names, buffer) = (new List<string>(), new byte[32 << 10]);
        for (int length; (length = Check(getdents64(directory, buffer, buffer.Length))) > 0; )
        for (var at = 0; at < length; at += BitConverter.ToUInt16(buffer, at + lengthAt))
            names.Add(NameBytes.ToText(buffer.AsSpan(at + nameAt, buffer.AsSpan(at + nameAt).IndexOf((byte)0))));
        return names.FindAll(name => name is not ("." or ".."));
    }

    /// <summary>Returns the statx data, without attributes or link target, or null if the path is missing.</summary>
    public SyncEntry? Describe(string name, bool follows = false)
    {
        const uint basicFields = 0x7ff;
        var status = new byte[256];
        var result = statx(AtFdCwd, bytes, follows ? 0 : AtSymlinkNoFollow, basicFields, status);
        if (result < 0 && (Errno)Marshal.GetLastPInvokeError() == Errno.NoEntry)
            return null;

        Check(result);
        var (links, mode, inode, size) = (U32(16), BitConverter.ToUInt16(status, 28), U64(32), U64(40));
        var (kind, major, minor) = ((LocalKind)(mode >> Modes.TypeShift), U32(128), U32(132));
        return new SyncEntry(
            name,
            kind,
            kind == LocalKind.File ? size : 0,
            TimeAt(112),
            mode & Modes.AllButType,
            new(U32(20), U32(24))
        )
        {
            Changed = TimeAt(96),
            Device = (minor & 0xff) | (major << 8) | ((minor & ~0xffu) << 12),
            HardLinkId = kind == LocalKind.File && links > 1 ? (U64(136), inode) : null,
        };

        Instant TimeAt(int at) => new(((long)U64(at) * 1_000_000_000) + U32(at + 8));

        uint U32(int at) => BitConverter.ToUInt32(status, at);

        ulong U64(int at) => BitConverter.ToUInt64(status, at);
    }

    /// <summary>Returns the path of this directory without symbolic links.</summary>
    public string FindRealPath()
    {
        using var directory = Child(".").OpenDirectory();
        return Of(directory, text).ReadLink();
    }

    public string ReadLink()
    {
        var target = new byte[4096];
        return NameBytes.ToText(target.AsSpan(0, Check(readlink(bytes, target, target.Length))));
    }

    public List<string> ListAttributes()
    {
        var size = llistxattr(bytes, null, 0);
        if (size == 0 || (size < 0 && (Errno)Marshal.GetLastPInvokeError() == Errno.NotSupported))
            return [];

        var names = new byte[MaxAttributeSize];
        return
        [
            .. NameBytes
                .ToText(names.AsSpan(0, Check(llistxattr(bytes, names, names.Length))))
                .Split('\0', StringSplitOptions.RemoveEmptyEntries),
        ];
    }

    public byte[] GetAttribute(string key)
    {
        var value = new byte[MaxAttributeSize];
        return value[..Check(lgetxattr(bytes, Terminated(key), value, value.Length))];
    }

    public void SetAttribute(string key, byte[] value) =>
        Check(lsetxattr(bytes, Terminated(key), value, value.Length, 0));

    public void RemoveAttribute(string key) => Check(lremovexattr(bytes, Terminated(key)));

    public void SetOwner(Owner owner) => Check(lchown(bytes, owner.Uid, owner.Gid));

    public void SetMode(uint mode)
    {
        using var entry = Open(OnlyPath);
        Check(chmod(Of(entry, text).Bytes, mode));
    }

    public void SetModified(Instant time)
    {
        const long omitted = (1 << 30) - 2;
        Check(utimensat(AtFdCwd, bytes, [0, omitted, time.Seconds, time.NanosecondOfSecond], AtSymlinkNoFollow));
    }

    /// <summary>Creates a directory, symbolic link or special file.</summary>
    public void Create(SyncEntry entry) =>
        Check(
            entry.Kind switch
            {
                LocalKind.Directory => mkdir(bytes, SyncEntry.UnfinishedMode),
                LocalKind.Link => symlink(Terminated(entry.Target), bytes),
                _ => mknod(bytes, (uint)entry.Kind << 12, entry.Device),
            }
        );

    /// <summary>Makes all changes to the file system that contains this directory durable.</summary>
    public void SyncFilesystem()
    {
        using var directory = Open(OnlyDirectory);
        Check(syncfs(directory));
    }

    public void LinkTo(LocalPath name) => name.Check(link(bytes, name.Bytes));

    public void RenameTo(LocalPath name) => name.Check(rename(bytes, name.Bytes));

    public void Remove(bool isDirectory) => Check(unlinkat(AtFdCwd, bytes, isDirectory ? AtRemoveDir : 0));

    private static byte[] Terminated(string name) => [.. NameBytes.ToBytes(name), 0];

    private SafeFileHandle Open(int flags) =>
        new(Check(open(bytes, flags | NoFollow | CloseOnExec, Modes.OwnerReadWrite)), ownsHandle: true);

    private int Check(nint result) =>
        result >= 0
            ? (int)result
            : throw new EosException(
                (Errno)Marshal.GetLastPInvokeError(),
                $"{text}: {Marshal.GetLastPInvokeErrorMessage()}"
            );

    [LibraryImport("libc", SetLastError = true)]
    private static partial int open(byte[] path, int flags, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command, int argument);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint getdents64(SafeFileHandle directory, [Out] byte[] entries, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int statx(int directory, byte[] path, int flags, uint fields, [Out] byte[] status);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint readlink(byte[] path, [Out] byte[] target, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint llistxattr(byte[] path, [Out] byte[]? names, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint lgetxattr(byte[] path, byte[] key, [Out] byte[] value, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int lsetxattr(byte[] path, byte[] key, byte[] value, nint size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int lremovexattr(byte[] path, byte[] key);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int lchown(byte[] path, uint uid, uint gid);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int chmod(byte[] path, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int utimensat(int directory, byte[] path, long[] times, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int mkdir(byte[] path, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int symlink(byte[] target, byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int mknod(byte[] path, uint mode, ulong device);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int link(byte[] path, byte[] name);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int rename(byte[] path, byte[] name);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unlinkat(int directory, byte[] path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int syncfs(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial uint geteuid();
}
