using Eos.Kernel;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Files;

/// <summary>The blocks of a simulated disk that are copied when they are overwritten.</summary>
public enum SimSharing
{
    /// <summary>None, as on ext4.</summary>
    None,

    /// <summary>Those of clones, as on XFS.</summary>
    Clones,

    /// <summary>All that were synced, as on Btrfs.</summary>
    All,
}

/// <summary>
/// An in-memory disk that loses unsynced data, fills up, and can fail any call. As in ext4 and XFS, name changes are
/// persisted in order, so a power cut preserves a prefix of them.
/// </summary>
internal sealed class SimDisk(SimRandom chances, IClock clock)
{
    public const string Root = "/disk";

    /// <summary>The folder that holds the files with the lowest ids.</summary>
    public const string Replicas = $"{Root}/00000000";

    private const long Plenty = 1L << 40;

    /// <summary>The inodes by path; null for a folder.</summary>
    private OrderedDictionary<string, SimInode?> _names = new() { [Root] = null };
    private readonly OrderedDictionary<string, SimInode?> _storedNames = new() { [Root] = null };
    private readonly List<NameChange> _journal = [];
    private long _capacity = Plenty;
    private int _boots;

    public SimRandom Chances => chances;

    public Instant Now => clock.Now;

    public Guid Boot => new(_boots, 0, 0, new byte[8]);

    /// <summary>The probability that a call fails.</summary>
    public double FailureProbability { get; set; }

    /// <summary>The next sync of a file whose path contains this text fails.</summary>
    public string? FailsSyncOf { get; set; }

    /// <summary>The fraction of the disk reported as used by other programs. It does not limit writes.</summary>
    public double ForeignShare { get; set; }

    /// <summary>Whether paths resolve to <see cref="MountPoint"/> instead. Open files remain usable.</summary>
    public bool IsUnmounted { get; set; }

    public SimDisk MountPoint => field ??= new SimDisk(chances, clock);

    public SimSharing Sharing { get; set; }

    /// <summary>The space of shared pages. It is never freed, as if a snapshot kept each of them.</summary>
    public long SharedBytes { get; set; }

    /// <summary>A change counter, which lets checks cache their results.</summary>
    public long Changes { get; set; }

    /// <summary>The number of files and folders that were synced.</summary>
    public int Syncs { get; set; }

    /// <summary>The number of system calls that wrote to a file.</summary>
    public int Writes { get; set; }

    public long BytesWritten { get; set; }

    public long BytesRead { get; set; }

    public IReadOnlyDictionary<string, SimInode?> Names => _names;

    /// <summary>Whether all name changes of replicas are durable, so that a power cut would not undo them.</summary>
    public bool HasStoredNames => !_journal.Any(change => IsIn(change.From, Replicas) || IsIn(change.To, Replicas));

    public long Free => _capacity == Plenty ? Plenty : Math.Max(0, _capacity - Used);

    private long Used => SharedBytes + _names.Values.Distinct().Sum(inode => inode?.Space ?? 0);

    /// <summary>Limits the free space to the given number of bytes, or removes the limit if null.</summary>
    public void LimitFreeSpace(long? bytes) => _capacity = Used + bytes ?? Plenty;

    public void Add(string path, SimInode? inode) => Change(new NameChange(null, path, inode));

    public void Move(string from, string to) => Change(new NameChange(from, to, _names[from]));

    public void Exchange(string first, string second) => Change(new NameChange(first, second, null, IsExchange: true));

    public void Remove(string path) => Change(new NameChange(path, null, null));

    public void SyncFolder(string folder) =>
        Store(1 + _journal.FindLastIndex(change => IsIn(change.From, folder) || IsIn(change.To, folder)));

    public void CutPower()
    {
        _boots++;
        Changes++;
        Store(chances.Below(_journal.Count + 1));
        _journal.Clear();
        _names = new(_storedNames);
        foreach (var inode in _names.Values)
            inode?.CutPower(chances);
    }

    /// <summary>Corrupts a random byte of a file. Returns false if the file is missing or empty.</summary>
    /// <param name="item">The range to corrupt, or null for the whole file.</param>
    /// <param name="sparedFrom">The offset from which a byte is left intact, or null for none.</param>
    public bool Flip(string path, Eos.Fst.ItemPlace? item = null, long? sparedFrom = null)
    {
        if (_names.GetValueOrDefault(path) is not { Length: > 0 } inode)
            return false;
        var at = (item?.Offset ?? 0) + chances.Below(item?.Length ?? (int)inode.Length);
        if (!inode.HasSector(at) || at >= sparedFrom)
            return false;
        inode.Flip(at);
        Changes++;
        return true;
    }

    public static bool IsIn(string? path, string folder) =>
        path is not null && Path.GetDirectoryName(path.AsSpan()).SequenceEqual(folder);

    private void Change(NameChange change)
    {
        change.ApplyTo(_names);
        _journal.Add(change);
        Changes++;
    }

    private void Store(int count)
    {
        foreach (var change in _journal.Take(count))
            change.ApplyTo(_storedNames);
        _journal.RemoveRange(0, count);
    }

    private sealed record NameChange(string? From, string? To, SimInode? Inode, bool IsExchange = false)
    {
        public void ApplyTo(OrderedDictionary<string, SimInode?> names)
        {
            if (From is not null && To is not null && Inode is null)
            {
                foreach (var (path, inode) in Take(names, From, To).Concat(IsExchange ? Take(names, To, From) : []))
                    names[path] = inode;
                return;
            }
            if (From is not null)
                names.Remove(From);
            if (To is not null)
                names[To] = Inode;
        }

        /// <summary>Removes a name and all below it, and returns them with their new paths.</summary>
        private static List<(string, SimInode?)> Take(
            OrderedDictionary<string, SimInode?> names,
            string from,
            string to
        )
        {
            var taken = names.Where(name => name.Key == from || IsIn(name.Key, from)).ToList();
            taken.ForEach(name => names.Remove(name.Key));
            return taken.ConvertAll(name => (to + name.Key[from.Length..], name.Value));
        }
    }
}
