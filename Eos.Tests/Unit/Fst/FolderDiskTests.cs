using System.Globalization;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public sealed class FolderDiskTests : IDisposable
{
    private static readonly FileId File = new(23_456);
    private static readonly OpenId First = new(new OpId(new Guid("00112233-4455-6677-8899-aabbccddeeff"), 12));
    private readonly TemporaryFolder _folder = new();
    private readonly FolderDisk _disk;

    public FolderDiskTests() => _disk = new FolderDisk(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Replica_paths_match_the_EOS_layout()
    {
        Assert.Equal(Path.Combine(_folder.Path, "00000002", "00005ba0"), _disk.PathOf(File));
        Assert.Equal(Path.Combine(_folder.Path, "774dfd5a", "123456789abc"), _disk.PathOf(new FileId(0x123456789abc)));
    }

    [Fact]
    public void A_committed_upload_is_read_back_with_its_record()
    {
        var record = Store("hello"u8);
        _disk.Keep(File, First);
        _disk.Keep(File, First);
        using var stored = _disk.Open(File, First);
        Assert.Equal(record, stored.Record with { Blocks = null });
        Assert.Equal(5, stored.Length);
        var buffer = new byte[9];
        Assert.Equal(3, stored.Read(buffer, 2));
        Assert.Equal("llo"u8, buffer.AsSpan(0, 3));
        Assert.Equal(["00000002/00005ba0", "00000002/00005ba0.rec"], _folder.Files());
    }

    [Fact]
    public async Task Unused_preallocated_space_is_freed_when_an_upload_completes()
    {
        using var upload = _disk.Begin(File, First, 64 << 20, ChecksumType.Adler32);
        upload.Write("hello"u8, 0);
        upload.Complete(Record(File, First, "hello"u8));
        var size = await Child.RunAsync("du", ["-sk", _folder.Path]);
        Assert.InRange(int.Parse(size.Output.Split('\t')[0], CultureInfo.InvariantCulture), 0, 1024);
    }

    [Fact]
    public void Only_a_committed_replica_can_have_its_record_rewritten()
    {
        var record = Store("hello"u8);
        Assert.Equal(Errno.NoEntry, Assert.Throws<DiskFault>(() => _disk.Rewrite(record)).Why);
        _disk.Keep(File, First);
        _disk.Rewrite(record with { Size = 9 });
        using var stored = _disk.Open(File, First);
        Assert.Equal(9ul, stored.Record.Size);
    }

    [Fact]
    public void A_complete_upload_is_readable_before_it_gets_its_final_name()
    {
        Store("hello"u8);
        using (var stored = _disk.Open(File, First))
            Assert.Equal(5, stored.Length);
        System.IO.File.Move(
            Path.Combine(_folder.Path, "00000002", $"00005ba0.{First.Op.Client:n}-12.part"),
            _disk.PathOf(File)
        );
        using (var stored = _disk.Open(File, First))
            Assert.Equal(5, stored.Length);
        _disk.Keep(File, First);
        Assert.Equal(2, _folder.Files().Length);
    }

    [Fact]
    public void An_incomplete_upload_leaves_no_files()
    {
        using (var upload = _disk.Begin(File, First, 1000, ChecksumType.Adler32))
        {
            upload.Write(new byte[500], 0);
            Assert.Single(_folder.Files());
            Assert.Equal(
                Errno.Busy,
                Assert.Throws<DiskFault>(() => _disk.Begin(File, First, 0, ChecksumType.Adler32)).Why
            );
        }

        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void An_upload_cannot_be_completed_after_a_failed_write()
    {
        using (var upload = _disk.Begin(File, First, 0, ChecksumType.Adler32))
        {
            upload.Write("hello"u8, 0);
            var why = Assert.Throws<DiskFault>(() => upload.Write("far"u8, long.MaxValue - 10)).Why;
            Assert.Equal(why, Assert.Throws<DiskFault>(upload.Sync).Why);
            Assert.Equal(why, Assert.Throws<DiskFault>(() => upload.Write("hello"u8, 0)).Why);
            Assert.Equal(
                why,
                Assert
                    .Throws<DiskFault>(() =>
                        upload.Complete(
                            new ReplicaRecord(
                                File,
                                DirectoryId.Root,
                                First,
                                5,
                                Checksum.None,
                                default,
                                Instant.Epoch,
                                0
                            )
                        )
                    )
                    .Why
            );
        }

        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void An_unknown_file_or_open_id_fails_with_ENOENT()
    {
        Store("hello"u8);
        _disk.Keep(File, First);
        Assert.Equal(
            Errno.NoEntry,
            Assert.Throws<DiskFault>(() => _disk.Open(File, new OpenId(new OpId(First.Op.Client, 13)))).Why
        );
        Assert.Equal(Errno.NoEntry, Assert.Throws<DiskFault>(() => _disk.Open(new FileId(1), First)).Why);
        Assert.Equal(Errno.NoEntry, Assert.Throws<DiskFault>(() => _disk.Keep(new FileId(1), First)).Why);
    }

    [Fact]
    public void Deleting_removes_the_data_the_record_and_upload_leftovers()
    {
        Store("hello"u8);
        _disk.Keep(File, First);
        Assert.Equal(
            Errno.Stale,
            Assert.Throws<DiskFault>(() => _disk.Begin(File, First, 0, ChecksumType.Adler32)).Why
        );
        Store("world"u8, new FileId(23_457));
        using var cut = _disk.Begin(new FileId(23_458), First, 0, ChecksumType.Adler32);
        Assert.Equal(5, _folder.Files().Length);
        Assert.Equal(1, _disk.Delete([File, new FileId(23_457), new FileId(23_458), new FileId(1)]));
        Assert.Empty(_folder.Files());
        Assert.Equal(0, _disk.Delete([File]));
        Assert.Equal(0, _disk.Delete([new FileId(999_999_999)]));
    }

    [Fact]
    public void Discarding_removes_a_complete_upload()
    {
        Store("hello"u8);
        _disk.Discard(File, First);
        _disk.Discard(new FileId(77), First);
        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void Discarding_an_upload_removes_its_partly_written_record()
    {
        using (_disk.Begin(File, First, 0, ChecksumType.Adler32))
            System.IO.File.Copy(
                Directory.GetFiles(_folder.Path, "*.part", SearchOption.AllDirectories).Single(),
                _folder.Of("part")
            );
        var record = _disk.PathOf(File) + $".{First.Op.Client:n}-{First.Op.Number}";
        System.IO.File.Move(_folder.Of("part"), record + ".part");
        System.IO.File.WriteAllText(record + ".rec.new", "half");
        foreach (var held in _disk.Survey().SelectMany(f => f.Partial))
            _disk.Discard(held.File, held.Open);
        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void A_survey_classifies_files_as_committed_complete_partial_or_unrecognized()
    {
        var kept = Store("hello"u8);
        _disk.Keep(File, First);
        var complete = Store("world"u8, new FileId(5));
        var abandoned = new OpenId(new OpId(First.Op.Client, 3));
        using var partial = _disk.Begin(new FileId(6), abandoned, 0, ChecksumType.Adler32);
        var torn = _disk.PathOf(new FileId(7)) + ".rec";
        System.IO.File.WriteAllBytes(torn, [1, 2, 3, 4, 5, 6, 7]);
        System.IO.File.WriteAllText(_disk.PathOf(new FileId(8)), "bytes without a record");
        System.IO.File.WriteAllText(Path.Combine(_folder.Path, "00000000", "letter to a friend"), "?");

        var found = _disk.Survey().ToArray();
        Assert.Equal(2, found.Length);
        Assert.Equal([complete], found[0].Complete.Select(record => record with { Blocks = null }));
        Assert.Equal([new FstProtocol.Held(new FileId(6), abandoned)], found[0].Partial);
        Assert.Equal(3, found[0].Strange.Count);
        Assert.Equal([kept], found[1].Kept.Select(record => record with { Blocks = null }));

        foreach (var path in found[0].Strange)
            _disk.SetAside(path);
        Assert.Empty(_disk.Survey().SelectMany(f => f.Strange));
        Assert.Equal(3, Directory.GetFiles(Path.Combine(_folder.Path, ".eosorphans")).Length);
    }

    [Fact]
    public void An_empty_mount_is_labelled_and_recognized_on_the_next_attach()
    {
        _disk.Attach(new FsId(3), "uuid-3", labelled: false);
        Assert.Equal("3\n", System.IO.File.ReadAllText(_folder.Of(".eosfsid")));
        Assert.Equal("uuid-3\n", System.IO.File.ReadAllText(_folder.Of(".eosfsuuid")));
        _disk.Attach(new FsId(3), "uuid-3", labelled: true);
        Assert.Equal((new FsId(3), "uuid-3"), _disk.ReadLabel());
    }

    [Fact]
    public void A_disk_with_the_label_of_another_filesystem_is_rejected()
    {
        _disk.Attach(new FsId(3), "uuid-3", labelled: false);
        Assert.Equal(
            Errno.NoDevice,
            Assert.Throws<DiskFault>(() => _disk.Attach(new FsId(4), "uuid-3", labelled: false)).Why
        );
        var fault = Assert.Throws<DiskFault>(() => _disk.Attach(new FsId(3), "uuid-4", labelled: false));
        Assert.Contains("another filesystem", fault.Message);
    }

    [Fact]
    public void A_missing_label_is_rejected_on_a_non_empty_or_previously_labelled_mount()
    {
        Assert.Equal(
            Errno.NoDevice,
            Assert.Throws<DiskFault>(() => _disk.Attach(new FsId(3), "uuid-3", labelled: true)).Why
        );
        System.IO.File.WriteAllText(_folder.Of("photo.jpg"), "");
        var fault = Assert.Throws<DiskFault>(() => _disk.Attach(new FsId(3), "uuid-3", labelled: false));
        Assert.Equal(Errno.NotEmpty, fault.Why);
        Assert.Equal(
            Errno.NoEntry,
            Assert
                .Throws<DiskFault>(() => new FolderDisk(_folder.Of("none")).Attach(new FsId(3), "u", labelled: false))
                .Why
        );
    }

    [Fact]
    public void A_label_half_written_by_a_crash_is_completed()
    {
        System.IO.File.WriteAllText(_folder.Of(".eosfsuuid"), "uuid-3\n");
        _disk.Attach(new FsId(3), "uuid-3", labelled: false);
        Assert.Equal((new FsId(3), "uuid-3"), _disk.ReadLabel());
    }

    [Fact]
    public void Disk_space_matches_what_the_operating_system_reports()
    {
        var space = _disk.Space();
        Assert.InRange(space.Free, 1u, space.Capacity);
        Assert.Equal((ulong)new DriveInfo(_folder.Path).TotalSize, space.Capacity);
    }

    [FullDiskFact]
    public void A_full_disk_returns_ENOSPC_at_any_stage_and_leaves_no_files()
    {
        using var mount = new TinyMount(4);
        var disk = new FolderDisk(mount.Path);
        Assert.Equal(
            Errno.NoSpace,
            Assert.Throws<DiskFault>(() => disk.Begin(File, First, 100 << 20, ChecksumType.Adler32)).Why
        );
        Assert.Empty(mount.Files());

        using (var upload = disk.Begin(File, First, 0, ChecksumType.Adler32))
        {
            var written = 0L;
            var fault = Assert.Throws<DiskFault>(void () =>
            {
                for (; ; written += 1 << 20)
                    upload.Write(new byte[1 << 20], written);
            });
            Assert.Equal(Errno.NoSpace, fault.Why);
            Assert.InRange(written, 2 << 20, 4 << 20);
        }

        AssertIsEmpty();

        using (var upload = disk.Begin(File, First, 4096, ChecksumType.Adler32))
        {
            upload.Write(new byte[4096], 0);
            var filler = mount.Fill();
            var fault = Assert.Throws<DiskFault>(() => upload.Complete(Record(File, First, new byte[4096])));
            Assert.Equal(Errno.NoSpace, fault.Why);
            System.IO.File.Delete(filler);
        }

        AssertIsEmpty();

        // A process that another test starts shares the descriptors of deleted files until it calls exec.
        void AssertIsEmpty()
        {
            Assert.Empty(mount.Files());
            Assert.True(SpinWait.SpinUntil(() => disk.Space().Free == disk.Space().Capacity, TimeSpan.FromMinutes(1)));
        }
    }

    [FullDiskFact]
    public async Task Concurrent_uploads_respect_the_headroom_of_a_disk_shared_by_several_filesystems()
    {
        const int Size = 3 << 20,
            Headroom = 8 << 20,
            Fit = 5;
        using var mount = new TinyMount((Headroom + (Fit * Size) + (Size / 2)) >> 20);
        var disks = new[] { "a", "b" }
            .Select(name => new FolderDisk(Directory.CreateDirectory(Path.Combine(mount.Path, name)).FullName)
            {
                Headroom = Headroom,
            })
            .ToArray();
        foreach (var announced in new[] { Size, 0 })
        {
            var uploads = await Task.WhenAll(
                Enumerable
                    .Range(1, 4 * Fit)
                    .Select(i => Task.Run(() => Upload(disks[i % 2], new FileId((ulong)i), (ulong)announced)))
            );
            // Uploads of unknown size that grow concurrently may make each other fail.
            Assert.InRange(uploads.Count(upload => upload is not null), announced > 0 ? Fit : 1, Fit);
            Assert.True(disks[0].Space().Free >= Headroom);
            foreach (var upload in uploads)
                upload?.Dispose();
            Assert.Equal(disks[0].Space().Capacity, disks[0].Space().Free);
            Assert.Empty(mount.Files());
        }

        static IUpload? Upload(FolderDisk disk, FileId file, ulong announced)
        {
            IUpload? upload = null;
            try
            {
                upload = disk.Begin(file, First, announced, ChecksumType.Adler32);
                for (var at = 0; at < Size; at += 1 << 16)
                    upload.Write(new byte[1 << 16], at);
                return upload;
            }
            catch (DiskFault full) when (full.Why == Errno.NoSpace)
            {
                upload?.Dispose();
                return null;
            }
        }
    }

    [Fact]
    public void A_record_round_trips_and_corruption_is_detected()
    {
        var record = Record(new FileId(ulong.MaxValue), First, "x"u8.ToArray()) with
        {
            Size = 1L << 60,
            Modified = new Instant(-5),
            Blocks = new BlockTable(BlockTable.UsualBlockSize, [1, uint.MaxValue], [ulong.MaxValue, 2]),
        };
        var bytes = ReplicaRecordWire.Write(record);
        Assert.Equal(record, ReplicaRecordWire.Read(bytes));
        for (var i = 0; i < bytes.Length; i++)
        {
            var changed = (byte[])bytes.Clone();
            changed[i] ^= 0x10;
            Assert.NotEqual(record, ReplicaRecordWire.Read(changed));
            Assert.Null(ReplicaRecordWire.Read(bytes[..i]));
        }
    }

    private ReplicaRecord Store(ReadOnlySpan<byte> bytes) => Store(bytes, File);

    private ReplicaRecord Store(ReadOnlySpan<byte> bytes, FileId file)
    {
        var record = Record(file, First, bytes);
        using var upload = _disk.Begin(file, First, (ulong)bytes.Length, ChecksumType.Adler32);
        upload.Write(bytes[..2], 0);
        upload.Write(bytes[2..], 2);
        upload.Complete(record);
        return record;
    }

    private static ReplicaRecord Record(FileId file, OpenId open, ReadOnlySpan<byte> bytes) =>
        new(
            file,
            new DirectoryId(17),
            open,
            (ulong)bytes.Length,
            ChecksumStream.Compute(ChecksumType.Adler32, bytes),
            LayoutId.Create(LayoutType.Replica, 1, ChecksumType.Adler32),
            new Instant(1_700_000_000_123_456_789),
            1001
        );
}
