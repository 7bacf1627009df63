using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Snapshots;

public class PreservedUploadTests
{
    private const int Block = BlockTable.UsualBlockSize;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_writes_neither_blocks_of_zeros_nor_shared_blocks(bool canClone) => Seeds.ForAll(6, random =>
        {
            using var folder = new TemporaryFolder();
            var volume = new CloningVolume(canClone);
            var disk = new FolderDisk(folder.Path) { Volume = volume };
            disk.Attach(new(1), "uuid", labelled: false);
            var data = new byte[(4 * Block) + (random.Next(2) * random.Next(Block))];
            for (var i = 0; i < 3; i++)
                data[random.Next(data.Length)] = 1;
            var holes = data.Chunk(Block).Count(block => block.Length == Block && !block.Contains((byte)1));

            Store(1, lineage: null);
            volume.Written = 0;
            var copy = Store(2, new PreservedName(new(1), 0));

            Assert.Equal(canClone ? 0 : data.Length - (holes * Block), volume.Written);
            Assert.True(data.AsSpan().SequenceEqual(File.ReadAllBytes(disk.PathOf(copy))));

            FileId Store(ulong file, PreservedName? lineage)
            {
                var write = FilesystemCase.Capability(file) with { Lineage = lineage };
                var content = write.Content with { Size = (ulong)data.Length, Booking = (ulong)data.Length };
                using (
                    var upload = PreservedUpload.Begin(
                        disk,
                        new(write with { Content = content }, "", 0),
                        0,
                        ChecksumType.Adler32
                    )
                )
                {
                    for (var at = 0; at < data.Length; )
                    {
                        var length = Math.Min(data.Length - at, random.Next(1, 2 * Block));
                        upload.Write(data.AsSpan(at, length), at);
                        at += length;
                    }

                    upload.Complete(FilesystemCase.Record(write, (ulong)data.Length) with { Checksum = upload.Sum() });
                }

                disk.Keep(write.File, write.Open);
                return write.File;
            }
        });

    [Fact]
    public void Zeros_in_one_stripe_do_not_become_a_hole()
    {
        using var folder = new TemporaryFolder();
        var disk = new FolderDisk(folder.Path);
        disk.Attach(new(1), "uuid", labelled: false);
        var layout = LayoutId.CreateCoded(CodedLayout.Parse("rs:2+1")!.Type, 3, 1, ChecksumType.Adler32, 4);
        var write = FilesystemCase.Capability(2) with { Lineage = new PreservedName(new(1), 0) };
        write = write with { Content = write.Content with { Layout = layout, Booking = 2 * Block } };

        using (var upload = PreservedUpload.Begin(disk, new(write, "", 0), 0, ChecksumType.Adler32))
        {
            upload.Write(new byte[Block], 0);
            upload.Complete(FilesystemCase.Record(write, Block) with { Checksum = upload.Sum() });
        }

        using var stripe = disk.Open(write.File, write.Open);
        Assert.Empty(stripe.Record.Blocks!.Holes.Runs);
    }

    /// <summary>Counts the data that is written to uploads. A clone is a copy that does not count.</summary>
    private sealed class CloningVolume(bool canClone) : ForwardingVolume(LocalVolume.Instance)
    {
        public long Written { get; set; }

        public override IVolumeFile Open(
            string path,
            FileMode mode,
            FileAccess access,
            bool isExclusive,
            FileOptions options
        )
        {
            var file = base.Open(path, mode, access, isExclusive, options);
            return path.EndsWith(".part", StringComparison.Ordinal) ? new Upload(file, this, canClone) : file;
        }

        private sealed class Upload(IVolumeFile real, CloningVolume volume, bool canClone)
            : ForwardingFile(real),
                IVolumeFile
        {
            public override void Write(ReadOnlySpan<byte> bytes, long at)
            {
                volume.Written += bytes.Length;
                base.Write(bytes, at);
            }

            bool IVolumeFile.TryClone(IVolumeFile source, long at)
            {
                var bytes = new byte[source.Length];
                if (canClone)
                    base.Write(bytes.AsSpan(0, source.Read(bytes, 0)), at);
                return canClone;
            }
        }
    }
}
