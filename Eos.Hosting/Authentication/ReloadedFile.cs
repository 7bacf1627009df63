using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>
/// Caches a parsed configuration file and reloads it when it changes. An invalid file leaves the old content in effect;
/// a missing file clears it. Both cases are logged once.
/// </summary>
/// <param name="read">Parses the file; throws <see cref="InvalidDataException"/> if it is invalid.</param>
internal sealed class ReloadedFile<T>(string path, Func<string, T> read, ILogger log)
    where T : class
{
    private readonly Lock _lock = new();
    private (string Target, DateTime Written, long Length, UnixFileMode Mode)? _lastFileState;
    private T? _content;

    /// <summary>The parsed content, or null if the file does not exist or has never been valid.</summary>
    public T? Content
    {
        get
        {
            lock (_lock)
            {
                var file = FindTarget();
                var now = file.Exists
                    ? (file.FullName, file.LastWriteTimeUtc, file.Length, file.UnixFileMode)
                    : default;
                if (now != _lastFileState)
                    Read(file.Exists);
                _lastFileState = now;
                return _content;
            }
        }
    }

    /// <summary>Resolves symbolic links, since a mounted secret's link does not change with the secret.</summary>
    private FileInfo FindTarget()
    {
        var file = new FileInfo(path);
        try
        {
            return file.LinkTarget is null ? file : (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)!;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return file; // Reading the file also fails, and logs the reason.
        }
    }

    private void Read(bool exists)
    {
        try
        {
            _content = exists ? read(path) : null;
            if (!exists)
                log.LogWarning("root://: the file {Path} does not exist", path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            log.LogWarning("root://: {Text}", e.Message);
        }
    }
}
