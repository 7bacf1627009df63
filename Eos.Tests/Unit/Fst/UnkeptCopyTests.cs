using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public sealed class UnkeptCopyTests
{
    private static readonly FileId Id = new(9);
    private static readonly OpenId Open = new(new OpId(Guid.NewGuid(), 1));

    [Fact]
    public void A_repair_copy_whose_rename_failed_is_deleted_with_its_replica()
    {
        using var folder = new TemporaryFolder();
        var volume = new FailingRenames();
        var disk = new FolderDisk(folder.Path) { Volume = volume };
        Complete(disk);
        disk.Keep(Id, Open);

        Complete(disk);
        File.Delete(disk.PathOf(Id));
        volume.Fails = true;
        Assert.Throws<DiskFault>(() => disk.Keep(Id, Open));
        volume.Fails = false;
        Assert.True(disk.IsUnsettled(Id, Open));

        disk.Delete([Id]);
        Assert.Empty(folder.Files());
    }

    private static void Complete(FolderDisk disk)
    {
        var sum = ChecksumStream.Compute(ChecksumType.Adler32, "hello"u8);
        var layout = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32);
        using var upload = disk.BeginAnew(Id, Open, 5, ChecksumType.Adler32);
        upload.Write("hello"u8, 0);
        upload.Complete(new ReplicaRecord(Id, new DirectoryId(17), Open, 5, sum, layout, default, 0));
    }

    private sealed class FailingRenames() : ForwardingVolume(LocalVolume.Instance)
    {
        public bool Fails { get; set; }

        public override void Move(string from, string to)
        {
            if (Fails)
                throw new IOException("the rename fails");
            base.Move(from, to);
        }
    }
}
