using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Kv;

/// <summary>
/// Keeps the blocks of a file that is about to be deleted or replaced, to free them in steps afterward. A file system
/// that frees gigabytes at once stalls every sync on it for seconds, including those of the log.
/// </summary>
internal sealed class GradualDeletion(string path) : IDisposable
{
    private const long StepBytes = 32 << 20;

    /// <summary>Null: the file is small, or the system can't replace an open file.</summary>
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

    /// <summary>Destroys the contents, so call it only when the file has lost its name.</summary>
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
