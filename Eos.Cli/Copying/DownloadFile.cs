using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>Creates the temporary file of a download, which is private if its source or its target is.</summary>
internal static partial class DownloadFile
{
    /// <param name="target">The path to which the file will be renamed.</param>
    /// <param name="sourceMode">The mode of the source, or null if it is unknown.</param>
    public static FileStream Create(string path, string target, uint? sourceMode, FileShare share)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Share = share,
            BufferSize = 1,
            Options = FileOptions.Asynchronous,
        };
        File.Delete(path); // A leftover of an earlier process would keep its mode.
        if (OperatingSystem.IsWindows())
            return new FileStream(path, options);

        var targetMode = File.Exists(target) ? (uint?)File.GetUnixFileMode(target) : null;
        if (IsPrivate(sourceMode) || IsPrivate(targetMode))
            options.UnixCreateMode = (UnixFileMode)Modes.OwnerReadWrite;
        var file = new FileStream(path, options);
        if (OperatingSystem.IsLinux() && IsPrivate(targetMode) && !IsPrivate(sourceMode))
            CopyAccess(target, path);
        return file;
    }

    private static bool IsPrivate(uint? mode) => (mode & Modes.OthersRead) == 0;

    /// <summary>Copies the owner and the mode, if the caller may set that owner and the mode says who reads.</summary>
    [SupportedOSPlatform("linux")]
    private static void CopyAccess(string from, string to)
    {
        var hasAcl = HasAcl(from) || HasAcl(to);
        if (!hasAcl && LocalKinds.OwnerOf(from) is { } owner && chown(to, owner.Uid, owner.Gid) == 0)
            File.SetUnixFileMode(to, File.GetUnixFileMode(from) & (UnixFileMode)Modes.Permissions);
    }

    private static bool HasAcl(string path) => getxattr(path, "system.posix_acl_access", 0, 0) > 0;

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int chown(string path, uint uid, uint gid);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint getxattr(string path, string name, nint value, nuint size);
}
