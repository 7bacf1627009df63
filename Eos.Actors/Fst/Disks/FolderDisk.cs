using System.Collections.Concurrent;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Stores replicas in a folder of the operating system.</summary>
/// <remarks>
/// docs/internals/data-path.md lists its files. The record of an open marks its data as complete. Keeping an upload
/// renames the data first and the record second. A crash in between leaves the open's record without its data, which
/// shows that the file's data belongs to that open.
/// </remarks>
public sealed partial class FolderDisk(string root) : IDisk
{
    internal const string UuidLabel = ".eosfsuuid";

    private const string IdLabel = ".eosfsid",
        Orphans = ".eosorphans";
    private const string PartSuffix = ".part",
        PagesSuffix = ".pages",
        RoomSuffix = ".room",
        RecordSuffix = ".rec";
    private const string NewSuffix = StableStorage.NewSuffix;
    private const ulong FilesPerFolder = 10_000;
    private const int Tries = 5;

    /// <summary>Folders of files whose names are known to be on stable storage.</summary>
    private readonly ConcurrentDictionary<string, bool> _folders = new(StringComparer.Ordinal);

    /// <summary>Uploads that were given up, and that the disk has failed to remove.</summary>
    private readonly ConcurrentDictionary<(FileId, OpenId), bool> _unremoved = new();

    /// <summary>Complete bytes that the disk has failed to rename: they go when their file is deleted.</summary>
    private readonly ConcurrentDictionary<(FileId File, OpenId Open), bool> _unkept = new();

    /// <summary>Held while a file's record is replaced or removed; a file has one of them.</summary>
    private readonly Lock[] _records = [.. Enumerable.Range(0, 64).Select(_ => new Lock())];
    private ulong _headroom;

    internal IVolume Volume { get; init; } = LocalVolume.Instance;

    IVolume IDisk.Volume => Volume;

    internal CleanStop Stop => LazyInitializer.EnsureInitialized(ref field, () => new CleanStop(this));

    internal FreeSpace Free => field ??= new FreeSpace(this);

    internal ReplicaCensus Census => LazyInitializer.EnsureInitialized(ref field, () => new ReplicaCensus(this));

