using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kv;

/// <summary>
/// Holds open a file that is about to be deleted or replaced, and then frees its blocks in steps. Freeing gigabytes at
/// once stalls every sync on the file system for seconds, including the log's.
/// </summary>
internal sealed class GradualDeletion(string path) : IDisposable
{
    private const long StepBytes = 32 << 20;

    /// <summary>The open file, or null if it is small or the system can't replace an open file.</summary>
    private readonly SafeFileHandle? _file =
        !OperatingSystem.IsWindows() && new FileInfo(path) is { Exists: true, Length: > StepBytes }
            ? File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite)
            : null;

    public static void Delete(string path)
    {
        using var deletion = new GradualDeletion(path);
        File.Delete(path);
        deletion.Free();
    }

    /// <summary>Truncates the file in steps. Call it only after the file has been unlinked.</summary>
    public void Free()
    {
        if (_file is null)
            return;
        for (var length = RandomAccess.GetLength(_file) - StepBytes; length > 0; length -= StepBytes)
        {
            RandomAccess.SetLength(_file, length);
            StableStorage.FlushFile(_file, path);
        }
    }

    public void Dispose() => _file?.Dispose();
}
