using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Simulation;

/// <summary>Simulates one disk with small packs, where any call may fail or crash the process.</summary>
public class PackSimulation
{
    [Fact]
    public void Commits_and_deletions_survive_crashes_and_can_be_recovered_from_the_packs_alone()
    {
        var compacted = 0;
        for (var seed = 1ul; seed <= 150; seed++)
        {
            var run = new Run(seed);
            try
            {
                compacted += run.Go();
            }
            catch (Exception fault)
            {
                Assert.Fail($"seed {seed}: {fault}\n{string.Join('\n', run.Story)}");
            }
        }
        Assert.InRange(compacted, 500, int.MaxValue);
    }

    [Fact]
    public void A_completely_full_disk_can_delete_files_and_reclaim_their_space() => new Run(1).EmptyWhenFull();

    private sealed class Run
    {
        private const int ItemBytes = 6000;
        private static readonly PackLimits Limits = new(64 << 10);
        private static readonly byte[] Noise = HttpFiles.Bytes(1, 4 * ItemBytes);

        private readonly SimRandom _chances;
        private readonly SimDisk _medium;

        /// <summary>The expected state, as a directory would record it: the contents of each committed file.</summary>
        private readonly Dictionary<FileId, (OpenId Open, byte[] Bytes)> _files = [];
        private readonly HashSet<FileId> _deleting = [];
        private readonly HashSet<string> _packs = [];
        private SimVolume _volume = null!;
        private PackedDisk _disk = null!;
        private ulong _opens;

        public Run(ulong seed)
        {
            _chances = new SimRandom(seed);
            _medium = new SimDisk(_chances, SystemClock.Instance);
        }

        public List<string> Story { get; } = [];

        private IDisk Disk => _disk;

        /// <returns>The number of packs that were compacted.</returns>
        public int Go()
        {
            Start();
            for (var step = 0; step < 200; step++)
            {
                InjectFault();
                try
                {
                    _chances.Pick<Action>([
                        Upload,
                        Upload,
                        Upload,
                        Replace,
                        Change,
                        Delete,
                        Disk.RunMaintenance,
                        Disk.RunMaintenance,
                    ])();
                }
                catch (DiskFault fault)
                {
                    Story.Add($"fails: {fault.Message}");
                }
                ClearFaults();
                if (_volume.IsDead)
                    Start();
                _packs.UnionWith(Packs);
                CheckFiles(Disk);
            }

            Start();
            for (var turn = 0; turn < 60; turn++)
                Disk.RunMaintenance();
            CheckExactContents(DiskInspector.Of(SimDisk.Root, _volume));
            var living = _files.Values.Sum(file => file.Bytes.Length + 400);
            var used = Packs.Sum(pack => _medium.Names[pack]!.Length);
            Assert.InRange(used, 0, (2 * living) + Limits.PackBytes / 2);
            return _packs.Count - Packs.Count();
        }

        public void EmptyWhenFull()
        {
            Start(new PackLimits(1 << 20));
            while (Packs.Count() < 3)
                Upload();
            Disk.RunMaintenance();
            Disk.Delete([.. _files.Keys.Where(file => _disk.Locate(file) is null)]);
            _medium.LimitFreeSpace(0);
            Assert.Throws<DiskFault>(() => Enumerable.Range(0, 100).ToList().ForEach(_ => Upload()));

            foreach (var some in _files.Keys.Chunk(_files.Count / 4))
                Disk.Delete(some);
            for (var turn = 0; turn < 10; turn++)
                Disk.RunMaintenance();
            Assert.Empty(Packs);
        }

        private IEnumerable<string> Packs =>
            _medium.Names.Keys.Where(path => PackName.Parse(Path.GetFileName(path)) is not null);

        private void InjectFault()
        {
            if (!_chances.Chance(0.2))
                return;
            _chances.Pick<Action>([
                () => _volume.CallsUntilCrash = 1 + _chances.Below(40),
                () => _volume.CallsUntilCrash = 1 + _chances.Below(40),
                () => _medium.FailureProbability = 0.1,
                () => _medium.FailsSyncOf = PackFiles.FolderName,
                () => _medium.LimitFreeSpace(_chances.Pick([0, 4096, 20_000])),
            ])();
        }

        private void ClearFaults()
        {
            _volume.CallsUntilCrash = 0;
            _medium.FailureProbability = 0;
            _medium.FailsSyncOf = null;
            _medium.LimitFreeSpace(null);
        }

        private void Die()
        {
            _volume.IsDead = true;
            var losesPower = _chances.Chance(0.6);
            Story.Add(losesPower ? "power cut" : "kill");
            if (losesPower)
                _medium.CutPower();
        }

