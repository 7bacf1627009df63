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
        var disk = new FolderDisk(folder.Path);
        Complete(disk);
        disk.Keep(Id, Open);

        Complete(disk);
        File.Delete(disk.PathOf(Id));
        var obstacle = Directory.CreateDirectory(disk.PathOf(Id));
        Assert.Throws<DiskFault>(() => disk.Keep(Id, Open));
        obstacle.Delete();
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
}
