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

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int directory, string path, int flags, uint mask, ref byte result);
}
