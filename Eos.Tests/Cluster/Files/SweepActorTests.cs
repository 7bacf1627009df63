using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests how a filesystem actor handles the files left by an earlier run.</summary>
public sealed class SweepActorTests : FilesystemActorFixture
{
    [Fact]
    public async Task After_a_crash_owned_uploads_are_kept_and_all_other_files_are_deleted()
    {
        await ReportUntil(report => report.Health.Boot == BootStatus.Booted);
        await Actors.Terminate();
        var owned = FilesystemCase.Capability(5);
        var orphan = FilesystemCase.Capability(6);
        var lost = FilesystemCase.Capability(7);
        Write(owned);
        Write(orphan);
        Write(lost);
        Disk.Keep(lost.File, lost.Open);
        File.WriteAllText(
            Path.Combine(Disk.Root, "00000000", "00000008.00000000000000000000000000000000-8.part"),
            "cut off"
        );
        Start();
        await ReportUntil(report => report.Health is { Boot: BootStatus.Booted, Swept: false });
        Actor.Tell(new OrderSweep(new FsId(1), 7));
        await ReportUntil(report => report.Health.Swept);

        var question = await NextDirectoryMessage<WhoOwns>();
        Assert.Equal(3, question.Replicas.Length);
        Directories.LastSender.Tell(
            new Owned(
                question.Asked,
                question.Directory,
                [.. question.Replicas.Select(replica => replica.File == owned.File ? Ownership.Keep : Ownership.Drop)]
            )
        );
        var notice = await NextDirectoryMessage<ReplicaDropped>();
        Assert.Equal([orphan.File, lost.File], notice.Files.Order().ToArray());
        await FilesUntil(2);
        using (var stored = Disk.Open(owned.File, owned.Open))
            Assert.Equal(10, stored.Length);
        await Eventually.True(() => File.Exists(Disk.PathOf(owned.File)), "what is owned is kept");
        await ReportUntil(report => report.Usage.Replicas == 1);
    }

    [Fact]
    public async Task After_a_crash_an_upload_whose_file_was_moved_is_kept_if_its_new_directory_owns_it()
    {
        await ReportUntil(report => report.Health.Boot == BootStatus.Booted);
        await Actors.Terminate();
        var moved = FilesystemCase.Capability(5);
        Write(moved);
        var now = new DirectoryId(9);
        Start(file => Task.FromResult<DirectoryId?>(file == moved.File ? now : null));
        await ReportUntil(report => report.Health is { Boot: BootStatus.Booted, Swept: false });
        Actor.Tell(new OrderSweep(new FsId(1), 7));

        var question = await NextDirectoryMessage<WhoOwns>();
        Directories.LastSender.Tell(new Owned(question.Asked, question.Directory, [Ownership.Unknown]));
        WhoOwns again;
        do again = await NextDirectoryMessage<WhoOwns>();
        while (again.Directory != now);
        Directories.LastSender.Tell(new Owned(again.Asked, now, [Ownership.Keep]));
        await ReportUntil(report => report.Usage.Replicas == 1);
        await Eventually.True(() => File.Exists(Disk.PathOf(moved.File)), "it is kept");
    }

    [Fact]
    public async Task A_replica_lost_before_the_sweep_is_counted_again_after_it_is_restored()
    {
        await StoreAndCommitAsync(5);
        await Actors.Terminate();
        var lost = FilesystemCase.Capability(5, CapabilityOperation.Restore);
        Directory.Delete(Path.GetDirectoryName(Disk.PathOf(lost.File))!, recursive: true);
        Start();
        await ReportUntil(report => report.Health.Boot == BootStatus.Booted);
        Actor.Tell(new OrderSweep(new FsId(1), 7));
        Assert.Equal(0ul, (await ReportUntil(report => report.Health.Swept)).Usage.Replicas);

        var (transfer, record) = await StoreAsync(lost);
        var answer = Gate.CommitAsync(new Finish(transfer, record));
        Actor.Tell(new Committed((await NextDirectoryMessage<AttachReplica>()).Op, lost.File));
        await answer.WaitAsync(Eventually.Timeout);
        await ReportUntil(report => report.Usage.Replicas == 1).WaitAsync(Eventually.Timeout);
    }

    [Fact]
    public async Task Replicas_written_by_an_earlier_version_get_block_checksums()
    {
        for (var file = 1ul; file <= 3; file++)
        {
            await StoreAndCommitAsync(file);
            var capability = FilesystemCase.Capability(file);
            using var stored = Disk.Open(capability.File, capability.Open);
            var sum = ChecksumStream.Compute(stored.Record.Checksum.Type, new byte[stored.Length]);
            Disk.Rewrite(stored.Record with { Blocks = null, Checksum = sum });
        }
        Actor.Tell(new OrderSweep(new FsId(1), 1));
        var question = await NextDirectoryMessage<WhoOwns>();
        Directories.LastSender.Tell(
            new Owned(question.Asked, question.Directory, [.. question.Replicas.Select(_ => Ownership.Keep)])
        );
        await ReportUntil(report => report.Usage.Unsummed == 3);
        await ReportUntil(report => report.Usage.Unsummed == 0);
        Assert.All(Disk.Survey().SelectMany(folder => folder.Kept), record => Assert.NotNull(record.Blocks));
    }
}
