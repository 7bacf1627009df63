using System.Collections.Immutable;
using System.Globalization;

namespace Eos.Fst;

/// <summary>
/// The folder of a file's segments, each named by its offset. All open handles of the file share one instance, so that
/// they follow its renames. Each of them disposes it once. Thread-safe.
/// </summary>
/// <param name="names">The lock for the names of the file's data.</param>
/// <param name="closed">Called under that lock when the last user has gone.</param>
internal sealed class SegmentFolder(
    IVolume real,
    TempFolder temp,
    FreeSpace space,
    Lock names,
    string path,
    Action<SegmentFolder> closed
) : IDisposable
{
    private const int NameLength = 16;

    private int _users = 1;

    public string Path { get; set; } = path;

    /// <summary>The offsets of the segments, in order. The first is 0, even if its file is lost.</summary>
    public ImmutableArray<long> Starts { get; private set; } =
    [.. real.List(path).Select(entry => ParseStart(entry.Name)).Where(start => start > 0).Append(0).Order()];

    public long Length
    {
        get
        {
            lock (names)
                return Starts[^1] + (real.Stat(PathOf(Path, Starts[^1]))?.Length ?? 0);
        }
    }

    public static string PathOf(string folder, long start) => $"{folder}/{start:x16}";

    /// <summary>Adds a user. The caller holds the lock.</summary>
    public void Use() => _users++;

    /// <summary>Returns the range of the segment that has the offset. The last segment has no end.</summary>
    public (long Start, long End) Find(long at)
    {
        var starts = Starts;
        var found = starts.BinarySearch(at);
        var next = found < 0 ? ~found : found + 1;
        return (starts[next - 1], next < starts.Length ? starts[next] : long.MaxValue);
    }

    public IVolumeFile Open(long start, FileAccess access)
    {
        lock (names)
            return access == FileAccess.Read
                ? real.Open(PathOf(Path, start), FileMode.Open, access, options: FileOptions.SequentialScan)
                : new LinkedFile(real, temp, space, names, () => PathOf(Path, start));
    }

    /// <summary>Adds a link to the source, or an empty segment if it is null. The caller holds the lock.</summary>
    public bool TryAdd(string? source, long at)
    {
        var segment = PathOf(Path, at);
        if (at == Starts[^1])
            return source is null || temp.TryReplace(segment, source);

        if (source is null)
            real.Open(segment, FileMode.CreateNew, FileAccess.Write).Dispose();
        else if (!real.TryLink(source, segment))
            return false;
        Starts = Starts.Add(at);
        return true;
    }

    /// <summary>Removes the segments that a file of this length does not need. A crash leaves no gap.</summary>
    public void RemoveFrom(long length)
    {
        lock (names)
        {
            while (Starts is [_, .., var last] && last >= length)
            {
                real.Remove(PathOf(Path, last));
                Starts = Starts[..^1];
            }
        }
    }

    public void Sync()
    {
        lock (names)
            real.SyncFolder(Path);
    }

    public void Dispose()
    {
        lock (names)
        {
            if (--_users == 0)
                closed(this);
        }
    }

    /// <summary>Returns -1 if the name is not that of a segment.</summary>
    private static long ParseStart(string name) =>
        name.Length == NameLength
        && long.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var start)
            ? start
            : -1;
}
