using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests replicas that consist of hard links, on the real file system.</summary>
public sealed class SegmentTests : IDisposable
{
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly FileId Whole = new(100);
    private static readonly OpenId Open = new(new OpId(Guid.NewGuid(), 1));

    private readonly TemporaryFolder _folder = new();
    private readonly Links _volume = new();
    private readonly FolderDisk _disk;

    public SegmentTests() => _disk = new FolderDisk(_folder.Path) { Volume = _volume };

    private IDisk Disk => _disk;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Any_parts_give_the_checksums_of_the_whole_even_if_links_fail() => Seeds.ForAll(30, random =>
        {
            ChecksumType[] types =
            [
                ChecksumType.Adler32,
                ChecksumType.Crc32C,
                ChecksumType.Crc64,
                ChecksumType.Md5,
                ChecksumType.None,
            ];
            var type = types[random.Next(types.Length)];
            _volume.Works = () => random.Next(4) > 0;
            var sizes = random.GetItems([1, 5000, Block, Block, 2 * Block, Block - 1, Block + 1], random.Next(1, 6));

            var bytes = Join(type, sizes);

            using var summer = new BlockSummer(type);
            summer.Append(bytes);
            using var stored = _disk.Open(Whole, Open);
            Assert.Equal(summer.Finish(), (stored.Record.Checksum, stored.Record.Blocks!));
            Check(bytes, stored);
            CheckParts(sizes);
            _disk.Delete([Whole, .. sizes.Select((_, index) => Part(index))]);
        });

    [Fact]
    public void Segments_change_like_one_file_and_the_parts_do_not() => Seeds.ForAll(20, random =>
        {
            var sizes = random.GetItems([100, 200], random.Next(1, 5));
            using var model = new MemoryStream();
            model.Write(Join(ChecksumType.Adler32, sizes));
            using var file = _disk.Volume.Open(_disk.PathOf(Whole), FileMode.Open, FileAccess.ReadWrite);
            for (var step = 0; step < 8; step++)
            {
                var at = model.Position = 50 * random.Next(16);
                var bytes = HttpFiles.Bytes(step, random.Next(1, 300));
                if (random.Next(4) == 0)
                {
                    file.SetLength(at);
                    model.SetLength(at);
                }
                else
                {
                    file.Write(bytes, at);
                    model.Write(bytes);
                }

                var read = new byte[2000];
                Assert.Equal(model.ToArray(), read[..file.Read(read, 0)]);
                Assert.Equal(model.Length, file.Length);
            }
            CheckParts(sizes);
            _disk.Delete([Whole, .. sizes.Select((_, index) => Part(index))]);
        });

    [Fact]
    public void A_changed_part_leaves_the_joined_file_alone()
    {
        var bytes = Join(ChecksumType.Adler32, 100, 100);
        using (var part = _disk.Volume.Open(_disk.PathOf(Part(1)), FileMode.Open, FileAccess.Write))
            part.Write("changed"u8, 0);

        using var stored = _disk.Open(Whole, Open);
        Check(bytes, stored);
    }

