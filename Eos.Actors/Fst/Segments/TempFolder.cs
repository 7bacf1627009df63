using System.Collections.Concurrent;

namespace Eos.Fst;

/// <summary>
/// The folder <c>.eostemp</c> of a mount, with files that are being prepared, and removed segments that are still being
/// read. Whatever this process does not use is garbage. Thread-safe.
/// </summary>
internal sealed class TempFolder(IVolume real, string root)
{
    private readonly string _folder = Path.Combine(root, ".eostemp");
    private readonly ConcurrentDictionary<string, bool> _inUse = new(StringComparer.Ordinal);
    private long _lastNumber;
    private bool _mayHaveGarbage = true;

    /// <summary>Returns a path that does not exist yet.</summary>
    public Name Reserve()
    {
        if (!real.Exists(_folder))
            real.CreateFolder(_folder);
        while (true)
        {
            var path = $"{_folder}/{Interlocked.Increment(ref _lastNumber)}";
            if (!real.Exists(path) && _inUse.TryAdd(path, true))
                return new Name(this, path);
        }
    }

    /// <summary>Atomically replaces a file with a hard link. Returns false if the source can't be linked.</summary>
    public bool TryReplace(string path, string source)
    {
        using var link = Reserve();
        if (!real.TryLink(source, link.Path))
            return false;
        real.Move(link.Path, path);
        return true;
    }

    /// <summary>Leaves a path to <see cref="Clean"/>. Does not touch the disk.</summary>
    public void Release(string path)
    {
        _inUse.TryRemove(path, out _);
        Volatile.Write(ref _mayHaveGarbage, true);
    }

    /// <summary>Removes the garbage of this and of earlier runs.</summary>
    public void Clean()
    {
        if (!Interlocked.Exchange(ref _mayHaveGarbage, false))
            return;
        try
        {
            foreach (var (name, _) in real.Exists(_folder) ? real.List(_folder).ToList() : [])
                RemoveIfUnused($"{_folder}/{name}");
        }
        catch
        {
            Volatile.Write(ref _mayHaveGarbage, true);
            throw;
        }
    }

    private void RemoveIfUnused(string path)
    {
        if (!_inUse.TryAdd(path, true))
            return;
        using var garbage = new Name(this, path);
        garbage.Remove();
    }

    private void Remove(string path)
    {
        if (real.Stat(path) is { IsFolder: true })
            real.RemoveFolder(path);
        else
            real.Remove(path);
    }

    /// <summary>A path in the folder, which is in use until it is disposed.</summary>
    public sealed class Name(TempFolder folder, string path) : IDisposable
    {
        private bool _isKept;

        public string Path => path;

        /// <summary>Keeps the path in use until <see cref="Release"/>, and returns it.</summary>
        public string Keep()
        {
            _isKept = true;
            return path;
        }

        public void Remove() => folder.Remove(path);

        /// <summary>Removes the file and releases its path. A failure leaves it to <see cref="Clean"/>.</summary>
        public void Discard()
        {
            try
            {
                Remove();
            }
            catch (Exception failure) when (DiskFault.Covers(failure))
            {
                // The maintenance tries again, and reports the error.
            }
            Dispose();
        }

        public void Dispose()
        {
            if (!_isKept)
                folder.Release(path);
        }
    }
}
