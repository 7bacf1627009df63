using System.Collections.Concurrent;
using Eos.Api;

namespace Eos.Client;

/// <summary>Names what a restore from a backup has not brought back. Thread-safe.</summary>
/// <param name="write">Receives each line. It is called by one thread at a time.</param>
internal sealed class RestoreLog(Action<string> write)
{
    private readonly Lock _gate = new();

    /// <summary>For each file with hard links, null once its home is restored, or else one of its paths.</summary>
    private readonly ConcurrentDictionary<ulong, string?> _homeless = [];

    private long _restored,
        _failed,
        _otherLayouts;

    public long Restored => _restored;

    public long Failed => _failed;

    /// <summary>Names an entry that the backup has, but that is not in place.</summary>
    public void Fail(string path, string text)
    {
        Interlocked.Increment(ref _failed);
        Write($"error: {path}: {text}");
    }

    public void Note(string path, string text) => Write($"note: {path}: {text}");

    public void OfferShares(string path, string[] ids)
    {
        if (ids.Length > 0)
            Note(path, $"was shared; its owner can run 'eos share resume' with {string.Join(" or ", ids)}");
    }

    /// <param name="staged">The file as it was restored, if it has one.</param>
    public void Succeed(string path, BackupEntry entry, BackupEntry? staged)
    {
        Interlocked.Increment(ref _restored);
        if (staged is not null && staged.Layout != entry.Layout)
            Interlocked.Increment(ref _otherLayouts);
        if (entry.Link is { IsHome: true } home)
            _homeless[home.File] = null;
        else if (entry.Link is { } link)
            _homeless.TryAdd(link.File, path);
    }

    /// <summary>Writes the notes that depend on the whole restore.</summary>
    public void Finish(string path)
    {
        foreach (var link in _homeless.Values.OfType<string>().Order(StringComparer.Ordinal))
            Note(link, "is now private, because it was a hard link to a file in a directory that was not restored");
        if (_otherLayouts > 0)
            Note(path, $"{_otherLayouts} files have another layout than before; 'eos convert' changes it");
    }

    private void Write(string line)
    {
        lock (_gate)
            write(line);
    }
}
