using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A test fixture: a disk with small packs in a real folder, and the expected contents of its files.</summary>
internal sealed class PackBench : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<FileId, (OpenId Open, byte[] Bytes)> _files = [];
    private PackedDisk? _disk;
    private ulong _opens;

    public PackLimits Limits { get; init; } = new(64 << 10);

    public int ItemBytes { get; init; } = 64 << 10;

    public IVolume Volume { get; set; } = new Unsynced();

    public IDisk Disk => _disk!;

    public string Folder => _folder.Of(PackFiles.FolderName);

    public string Index => Path.Combine(Folder, "index");

    public List<FileId> Files => [.. _files.Keys.Order()];

    public List<string> Packs =>
        [.. Directory.GetFiles(Folder).Where(path => PackName.Parse(Path.GetFileName(path)) is not null).Order()];

    public void Start()
    {
        Attach();
        Sweep();
    }

    /// <summary>Starts the disk without a sweep, as after a clean shutdown.</summary>
    public void Attach()
    {
        Stop();
        _disk = new PackedDisk(new FolderDisk(_folder.Path) { Volume = Volume }, ItemBytes, Limits);
        Disk.Attach(new FsId(1), "uuid", labelled: false);
    }

    public void Stop() => _disk?.Dispose();

    /// <summary>Rewrites the index of the stopped disk in format 4, which has no checksums, digest or tags.</summary>
    public void RemoveIndexChecksums()
    {
        List<(long Key, byte[]? Value)> rows;
        using (var file = new PackIndexFile(LocalVolume.Instance, Index))
        {
            var summary = PackRows.Summary.Decode(file.Open()!) with { Digest = null };
            rows = [(long.MinValue, null), (0, PackRows.Summary.Encode(summary))];
            for (var after = long.MinValue; file.Read(after, long.MaxValue) is [.., var last] page; after = last.Key)
                rows.AddRange(
                    page.Where(row => row.Key != 0)
                        .Select(row => (row.Key, row.Key > 0 ? row.Value : WithoutTag(row.Value)))
                );
        }
        using var index = SqliteRowFile.Open(Index, creates: false);
        index.Write(rows);

        static byte[]? WithoutTag(byte[] use) =>
            PackUse.Codec.Encode(PackUse.Codec.Decode(use) with { Tag = 0, Frames = 0 });
    }

    /// <summary>Stores a new file, or replaces a file's contents as a conversion does.</summary>
    public void Store(int size, FileId? replaced = null)
    {
        var open = new OpenId(new OpId(default, ++_opens));
        var file = replaced ?? new FileId(_opens);
        var bytes = HttpFiles.Bytes((int)_opens, size);
        using (var upload = Disk.Begin(file, open, (ulong)size, ChecksumType.Adler32))
        {
            upload.Write(bytes, 0);
            upload.Complete(new(file, default, open, (ulong)size, upload.Sum(), default, default, 0));
        }
        Disk.Keep(file, open);
        _files[file] = (open, bytes);
    }

    /// <summary>Appends a byte in place, which turns the file's pack item into an ordinary file.</summary>
    public void Append(FileId file)
    {
        var (basis, before) = _files[file];
        ReplicaRecord record;
        using (var stored = Disk.Open(file, basis))
            record = stored.Record with
            {
                Open = new OpenId(new OpId(default, ++_opens)),
                Generation = stored.Record.Generation + 1,
                Size = (ulong)before.Length + 1,
                Blocks = null,
                Update = null,
            };
        using (var update = Disk.BeginUpdate(record, basis))
        {
            update.Write([7], before.Length);
            update.Complete(record with { Checksum = update.Sum() });
        }
        Disk.Keep(file, record.Open);
        _files[file] = (record.Open, [.. before, 7]);
    }

    public void Delete(IReadOnlyCollection<FileId> files)
    {
        Disk.Delete(files);
        foreach (var file in files)
            _files.Remove(file);
    }

    /// <summary>Runs disk maintenance. A damaged index reboots the filesystem, as its actor would.</summary>
    /// <returns>The number of reboots.</returns>
    public int Tend(int turns)
    {
        var reboots = 0;
        for (var turn = 0; turn < turns; turn++)
        {
            if (Record.Exception(Disk.RunMaintenance) is not { } failure)
                continue;
            Assert.Equal(Errno.TryAgain, Assert.IsType<DiskFault>(failure).Why);
            Assert.Throws<DiskFault>(Disk.CheckLabel);
            Reboot();
            reboots++;
        }
        return reboots;
    }

    /// <summary>Returns the files whose count of intact current copies, packed or not, is accepted.</summary>
    public List<FileId> FindFiles(Func<int, bool> intactCopies)
    {
        var folder = new FolderDisk(_folder.Path);
        var items = Packs
            .SelectMany(path => new PackFiles(folder).Scan(PackName.Parse(Path.GetFileName(path))!.Value, 0))
            .Select(found => PackedItem.From(found.Frame))
            .Where(item => item is { IsIntact: true })
            .ToLookup(item => item!.Record.Open);
        return Files.FindAll(file =>
            intactCopies(items[_files[file].Open].Count() + (File.Exists(folder.PathOf(file)) ? 1 : 0))
        );
    }

    /// <summary>Removes files from the expected state without deleting them from the disk.</summary>
    public void Forget(List<FileId> files) => files.ForEach(file => _files.Remove(file));

    public void CheckFile(FileId file)
    {
        var (open, bytes) = _files[file];
        using var stored = Disk.Open(file, open);
        var read = new byte[stored.Length];
        for (var at = 0; at < read.Length; )
            at += stored.Read(read.AsSpan(at), at);
        Assert.Equal(bytes, read);
    }

    public void CheckFiles() => Files.ForEach(CheckFile);

    public void Dispose()
    {
        Stop();
        _folder.Dispose();
    }

    public void Reboot()
    {
        Disk.Attach(new FsId(1), "uuid", labelled: false);
        Sweep();
    }

    /// <summary>Keeps or discards complete uploads, as the sweep would after querying their directories.</summary>
    private void Sweep()
    {
        foreach (var record in Disk.Survey().SelectMany(folder => folder.Complete).ToList())
            if (_files.GetValueOrDefault(record.File).Open == record.Open)
                Disk.Keep(record.File, record.Open);
            else
                Disk.Discard(record.File, record.Open);
    }

    /// <summary>A volume that skips syncs, which are slow and not needed without power cuts.</summary>
    public class Unsynced() : ForwardingVolume(LocalVolume.Instance)
    {
        public override IVolumeFile Open(
            string path,
            FileMode mode,
            FileAccess access,
            bool isExclusive,
            FileOptions options
        ) => new UnsyncedFile(base.Open(path, mode, access, isExclusive, options));

        public override void SyncFolder(string path) { }

        public override void Forget(string path) { }
    }

    private sealed class UnsyncedFile(IVolumeFile real) : ForwardingFile(real)
    {
        public override void Sync() { }
    }
}
