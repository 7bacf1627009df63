using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kernel;

/// <summary>
/// Makes files and folders durable against power loss, and reports any failure to do so. Product code never uses
/// <c>RandomAccess.FlushToDisk</c> or <c>FileStream.Flush(true)</c>, because they return normally when fsync fails.
/// </summary>
/// <remarks>
/// Linux reports a lost write once and then treats the data as written, so the next fsync of the file succeeds although
/// the data is not on disk. On ext4, even rewriting the same data at the same offset is silently lost while the failed
/// pages are cached, because their allocated space stays marked as unwritten. After a failure, write to a new file or
/// call <see cref="Forget(string)"/> first.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class StableStorage
{
    /// <summary>F_FULLFSYNC on macOS, where fsync leaves data in the drive's cache.</summary>
    private const int FullFsync = 51;

    /// <summary>The suffix of a temporary file that will replace another file.</summary>
    public const string NewSuffix = ".new";

    private const int BadHandle = 9;
    private const int AdviseDontNeed = 4;
    private const int CopySize = 1 << 20;

    /// <summary>EINTR.</summary>
    private const int Interrupted = 4;

    private const int CloseOnExec = 0x80000;
    private const int DirectoryOnly = 0x10000;
    private const int DirectoryOnlyArm = 0x4000;

    /// <summary>Syncs the data and size of an open file to stable storage.</summary>
    /// <param name="path">The path for error messages.</param>
    /// <exception cref="IOException">
    /// The HResult is the errno. The data may be lost; write it to a new file or discard it.
    /// </exception>
    public static void FlushFile(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsWindows())
        {
#pragma warning disable RS0030 // it does report errors on Windows
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
            return;
        }
        var added = false;
        try
        {
            file.DangerousAddRef(ref added);
            Flush((int)file.DangerousGetHandle(), path);
        }
        finally
        {
            if (added)
                file.DangerousRelease();
        }
    }

    /// <summary>Like <see cref="FlushFile"/>, but the file's times may be lost.</summary>
    internal static void FlushData(SafeFileHandle file, string path)
    {
        if (!OperatingSystem.IsLinux())
        {
            FlushFile(file, path);
            return;
        }

        using var absence = WorkQueue.EnterBlockingSection();
        while (fdatasync(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw LastError(path);
        }
    }

    /// <summary>
    /// Syncs a folder's entries to stable storage. Does nothing except on Linux, or if the folder is unreadable or its
    /// file system cannot sync folders.
    /// </summary>
    /// <exception cref="IOException">The HResult is the errno.</exception>
    public static void FlushFolder(string path)
    {
        if (!OperatingSystem.IsLinux())
            return;
        var isArm = RuntimeInformation.ProcessArchitecture is Architecture.Arm64 or Architecture.Arm;
        var handle = open(path, CloseOnExec | (isArm ? DirectoryOnlyArm : DirectoryOnly));
        if (handle < 0 && Marshal.GetLastPInvokeError() == (int)Errno.AccessDenied)
            return;
        if (handle < 0)
            throw LastError(path);
        try
        {
            Flush(handle, path);
        }
        catch (IOException failure) when (failure.HResult is (int)Errno.Invalid or BadHandle)
        {
            // The file system does not support syncing folders.
        }
        finally
        {
            _ = close(handle);
        }
    }

    /// <summary>Creates a folder and any missing parents, and syncs its name, even if it already existed.</summary>
    /// <exception cref="IOException">The folder does not exist, or its name may not be durable.</exception>
    public static void CreateFolder(string path)
    {
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) is not { } above)
            return;
        var isNew = !Directory.Exists(path);
        if (isNew && !Directory.Exists(above))
            CreateFolder(above);
        if (isNew)
            Directory.CreateDirectory(path);
        try
        {
            FlushFolder(above);
        }
        catch (IOException) when (isNew && !Directory.EnumerateFileSystemEntries(path).Any())
        {
            Directory.Delete(path);
            throw;
        }
    }

    /// <summary>
    /// Replaces a file's contents atomically and durably. After a power loss, it has the old or the new contents.
    /// </summary>
    /// <exception cref="IOException">The file has either the old or the new contents.</exception>
    public static void WriteFile(string path, ReadOnlySpan<byte> bytes)
    {
        var fresh = path + NewSuffix;
        try
        {
            using (var handle = File.OpenHandle(fresh, FileMode.Create, FileAccess.Write))
            {
                RandomAccess.Write(handle, bytes, 0);
                FlushFile(handle, fresh);
            }
            File.Move(fresh, path, overwrite: true);
        }
        catch
        {
            File.Delete(fresh);
            throw;
        }
        FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>
    /// Drops a file's cached pages, for use after an fsync may have failed. The file is opened and closed, which
    /// releases all of this process's locks on it.
    /// </summary>
    public static void Forget(string path)
    {
        if (!OperatingSystem.IsLinux())
            return;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        DropCache(file);
        LostBlocks.Clear(path);
    }

    /// <summary>Drops the cached pages of an open file. Does nothing except on Linux.</summary>
    internal static void DropCache(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux())
            return;
        // Only clean pages can be dropped. Later reads show whether the sync succeeded.
        _ = fsync(file);
        _ = posix_fadvise(file, 0, 0, AdviseDontNeed);
    }

    /// <summary>
    /// Rewrites a file with its on-disk contents and syncs it, so that it can be written again after a failed fsync.
    /// There must be no other writer.
    /// </summary>
    /// <exception cref="IOException">Data that was already durable is unaffected.</exception>
    public static void WriteAgain(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Forget(path);
        var buffer = new byte[CopySize];
        for (long at = 0; RandomAccess.Read(file, buffer, at) is var read and > 0; at += read)
            RandomAccess.Write(file, buffer.AsSpan(0, read), at);
        FlushFile(file, path);
    }

    private static void Flush(int handle, string path)
    {
        using var absence = WorkQueue.EnterBlockingSection();
        if (OperatingSystem.IsMacOS() && fcntl(handle, FullFsync) == 0)
            return; // Otherwise use fsync, the only call that some file systems support.
        while (fsync(handle) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw LastError(path);
        }
    }

    private static IOException LastError(string path)
    {
        var error = (Errno)Marshal.GetLastPInvokeError();
        return new IOException($"{path}: {error.Text()}", (int)error);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(int handle);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle file);

    [LibraryImport("libc")]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(int handle, int command);

    [LibraryImport("libc")]
    private static partial int close(int handle);
}
