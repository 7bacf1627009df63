using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kernel;

/// <summary>
/// Sends a large file to its disk while it is being written. Otherwise Linux collects gigabytes and writes them at
/// once, which stalls every sync on that disk for seconds, including those of the Raft log.
/// </summary>
/// <remarks>It does not wait, so the writer must still sync the file.</remarks>
/// <param name="file">Returns the open file, which this class does not close.</param>
internal sealed partial class Writeback(Func<SafeFileHandle> file)
{
    public const int StepBytes = 4 << 20;

    private const uint StartWriting = 2; // SYNC_FILE_RANGE_WRITE

    private long _pendingBytes;

    /// <exception cref="IOException">Data may be lost, and a later sync may not report the loss.</exception>
    public static void Start(SafeFileHandle file)
    {
        // The exception has no errno, because SQLite would retry after ENOSPC as if nothing were lost.
        if (TryStart(file, 0, 0) is { } error)
            throw new IOException($"data could not be written to the disk: {error.Text()}");
    }

    /// <param name="length">The number of bytes, or 0 for the rest of the file.</param>
    /// <returns>An error that may mean data loss, or null if writeback has started or is not supported.</returns>
    public static Errno? TryStart(SafeFileHandle file, long offset, long length)
    {
        if (!OperatingSystem.IsLinux() || sync_file_range(file, offset, length, StartWriting) == 0)
            return null;

        var error = (Errno)Marshal.GetLastPInvokeError();
        return error is Errno.InputOutput or Errno.NoSpace or Errno.QuotaExceeded ? error : null;
    }

    /// <summary>Counts written bytes. Call it after each write.</summary>
    public void Add(long bytes)
    {
        _pendingBytes += bytes;
        if (_pendingBytes < StepBytes)
            return;

        _pendingBytes = 0;
        if (TryOpen() is { } handle)
            Start(handle);
    }

    private SafeFileHandle? TryOpen()
    {
        try
        {
            return file();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The write has succeeded, so a failure to open the file must not fail it.
            return null;
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int sync_file_range(SafeFileHandle file, long offset, long length, uint flags);
}
