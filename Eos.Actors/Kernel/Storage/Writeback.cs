using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kernel;

/// <summary>
/// Sends a large file to its disk while it is being written. Otherwise Linux collects gigabytes and writes them at
/// once, which stalls every sync on that disk for seconds, including those of the Raft log.
/// </summary>
/// <remarks>It neither waits nor consumes write errors, so the writer's final sync still reports them.</remarks>
/// <param name="file">Returns the open file, which this class does not close.</param>
internal sealed partial class Writeback(Func<SafeFileHandle> file)
{
    public const int StepBytes = 4 << 20;

    private const uint StartWriting = 2; // SYNC_FILE_RANGE_WRITE

    private long _pendingBytes;

    public static void Start(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux())
            _ = sync_file_range(file, 0, 0, StartWriting);
    }

    /// <summary>Call it after each write.</summary>
    public void Add(long bytes)
    {
        _pendingBytes += bytes;
        if (_pendingBytes < StepBytes)
            return;

        _pendingBytes = 0;
        try
        {
            Start(file());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The write has succeeded, so a file that can't be opened now must not fail it.
        }
    }

    [LibraryImport("libc")]
    private static partial int sync_file_range(SafeFileHandle file, long offset, long length, uint flags);
}