        /// <summary>Simulates a process start, including the pending deletions and the startup sweep.</summary>
        private void Start(PackLimits? limits = null)
        {
            _volume?.IsDead = true;
            var index = $"{SimDisk.Root}/{PackFiles.FolderName}/index";
            if (_medium.Names.ContainsKey(index) && _chances.Chance(0.2))
                _medium.Remove(index);
            _volume = new SimVolume(_medium, Die);
            _disk = new PackedDisk(new FolderDisk(SimDisk.Root) { Volume = _volume }, ItemBytes, limits ?? Limits);
            Disk.Attach(new FsId(1), "uuid", labelled: false);
            CheckFiles(Disk);
            Disk.Delete(_deleting);
            _deleting.Clear();
            foreach (var folder in Disk.Survey())
            {
                foreach (var part in folder.Partial)
                    Disk.Discard(part.File, part.Open);
                foreach (var record in folder.Complete)
                    if (_files.GetValueOrDefault(record.File).Open == record.Open)
                        Disk.Keep(record.File, record.Open);
                    else
                        Disk.Discard(record.File, record.Open);
            }
            CheckExactContents(Disk);
        }

        private void Upload() => Store(new FileId(1 + (++_opens * 1234 % 30_011)));

        /// <summary>Replaces a file under a new open (a conversion) or under the same open (a repair).</summary>
        private void Replace()
        {
            if (PickSettled() is not { } file)
                return;
            if (_chances.Chance(0.5))
            {
                Store(file);
                return;
            }
            var (open, bytes) = _files[file];
            Story.Add($"repair {file}");
            using (var upload = Disk.BeginAnew(file, open, (ulong)bytes.Length, ChecksumType.Adler32))
                Complete(upload, file, open, bytes);
            Disk.Keep(file, open);
        }

        private void Store(FileId file)
        {
            var open = NextOpen();
            var bytes = Noise.AsSpan(_chances.Below(ItemBytes), _chances.Pick([0, 1, 300, 4096, 5000, 7000])).ToArray();
            Story.Add($"store {file} as {open}: {bytes.Length} bytes");
            using (
                var upload = Disk.Begin(
                    file,
                    open,
                    _chances.Chance(0.5) ? 0 : (ulong)bytes.Length,
                    ChecksumType.Adler32
                )
            )
                Complete(upload, file, open, bytes);
            if (_chances.Chance(0.1))
            {
                Disk.Discard(file, open);
                return;
            }
            _files[file] = (open, bytes);
            Disk.Keep(file, open);
        }

        private void Change()
        {
            if (PickSettled() is not { } file)
                return;
            var (basis, before) = _files[file];
            var generation = Disk.FindRecord(file)!.Generation + 1;
            byte[] bytes = [.. before, 7];
            var record = RecordOf(file, NextOpen(), bytes) with { Generation = generation };
            Story.Add($"change {file} as {record.Open}");
            using (var update = Disk.BeginUpdate(record, basis))
            {
                update.Write([7], before.Length);
                update.Complete(record with { Checksum = update.Sum() });
            }
            _files[file] = (record.Open, bytes);
            Disk.Keep(file, record.Open);
        }

        private void Delete()
        {
            var some = _files.Keys.Where(_ => _chances.Chance(0.3)).ToList();
            Story.Add($"delete {string.Join(' ', some)}");
            some.ForEach(file => _files.Remove(file));
            _deleting.UnionWith(some);
            Disk.Delete(_deleting);
            _deleting.Clear();
        }

        /// <summary>Picks a file. Returns null if there is none or its uploads await the sweep.</summary>
        private FileId? PickSettled()
        {
            if (_files.Count == 0)
                return null;
            var file = _chances.Pick(_files.Keys.ToList());
            var waits = Disk.Survey()
                .Any(folder =>
                    folder.Complete.Any(record => record.File == file) || folder.Partial.Any(part => part.File == file)
                );
            return waits ? null : file;
        }

        private OpenId NextOpen() => new(new OpId(default, ++_opens));

        private static void Complete(IUpload upload, FileId file, OpenId open, byte[] bytes)
        {
            upload.Write(bytes.AsSpan(0, bytes.Length / 2), 0);
            upload.Write(bytes.AsSpan(bytes.Length / 2), bytes.Length / 2);
            upload.Complete(RecordOf(file, open, bytes));
        }

        private static ReplicaRecord RecordOf(FileId file, OpenId open, byte[] bytes) =>
            new(
                file,
                default,
                open,
                (ulong)bytes.Length,
                ChecksumStream.Compute(ChecksumType.Adler32, bytes),
                default,
                default,
                0
            );

        private void CheckFiles(IDisk disk)
        {
            foreach (var (file, (open, bytes)) in _files)
            {
                using var stored = disk.Open(file, open);
                var read = new byte[stored.Length];
                stored.Read(read, 0);
                Assert.True(bytes.AsSpan().SequenceEqual(read), $"file {file} has other bytes");
            }
        }

        private void CheckExactContents(IDisk disk)
        {
            CheckFiles(disk);
            var wanted = _files.Select(file => (file.Key.Value, file.Value.Open)).OrderBy(file => file.Value);
            var folders = disk.Survey().ToList();
            var kept = folders.SelectMany(folder => folder.Kept).Select(record => (record.File.Value, record.Open));
            Assert.Equal(wanted, kept.OrderBy(file => file.Value));
            Assert.Equal(wanted, disk.ListRecords(default).Select(record => (record.File.Value, record.Open)));
            Assert.Empty(folders.SelectMany(folder => folder.Complete));
        }
    }
}
