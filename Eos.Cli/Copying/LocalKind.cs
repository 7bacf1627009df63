using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>
/// What a local path leads to, symbolic links followed. The numbers are those of the type in `st_mode`.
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
/// Asks the C library for the kind of a path: .NET does not tell a pipe from a file, and to open one waits for whoever
/// writes into it.
/// </summary>
internal static partial class LocalKinds
{
    /// <summary>
    /// `AT_FDCWD`, `STATX_TYPE`, and in `struct statx`, which is the same on all machines, where the mode is.
    /// </summary>
    private const int Here = -100;
    private const uint TypeOnly = 1;
    private const int Size = 256,
        ModeOffset = 28;

    /// <summary>ENOENT: it is not there, or leads nowhere. ELOOP: a symbolic link that leads to itself.</summary>
    public static LocalKind Detect(string path)
    {
        if (!OperatingSystem.IsLinux())
            return Directory.Exists(path) ? LocalKind.Directory : LocalKind.File;
        Span<byte> result = stackalloc byte[Size];
        if (statx(Here, path, 0, TypeOnly, ref MemoryMarshal.GetReference(result)) == 0)
            return (LocalKind)(MemoryMarshal.Read<ushort>(result[ModeOffset..]) >> 12);
        var why = (Errno)Marshal.GetLastPInvokeError();
        throw new EosException(why, $"{path}: {why.Text()}");
    }

    /// <summary>Why an entry of a folder can't be opened by the path that the runtime gives it; null: it can.</summary>
    public static EosException? WhyNameless(DirectoryInfo folder, FileSystemInfo entry)
    {
        if (entry.FullName.Length == 0)
            return new EosException(Errno.NameTooLong, $"{folder.FullName}: the paths of what is in it are too long");

        // U+FFFD stands for bytes that are no text
        var isGuess = entry.Name.Contains('\uFFFD') && !Path.Exists(entry.FullName) && entry.LinkTarget is null;
        return isGuess ? new EosException(Errno.Invalid, $"{entry.FullName}: the name is not valid UTF-8") : null;
    }

    /// <summary>For people.</summary>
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
