using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Eos.Kernel;
using static Eos.Fst.DiskFault;

namespace Eos.Fst;

/// <summary>Identifies a <see cref="Api.Fill"/> on its target.</summary>
internal readonly record struct FillKey(FileId File, OpId Fill);

/// <summary>
/// Stores the fills that target a mount, each in a folder of <c>.eosfills</c>, where nothing takes them for replicas.
/// All failures are thrown as <see cref="DiskFault"/>. Thread-safe.
/// </summary>
internal sealed class FolderFills(FolderDisk disk)
{
    /// <summary>The file that marks a copy as complete. It holds the id of the directory.</summary>
    private const string CompleteMark = "complete";

    private readonly Dictionary<FillKey, (SemaphoreSlim Lock, int Users)> _locks = [];

    /// <summary>The fills whose folders this process has synced.</summary>
    private readonly ConcurrentDictionary<FillKey, bool> _durable = new();

    private string Root => Path.Combine(disk.Root, ".eosfills");

    /// <summary>Takes the lock under which an update enters the log, and under which the copy is completed.</summary>
    public async Task<T> RunLockedAsync<T>(FillKey key, Func<Task<T>> work, CancellationToken cancel)
    {
        var held = CountUser(key, 1);
        try
        {
            await held.WaitAsync(cancel);
            try
            {
                return await work();
            }
            finally
            {
                held.Release();
            }
        }
        finally
        {
            CountUser(key, -1);
        }
    }

    /// <summary>Checks whether the fill has produced its replica, which takes further updates like any other.</summary>
    public bool IsComplete(FillKey key) => Guard(() => disk.Volume.Exists(PathOf(key, CompleteMark)));

    /// <summary>Starts to log an update. Throws EBUSY if the open has been logged before.</summary>
    public FillLogWriter BeginUpdate(FillKey key, LoggedUpdate update) =>
        Guard(() =>
        {
            MakeFolder(key);
            var path = PathOf(key, update.Name);
            return disk.Volume.Exists(path)
                ? throw new DiskFault(Errno.Busy, $"open {update.Open} is already being written")
                : new FillLogWriter(disk, path, update.Generation);
        });

    public FillData BeginCopy(FillKey key, ChecksumType sum) =>
        Guard(() =>
        {
            MakeFolder(key);
            disk.Writer.MakeFolder(key.File);
            return new FillData(disk, key.File, PathOf(key, "data"), sum);
        });

    /// <summary>Creates a temporary file, which is removed with the fill.</summary>
    public IVolumeFile CreateFile(FillKey key, string name) =>
        Guard(() =>
        {
            MakeFolder(key);
            return disk.Volume.Open(PathOf(key, name), FileMode.Create, FileAccess.Write);
        });

    /// <summary>Writes to a file of <see cref="CreateFile"/>, unless that would use the headroom.</summary>
    public void Write(IVolumeFile file, ReadOnlyMemory<byte> bytes, long at)
    {
        disk.FreeSpace.Reserve(() => (ulong)bytes.Length, () => { });
        Guard(() => file.Write(bytes.Span, at));
    }

    public List<LoggedUpdate> ListUpdates(FillKey key) =>
        [.. NamesIn(FolderOf(key)).Select(LoggedUpdate.Parse).OfType<LoggedUpdate>()];

    /// <summary>Durably records that the finalized replica of the file is this fill's copy.</summary>
    public void MarkComplete(FillKey key, DirectoryId directory) =>
        Guard(() =>
        {
            disk.Volume.SyncFolder(disk.Paths.FolderOf(key.File));
            var text = directory.Value.ToString(CultureInfo.InvariantCulture);
            disk.Volume.WriteFile(PathOf(key, CompleteMark), Encoding.ASCII.GetBytes(text));
            disk.CheckLabel();
        });

    /// <summary>
    /// Returns the file's directory as the fill last saw it, or null if it has stored nothing durable.
    /// </summary>
    public DirectoryId? FindDirectory(FillKey key) =>
        Guard(() => disk.Volume.ReadFile(PathOf(key, CompleteMark))) is { } mark
        && Digits.TryParse(Encoding.ASCII.GetString(mark), out ulong id)
            ? new DirectoryId(id)
            : ListUpdates(key).MaxBy(update => update.Generation)?.Directory;

    public List<FillKey> List() =>
        [
            .. from name in NamesIn(Root)
            let parts = name.Split('.')
            let fill = parts.Length == 2 ? LoggedUpdate.ParseOp(parts[1]) : null
            where fill is not null && parts[0].Length is > 0 and <= 16 && parts[0].All(char.IsAsciiHexDigit)
            select new FillKey(new FileId(Convert.ToUInt64(parts[0], 16)), fill.Value),
        ];

    public void Remove(FillKey key) =>
        Guard(() =>
        {
            _durable.TryRemove(key, out _);
            if (disk.Volume.Exists(FolderOf(key)))
                disk.Volume.RemoveFolder(FolderOf(key));
        });

    /// <summary>Removes the fills of files that are being deleted.</summary>
    public void Delete(IReadOnlyCollection<FileId> files) =>
        List().FindAll(key => files.Contains(key.File)).ForEach(Remove);

    /// <summary>Removes a file without throwing, as a transfer must end even if the disk fails.</summary>
    public void Abandon(string path)
    {
        try
        {
            disk.Volume.Remove(path);
        }
        catch (Exception failure) when (Covers(failure))
        {
            // The file is removed with its folder.
        }
    }

    public string PathOf(FillKey key, string name) => Path.Combine(FolderOf(key), name);

    private string FolderOf(FillKey key) => Path.Combine(Root, $"{key.File}.{LoggedUpdate.NameOf(key.Fill)}");

    private List<string> NamesIn(string folder) =>
        Guard(() => disk.Volume.Exists(folder) ? disk.Volume.List(folder).Select(entry => entry.Name).ToList() : []);

    /// <remarks>An existing folder is synced too, because an earlier attempt may have failed to do that.</remarks>
    private void MakeFolder(FillKey key)
    {
        disk.CheckLabel();
        if (!_durable.ContainsKey(key) || !disk.Volume.Exists(FolderOf(key)))
        {
            disk.Volume.CreateFolder(Root);
            disk.Volume.CreateFolder(FolderOf(key));
            disk.Volume.SyncFolder(Root);
            disk.Volume.SyncFolder(disk.Root);
            _durable[key] = true;
        }
    }

    private SemaphoreSlim CountUser(FillKey key, int change)
    {
        lock (_locks)
        {
            var (held, users) = _locks.TryGetValue(key, out var known) ? known : (new SemaphoreSlim(1), 0);
            if (users + change == 0)
                _locks.Remove(key);
            else
                _locks[key] = (held, users + change);
            return held;
        }
    }
}