    /// <inheritdoc />
    public string Root { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));

    /// <inheritdoc />
    public ulong Headroom
    {
        get => Volatile.Read(ref _headroom);
        set => Volatile.Write(ref _headroom, value);
    }

    /// <summary>Is told of each replica, and where it lies, just before it is deleted.</summary>
    internal Action<FileId, string>? Deleting { get; set; }

    /// <summary>Where the bytes of a file lie.</summary>
    public string PathOf(FileId file) => Path.Combine(FolderOf(file), file.ToString());

    /// <inheritdoc />
    public DiskSpace Space() => Guarded(() => Volume.Measure(Root));

    /// <inheritdoc />
    public IResumableUpload Begin(FileId file, OpenId open, ulong reserve, ChecksumType sum) =>
        Guarded(() =>
        {
            if (ReadRecord(RecordPath(file))?.Open == open)
                throw new DiskFault(Errno.Stale, $"file {file} is stored already");
            return BeginUpload(file, open, reserve, sum);
        });

    /// <inheritdoc />
    public IResumableUpload BeginAnew(FileId file, OpenId open, ulong reserve, ChecksumType sum)
    {
        Census.Doubt();
        return BeginUpload(file, open, reserve, sum);
    }

    private FolderUpload BeginUpload(FileId file, OpenId open, ulong reserve, ChecksumType sum) =>
        Guarded(() =>
        {
            if (_unremoved.TryRemove((file, open), out _))
                GiveUp(file, open);
            if (IsUnsettled(file, open))
                throw new DiskFault(Errno.Busy, $"the bytes of open {open} are complete already");
            MakeFolder(file);
            Stop.NoteBegun(file, open);
            return new FolderUpload(this, file, open, PartPath(file, open), reserve, sum);
        });

    /// <inheritdoc />
    public bool IsUnsettled(FileId file, OpenId open) => Guarded(() => Volume.Exists(RecordPath(file, open)));

    /// <inheritdoc />
    public void Keep(FileId file, OpenId open) =>
        Guarded(() =>
        {
            try
            {
                using var record = RecordFile.Open(Volume, RecordPath(file, open));
                if (record is { Head.Update: not null })
                    KeepUpdate(record.Whole);
                else
                    lock (LockOf(file))
                        KeepUpload(file, open);
            }
            catch (Exception failure) when (failure is not DiskFault { Why: Errno.NoEntry })
            {
                _unkept[(file, open)] = true;
                throw;
            }

            _unkept.TryRemove((file, open), out _);
            Stop.NoteSettled(file, open);
            return 0;
        });

    private void KeepUpload(FileId file, OpenId open)
    {
        var record = RecordPath(file, open);
        if (!Volume.Exists(record))
        {
            if (ReadRecord(RecordPath(file))?.Open != open)
                throw Missing($"no bytes of open {open} of file {file}");
            return;
        }
        var replaces = Volume.Exists(PathOf(file));
        var part = PartPath(file, open);
        if (!replaces && !Volume.Exists(part))
        {
            Volume.Remove(record); // its bytes were renamed without it, and deleted since
            return;
        }
        // nobody takes the new bytes for what another open wrote
        if (Volume.Exists(RecordPath(file)) && ReadRecord(RecordPath(file))?.Open != open)
            Volume.Remove(RecordPath(file));
        if (Volume.Exists(part))
            Census.Change(file, path => Volume.Move(part, path));
        Volume.Move(record, RecordPath(file));
        if (replaces) // else a power cut brings back what was broken, and that is opened first
            Volume.SyncFolder(FolderOf(file));
    }

    /// <inheritdoc />
    public void Discard(FileId file, OpenId open) =>
        Guarded(() =>
        {
            if (!Volume.Exists(PathOf(file)))
                Volume.Remove(PagesPath(file));
            Volume.Remove(RecordPath(file, open)); // first: without its bytes it would speak for the file's
            Volume.Remove(RecordPath(file, open) + NewSuffix);
            Volume.Remove(RoomPath(file, open));
            Volume.Remove(PartPath(file, open));
            _updates.TryRemove((file, open), out _);
            _unkept.TryRemove((file, open), out _);
            Stop.NoteSettled(file, open);
            return 0;
        });

    /// <summary>The same for a transfer that ends, and must end whatever the disk says.</summary>
    internal void GiveUp(FileId file, OpenId open, ProgressNote? note = null)
    {
        try
        {
            Discard(file, open);
            note?.Remove();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            _unremoved[(file, open)] = true; // for the next copy of these bytes; else the next sweep finds them
        }
    }

    /// <inheritdoc />
    public int Delete(IReadOnlyCollection<FileId> files) => Delete(files, _ => true);

    /// <param name="mayBeKept">False: the folder has nothing of that file, unless an open has left it.</param>
    internal int Delete(IReadOnlyCollection<FileId> all, Func<FileId, bool> mayBeKept) =>
        Guarded(() =>
        {
            CheckLabel();
            // left alone, a sweep might keep them: their directory may only know that the file has gone elsewhere
            var unsettled = _updates
                .Keys.Union(_unkept.Keys)
                .Where(left => all.Contains(left.File))
                .Union(Stop.LeftoversOf(all))
                .ToList();
            var files = all.Where(file => mayBeKept(file) || unsettled.Exists(left => left.File == file)).ToList();
            foreach (var (file, open) in unsettled)
                Discard(file, open);
            var kept = 0;
            foreach (var ofFolder in files.GroupBy(FolderOf))
            {
                if (!Volume.Exists(ofFolder.Key))
                    continue;
                // not kept, so that an open may have left something, whose name is not known
                var never = new HashSet<string>(StringComparer.Ordinal);
                foreach (var file in ofFolder)
                {
                    if (Volume.Exists(PathOf(file)))
                    {
                        kept++;
                        Deleting?.Invoke(file, PathOf(file));
                    }
                    if (!Volume.Exists(RecordPath(file)))
                        never.Add(file.ToString());
                    lock (LockOf(file))
                    {
                        Volume.Remove(PagesPath(file));
                        Census.Change(file, Volume.Remove);
                        Volume.Remove(RecordPath(file) + NewSuffix);
                        Volume.Remove(RecordPath(file));
                    }
                }

                if (never.Count > 0)
                    foreach (var left in FilesIn(ofFolder.Key).Where(name => never.Contains(name.Split('.')[0])))
                        Volume.Remove(Path.Combine(ofFolder.Key, left));
                Volume.SyncFolder(ofFolder.Key);
            }

            if (kept < files.Count)
                Census.Doubt();
            return kept;
        });

    /// <inheritdoc />
    public void Rewrite(ReplicaRecord record) =>
        Guarded(() =>
        {
            lock (LockOf(record.File))
            {
                if (ReadRecord(RecordPath(record.File))?.Open != record.Open)
                    throw new DiskFault(Errno.NoEntry, $"no kept bytes of open {record.Open} of file {record.File}");
                Volume.WriteFile(RecordPath(record.File), ReplicaRecordWire.Write(record));
            }
            return 0;
        });

    /// <inheritdoc />
    public void SetAside(string path) =>
        Guarded(() =>
        {
            var aside = Path.Combine(Root, Orphans);
            Volume.CreateFolder(aside);
            if (Volume.Exists(path))
                Volume.Move(path, Path.Combine(aside, Path.GetFileName(path)));
            Census.Doubt();
            return 0;
        });

    /// <inheritdoc />
    public IStoredBytes Open(FileId file, OpenId open) =>
        Guarded<IStoredBytes>(() =>
        {
            for (var attempt = 0; attempt < Tries; attempt++) // a Keep may rename between two of our looks
            {
                if (TryOpen(RecordPath(file), PathOf(file), open) is { } kept)
                    return kept;
                if (TryOpen(RecordPath(file, open), PartPath(file, open), open) is { } complete)
                    return complete;
                if (TryOpen(RecordPath(file, open), PathOf(file), open) is { } between)
                    return between;
            }

            throw Missing($"file {file} is not on this filesystem");
        });

    /// <inheritdoc />
    public IStoredBytes? OpenNewer(FileId file, uint generation) =>
        Guarded(() =>
            ReadRecord(RecordPath(file)) is { } kept && kept.Generation > generation
                ? TryOpen(RecordPath(file), PathOf(file), kept.Open)
                : null
        );

    private void MakeFolder(FileId file)
    {
        CheckLabel();
        var folder = FolderOf(file);
        if (_folders.ContainsKey(folder) && Volume.Exists(folder))
            return;
        Volume.CreateFolder(folder);
        _folders.TryAdd(folder, true);
    }

    private StoredFile? TryOpen(string recordPath, string bytesPath, OpenId open)
    {
        IVolumeFile? handle = null;
        IVolumeFile? basis = null;
        RecordFile? record = null;
        try
        {
            handle = OpenToRead(bytesPath);
            record = RecordFile.Open(Volume, recordPath);
            if (record?.Head is not { } head || head.Open != open)
                return null;
            basis = head.Update is null ? null : OpenToRead(PathOf(head.File));
            var pages = new PageSums(Volume, PagesPath(head.File));
            var stored = new StoredFile(handle, basis, pages, record, () => IsThere(head.File, open));
            handle = basis = null;
            record = null;
            return stored;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        finally
        {
            handle?.Dispose();
            basis?.Dispose();
            record?.Dispose();
        }
    }

    private IVolumeFile OpenToRead(string path) =>
        Volume.Open(path, FileMode.Open, FileAccess.Read, options: FileOptions.SequentialScan);

    private IEnumerable<string> FilesIn(string folder) =>
        Volume.List(folder).Where(entry => !entry.IsFolder).Select(entry => entry.Name);

    private bool IsThere(FileId file, OpenId open) =>
        Guarded(() => ReadRecord(RecordPath(file))?.Open == open || Volume.Exists(RecordPath(file, open)));

    /// <summary>The checksums of its blocks may be unread.</summary>
    private ReplicaRecord? ReadRecord(string path)
    {
        using var record = RecordFile.Open(Volume, path);
        return record?.Head;
    }

    /// <summary>The folder is synced with it, and so the name of the bytes is too.</summary>
    internal void WriteRecord(ReplicaRecord record)
    {
        Volume.WriteFile(RecordPath(record.File, record.Open), ReplicaRecordWire.Write(record));
        CheckLabel();
    }

    /// <summary>What a disk that is away seems to lack may be there all the same: that is EAGAIN.</summary>
    private DiskFault Missing(string text)
    {
        CheckLabel(Errno.TryAgain);
        return new DiskFault(Errno.NoEntry, text);
    }

    internal static T Guarded<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw DiskFault.From(failure);
        }
    }

    private Lock LockOf(FileId file) => _records[file.Value % (ulong)_records.Length];

    private string FolderOf(FileId file) =>
        Path.Combine(Root, FolderNumberOf(file).ToString("x8", CultureInfo.InvariantCulture));

    internal string PagesPath(FileId file) => PathOf(file) + PagesSuffix;

    private string RecordPath(FileId file) => PathOf(file) + RecordSuffix;

    internal string RecordPath(FileId file, OpenId open) => OpenPath(file, open) + RecordSuffix;

    private string PartPath(FileId file, OpenId open) => OpenPath(file, open) + PartSuffix;

    private string RoomPath(FileId file, OpenId open) => OpenPath(file, open) + RoomSuffix;

    private string OpenPath(FileId file, OpenId open) =>
        string.Create(CultureInfo.InvariantCulture, $"{PathOf(file)}.{open.Op.Client:n}-{open.Op.Number}");
}
