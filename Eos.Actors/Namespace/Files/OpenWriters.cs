using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// The files of one directory that open writers have made longer, and where. It is never stored: the data servers say
/// it again and again.
/// </summary>
internal sealed class OpenWriters
{
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(45);

    private readonly Dictionary<FileId, (FsId Fs, Instant Until)> _noted = [];
    private Instant _nextSweep;

    /// <summary>Learns from an answer that names a writer, and completes one that does not.</summary>
    public Found Exchange(Found found, Instant now)
    {
        if (found.Entry is not FileEntry { File.Id: var file })
            return found;
        if (_nextSweep <= now)
            Sweep(now);
        if (found.Writer is { } fs)
            _noted[file] = (fs, now + Life);
        return _noted.TryGetValue(file, out var noted) && noted.Until > now ? found with { Writer = noted.Fs } : found;
    }

    private void Sweep(Instant now)
    {
        _nextSweep = now + Life;
        foreach (var (file, _) in _noted.Where(noted => noted.Value.Until <= now).ToList())
            _noted.Remove(file);
    }
}
