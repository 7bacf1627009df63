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
    /// <summary>macOS: fsync leaves bytes in the drive's cache, this command writes them through.</summary>
    private const int FullFsync = 51;

    /// <summary>Ends the name of what is being written and shall take another file's place.</summary>
    public const string NewSuffix = ".new";

    private const int BadHandle = 9;
    private const int DoNotNeed = 4;
    private const int CopySize = 1 << 20;

    /// <summary>EINTR. No operation of ours ends with it, so it is no <see cref="Errno"/>.</summary>
    private const int Interrupted = 4;

    private const int CloseOnExec = 0x80000;
    private const int DirectoryOnly = 0x10000;
    private const int DirectoryOnlyArm = 0x4000;

    /// <summary>Returns when the bytes and the size of an open file are on stable storage.</summary>
    /// <param name="file">The open file.</param>
    /// <param name="path">Named in the error.</param>
    /// <exception cref="IOException">Its HResult is the errno. The file's bytes may be lost then: write them to a
    ///     new file, or give them up.</exception>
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

    /// <summary>
    /// Returns when the names in a folder are on stable storage. Does nothing where the system is not Linux, and where
    /// a folder can't be synced at all: it may not be read, or its file system knows no such call.
    /// </summary>
    /// <exception cref="IOException">Its HResult is the errno.</exception>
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
            // a file system without syncing of folders
        }
        finally
        {
            _ = close(handle);
        }
    }

    /// <summary>
    /// Makes a folder, and those above it that are missing. Its name is on stable storage when this returns, also if it
    /// was there.
    /// </summary>
    /// <exception cref="IOException">It is not there then, or its name may be lost.</exception>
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
    /// Gives a file these bytes, on stable storage when this returns. After a power cut in between it has them or those
    /// of before.
    /// </summary>
    /// <exception cref="IOException">It has the one or the other.</exception>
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
    /// Has a file's bytes read from the disk from now on, not from the system's memory: for a file of which an fsync
    /// may have failed. Closing it here ends all locks that this process has on it.
    /// </summary>
    public static void Forget(string path)
    {
        if (!OperatingSystem.IsLinux())
            return;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        DropCache(file);
        LostBlocks.Clear(path);
    }

    /// <summary>Has the bytes of an open file read from the disk from now on. Does nothing except on Linux.</summary>
    internal static void DropCache(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux())
            return;
        // Only what is not about to be written can be forgotten; whether that write succeeds shows in what is read.
        _ = fsync(file);
        _ = posix_fadvise(file, 0, 0, DoNotNeed);
    }

    /// <summary>
    /// Writes the bytes of a file that the disk has over themselves, and returns when they are on stable storage: for a
    /// file of which an fsync may have failed, and that shall be written on. Nobody else may write to it meanwhile.
    /// </summary>
    /// <exception cref="IOException">What was on stable storage still is.</exception>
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
        using var absence = WorkQueue.StepAside();
        if (OperatingSystem.IsMacOS() && fcntl(handle, FullFsync) == 0)
            return; // some file systems know only fsync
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

    [LibraryImport("libc")]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(int handle, int command);

    [LibraryImport("libc")]
    private static partial int close(int handle);
}
