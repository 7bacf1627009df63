using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>
/// What a file of an administrator says, read again when it has changed. A file that is wrong changes nothing; one that
/// is missing says nothing. The log tells of both, once.
/// </summary>
/// <param name="read">Throws <see cref="InvalidDataException"/> for a file that is wrong.</param>
internal sealed class ReloadedFile<T>(string path, Func<string, T> read, ILogger log)
    where T : class
{
    private readonly Lock _reading = new();
    private (string Target, DateTime Written, long Length, UnixFileMode Mode)? _seen;
    private T? _content;

    /// <summary>Null: there is no such file, or it has never been right.</summary>
    public T? Content
    {
        get
        {
            lock (_reading)
            {
                var file = FindTarget();
                var now = file.Exists
                    ? (file.FullName, file.LastWriteTimeUtc, file.Length, file.UnixFileMode)
                    : default;
                if (now != _seen)
                    Read(file.Exists);
                _seen = now;
                return _content;
            }
        }
    }

    /// <summary>Mounted secrets are symbolic links, which stay as they are when the file behind them changes.</summary>
    private FileInfo FindTarget()
    {
        var file = new FileInfo(path);
        try
        {
            return file.LinkTarget is null ? file : (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)!;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return file; // reading it fails too, and logs the reason
        }
    }

    private void Read(bool exists)
    {
        try
        {
            _content = exists ? read(path) : null;
            if (!exists)
                log.LogWarning("root://: there is no file {Path}", path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            log.LogWarning("root://: {Text}", e.Message);
        }
    }
}
