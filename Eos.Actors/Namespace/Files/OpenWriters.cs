using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Tracks which filesystems hold uncommitted appends to the files of one directory. The data is never persisted,
/// because the data servers report it periodically.
/// </summary>
internal sealed class OpenWriters
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(45);

    private readonly Dictionary<FileId, (FsId Fs, Instant Until)> _writers = [];
    private Instant _nextSweep;

    /// <summary>Records the writer if the reply names one, and otherwise adds the known writer to it.</summary>
    public Found RecordOrFill(Found found, Instant now)
    {
        if (found.Entry is not FileEntry { File.Id: var file })
            return found;
        if (_nextSweep <= now)
            Sweep(now);
        if (found.Writer is { } fs)
            _writers[file] = (fs, now + Lifetime);
        return _writers.TryGetValue(file, out var noted) && noted.Until > now
            ? found with
            {
                Writer = noted.Fs,
            }
            : found;
    }

    private void Sweep(Instant now)
    {
        _nextSweep = now + Lifetime;
        foreach (var (file, _) in _writers.Where(noted => noted.Value.Until <= now).ToList())
            _writers.Remove(file);
    }
}
