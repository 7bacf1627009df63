using Eos.Kernel;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Files;

/// <summary>
/// A disk in memory that loses what is not synced, fills up, and fails any call. As in ext4 and XFS, changes of names
/// reach it in their order: a power cut leaves the first so many.
/// </summary>
internal sealed class SimDisk(Chances chances, IClock clock)
{
    public const string Root = "/disk";

    /// <summary>The folder of the first files.</summary>
    public const string Replicas = $"{Root}/00000000";

    private const long Plenty = 1L << 40;

    /// <summary>By path; a folder has no inode.</summary>
    private OrderedDictionary<string, SimInode?> _names = new() { [Root] = null };
    private readonly OrderedDictionary<string, SimInode?> _storedNames = new() { [Root] = null };
    private readonly List<NameChange> _journal = [];
    private long _capacity = Plenty;
    private int _boots;

    public Chances Chances => chances;

    public Instant Now => clock.Now;

    public Guid Boot => new(_boots, 0, 0, new byte[8]);

    /// <summary>The chance of each call to fail.</summary>
    public double Failing { get; set; }

    /// <summary>The next sync of a file with this in its path fails.</summary>
    public string? FailsSyncOf { get; set; }

    /// <summary>The part that the disk reports as used by other programs. It takes no room from files.</summary>
    public double ForeignShare { get; set; }

    /// <summary>Paths lead to <see cref="MountPoint"/>; files that are open stay.</summary>
    public bool IsUnmounted { get; set; }

    public SimDisk MountPoint => field ??= new SimDisk(chances, clock);

    /// <summary>Grows with each change, so that a check need not look again without one.</summary>
    public long Changes { get; set; }

    public IReadOnlyDictionary<string, SimInode?> Names => _names;

    /// <summary>No power cut changes the names of replicas.</summary>
    public bool HasStoredNames => !_journal.Any(change => IsIn(change.From, Replicas) || IsIn(change.To, Replicas));

    public long Free => _capacity == Plenty ? Plenty : Math.Max(0, _capacity - Used);

    private long Used => _names.Values.Sum(inode => inode?.Space ?? 0);

    /// <summary>Others take all space but so many bytes; null: they give it back.</summary>
    public void Leave(long? bytes) => _capacity = Used + bytes ?? Plenty;

    public void Add(string path, SimInode? inode) => Change(new NameChange(null, path, inode));

    public void Move(string from, string to) => Change(new NameChange(from, to, _names[from]));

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

    /// <summary>Changes any byte of a file. False: it has none.</summary>
    /// <param name="item">The part of it; null: all.</param>
    public bool Flip(string path, Eos.Fst.ItemPlace? item = null)
    {
        if (_names.GetValueOrDefault(path) is not { Length: > 0 } inode)
            return false;
        inode.Flip((item?.Offset ?? 0) + chances.Below(item?.Length ?? (int)inode.Length));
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

    private sealed record NameChange(string? From, string? To, SimInode? Inode)
    {
        public void ApplyTo(OrderedDictionary<string, SimInode?> names)
        {
            if (From is not null)
                names.Remove(From);
            if (To is not null)
                names[To] = Inode;
        }
    }
}