    [Fact]
    public void A_reader_outlives_the_deletion_and_then_frees_the_space()
    {
        var bytes = Join(ChecksumType.Adler32, Block, Block);
        using (var stored = _disk.Open(Whole, Open))
        {
            Assert.Equal(3, _disk.Delete([Whole, Part(0), Part(1)]));
            Disk.RunMaintenance();
            Check(bytes, stored);
        }

        Disk.RunMaintenance();
        Assert.Empty(_folder.Files());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Block)]
    public void A_lost_segment_is_damage_which_a_repair_replaces(int lost)
    {
        var bytes = Join(ChecksumType.Adler32, Block, Block, Block);
        File.Delete(SegmentFolder.PathOf(_disk.PathOf(Whole), lost));
        using (var damaged = _disk.Open(Whole, Open))
        {
            Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => damaged.Read(new byte[1], lost)).Why);
            Assert.Equal(1, damaged.Read(new byte[1], 2 * Block));
        }

        Store(Whole, ChecksumType.Adler32, bytes.Length, upload => upload.Write(bytes, 0));

        Assert.Equal(bytes, File.ReadAllBytes(_disk.PathOf(Whole)));
    }

    [Fact]
    public void Listings_show_one_replica_whose_data_can_be_salvaged_without_its_record()
    {
        var bytes = Join(ChecksumType.Adler32, 100, 100);
        _disk.Delete([Part(0), Part(1)]);
        Disk.RunMaintenance();
        Assert.Equal(1ul, Disk.CountReplicas());
        Assert.Equal(Whole, Assert.Single(Disk.ListRecords(default)).File);
        Assert.Empty(_disk.Survey().Single().Strange);

        File.Delete(_disk.Paths.RecordPath(Whole));
        _disk.SetAside(Assert.Single(_disk.Survey().Single().Strange));

        using var bare = Disk.OpenBare(Whole)!.Value.Bytes;
        var read = new byte[1000];
        Assert.Equal(bytes, read[..bare.Read(read, 0)]);
    }

    [Fact]
    public void The_link_to_committed_data_is_synced_before_it_replaces_the_file()
    {
        Store(Whole, ChecksumType.Adler32, 100, upload => upload.Write(new byte[100], 0));
        var file = _disk.Volume.Open(_disk.PathOf(Whole), FileMode.Open, FileAccess.ReadWrite);

        var isAttached = _disk.Segments.TryAttach(_disk.PathOf(Whole), source: null, 100, ref file);
        file.Dispose();

        Assert.True(isAttached);
        Assert.True(_volume.WasSyncedBeforeExchange);
    }

    [Fact]
    public void Removed_segments_are_freed_although_the_packs_have_no_space()
    {
        var folder = new FolderDisk(_folder.Path) { Volume = new NoBallast() };
        using var packed = new PackedDisk(folder, Block, new PackLimits(1 << 20));
        packed.Attach(new(1), "uuid", labelled: false);
        using var upload = packed.Begin(Whole, Open, 1, ChecksumType.Adler32);
        upload.Write([1], 0);
        upload.Complete(new ReplicaRecord(Whole, new DirectoryId(1), Open, 1, upload.Sum(), default, default, 0));
        var removed = Directory.CreateDirectory(Path.Combine(_folder.Path, ".eostemp", "1")).FullName;

        Assert.Equal(Errno.NoSpace, Assert.Throws<DiskFault>(((IDisk)packed).RunMaintenance).Why);

        Assert.False(Directory.Exists(removed));
    }

    private static FileId Part(int index) => new((ulong)index + 1);

    private static void Check(byte[] expected, IStoredBytes stored)
    {
        var bytes = new byte[stored.Length];
        for (var at = 0; at < bytes.Length; )
            at += stored.Read(bytes.AsSpan(at), at);
        Assert.True(bytes.AsSpan().SequenceEqual(expected));
    }

    private void CheckParts(int[] sizes)
    {
        foreach (var (index, size) in sizes.Index())
        {
            using var part = _disk.Open(Part(index), Open);
            Check(HttpFiles.Bytes(index, size), part);
        }
    }

    private byte[] Join(ChecksumType type, params int[] sizes)
    {
        var all = new List<byte>();
        Store(Whole, type, sizes.Sum(), whole =>
        {
            foreach (var (index, size) in sizes.Index())
            {
                var bytes = HttpFiles.Bytes(index, size);
                Store(Part(index), type, size, upload => upload.Write(bytes, 0));
                using var part = _disk.Open(Part(index), Open);
                var known = (int)whole.Link(part);
                whole.Write(bytes.AsSpan(known), all.Count + known);
                all.AddRange(bytes);
            }
        });
        return [.. all];
    }

    private void Store(FileId file, ChecksumType type, int size, Action<IResumableUpload> write)
    {
        using var upload = _disk.BeginAnew(file, Open, 0, type);
        write(upload);
        upload.Complete(
            new ReplicaRecord(file, new DirectoryId(1), Open, (ulong)size, upload.Sum(), default, default, 0)
        );
        _disk.Keep(file, Open);
    }

    private sealed class NoBallast() : ForwardingVolume(LocalVolume.Instance)
    {
        public override IVolumeFile Open(
            string path,
            FileMode mode,
            FileAccess access,
            bool isExclusive,
            FileOptions options
        ) =>
            Path.GetFileName(path) == "ballast"
                ? throw new DiskFault(Errno.NoSpace, "the disk is full")
                : base.Open(path, mode, access, isExclusive, options);
    }

    private sealed class Links() : ForwardingVolume(LocalVolume.Instance)
    {
        private string? _lastSynced;

        public Func<bool> Works { get; set; } = () => true;

        public bool WasSyncedBeforeExchange { get; private set; }

        public override void SyncFolder(string path) => base.SyncFolder(_lastSynced = path);

        public override bool TryLink(string from, string to) => Works() && base.TryLink(from, to);

        public override bool TryExchange(string first, string second)
        {
            WasSyncedBeforeExchange = _lastSynced == second;
            return Works() && base.TryExchange(first, second);
        }
    }
}
