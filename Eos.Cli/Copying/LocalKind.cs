using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>
/// The type of a local file, after following symbolic links. The values are the file type bits of <c>st_mode</c>.
/// </summary>
internal enum LocalKind
{
    Unknown = 0,
    Pipe = 1,
    CharacterDevice = 2,
    Directory = 4,
    BlockDevice = 6,
    File = 8,
    Link = 10,
    Socket = 12,
}

/// <summary>
/// Determines the type of a local file through libc. .NET cannot distinguish a pipe from a regular file, and opening a
/// pipe blocks until it has a writer.
/// </summary>
internal static partial class LocalKinds
{
    /// <summary><c>AT_FDCWD</c>, <c>STATX_TYPE</c> and the architecture-independent <c>statx</c> layout.</summary>
    private const int AtFdCwd = -100;
    private const uint StatxType = 1;
    private const int StatxSize = 256,
        ModeOffset = 28;

    /// <summary><c>AT_EMPTY_PATH</c>, <c>STATX_INO</c>, and the offsets of the inode and the device.</summary>
    private const int AtEmptyPath = 0x1000;
    private const uint StatxInode = 0x100;
    private const int InodeOffset = 32,
        DeviceOffset = 136;

    /// <summary><c>STATX_UID</c> with <c>STATX_GID</c>, and the offsets of both ids.</summary>
    private const uint StatxOwner = 0x18;
    private const int UidOffset = 20,
        GidOffset = 24;

    private const int MaxLinks = 40;

    /// <summary>Returns the file type. Throws ENOENT for a missing file or dangling link, ELOOP for a loop.</summary>
    public static LocalKind Detect(string path)
    {
        if (!OperatingSystem.IsLinux())
            return Directory.Exists(path) ? LocalKind.Directory : LocalKind.File;
        Span<byte> result = stackalloc byte[StatxSize];
        if (statx(AtFdCwd, path, 0, StatxType, ref MemoryMarshal.GetReference(result)) == 0)
            return (LocalKind)(MemoryMarshal.Read<ushort>(result[ModeOffset..]) >> Modes.TypeShift);
        var why = (Errno)Marshal.GetLastPInvokeError();
        throw new EosException(why, $"{path}: {why.Text()}");
    }

    /// <summary>Returns the owner of a file on Linux, or null if it is missing.</summary>
    public static Api.Owner? OwnerOf(string path)
    {
        Span<byte> result = stackalloc byte[StatxSize];
        return statx(AtFdCwd, path, 0, StatxOwner, ref MemoryMarshal.GetReference(result)) == 0
            ? new(MemoryMarshal.Read<uint>(result[UidOffset..]), MemoryMarshal.Read<uint>(result[GidOffset..]))
            : null;
    }

    /// <summary>Checks whether a path leads to this process's standard output, as <c>/dev/stdout</c> does.</summary>
    public static bool IsStandardOutput(string path) =>
        OperatingSystem.IsLinux() && IdOf(AtFdCwd, path) is { } id && id == IdOf(1, "");

    /// <summary>Checks for a pipe, a device or an open descriptor, which a rename would only replace.</summary>
    public static bool MustBeWrittenInPlace(string path) =>
        OperatingSystem.IsLinux()
        && IdOf(AtFdCwd, path) is not null
        && Detect(path) is not LocalKind.Directory and var kind
        && (kind != LocalKind.File || IsDescriptor(path));

    /// <summary>Returns an error if an entry cannot be opened by the path that .NET reports, or else null.</summary>
    public static EosException? ValidateName(DirectoryInfo folder, FileSystemInfo entry)
    {
        if (entry.FullName.Length == 0)
            return new EosException(
                Errno.NameTooLong,
                $"{folder.FullName}: the paths of the entries in this directory are too long"
            );

        // The runtime replaces invalid UTF-8 with U+FFFD.
        var isGuess = entry.Name.Contains('\uFFFD') && !Path.Exists(entry.FullName) && entry.LinkTarget is null;
        return isGuess ? new EosException(Errno.Invalid, $"{entry.FullName}: the name is not valid UTF-8") : null;
    }

    /// <summary>Describes a file type for use in messages.</summary>
    public static string Text(this LocalKind kind) =>
        kind switch
        {
            LocalKind.Pipe => "a named pipe",
            LocalKind.Socket => "a socket",
            LocalKind.CharacterDevice or LocalKind.BlockDevice => "a device",
            LocalKind.Directory => "a directory",
            LocalKind.File => "a file",
            LocalKind.Link => "a symbolic link",
            _ => "of an unknown kind",
        };

    private static bool IsDescriptor(string path)
    {
        FileSystemInfo? file = new FileInfo(path);
        for (var links = 0; file is not null && links < MaxLinks; links++)
        {
            if (file.FullName.Split('/') is ["", "dev", "fd", _] or ["", "proc", .., "fd", _])
                return true;
            file = file.ResolveLinkTarget(returnFinalTarget: false);
        }
        return false;
    }

    /// <summary>Identifies the file at a path, or at the descriptor without one. Null if it is missing.</summary>
    private static (ulong Device, ulong Inode)? IdOf(int descriptor, string path)
    {
        Span<byte> result = stackalloc byte[StatxSize];
        return statx(descriptor, path, AtEmptyPath, StatxInode, ref MemoryMarshal.GetReference(result)) == 0
            ? (MemoryMarshal.Read<ulong>(result[DeviceOffset..]), MemoryMarshal.Read<ulong>(result[InodeOffset..]))
            : null;
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int directory, string path, int flags, uint mask, ref byte result);
}
