using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests how the copies of a rebuild are spread over a group.</summary>
public sealed class RebuildPlanTests
{
    private const ulong Size = 1 << 20;

    private static readonly LayoutId Two = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_copies_of_a_replaced_or_dead_disk_load_all_disks_evenly(bool isReplaced)
    {
        var disks = Enumerable.Range(0, 12).Select(fs => Disk(fs, node: fs % 4)).ToList();
        disks[4] = disks[4] with { Free = 100 * disks[4].Free };
        var sources = disks.FindAll(disk => disk.Node != disks[0].Node);
        var load = new CopyLoad();
        for (var job = 0; job < 54; job++)
        {
            var source = sources[job % sources.Count];
            var target = TargetOf(
                Context(disks, source, disks[0], isReplaced) with
                {
                    Turn = (ulong)job,
                    LoadOf = load.Of,
                }
            );
            load.Set(new OpId(Guid.Empty, (ulong)job), [source.Fs, target]);
        }

        Assert.All(disks.Skip(isReplaced ? 0 : 1), disk => Assert.InRange(load.Of(disk.Fs), 8, 11));
    }

    [Fact]
    public void Load_never_puts_a_copy_on_a_worse_node_or_site_or_on_an_unusable_disk()
    {
        var random = new Random(77);
        for (var round = 0; round < 2000; round++)
        {
            var disks = Enumerable
                .Range(0, 10)
                .Select(fs => Disk(fs, fs < 3 ? fs : random.Next(6)) with { Writable = fs < 3 || random.Next(3) > 0 })
                .ToList();
            var loads = disks.ToDictionary(disk => disk.Fs, _ => random.Next(6));
            var idle = Context(disks, disks[1], disks[0], isReplaced: round % 2 == 0);

            var chosen = TargetOf(idle with { LoadOf = fs => loads[fs] });

            var target = disks.Single(disk => disk.Fs == chosen);
            Assert.True(target.Writable);
            Assert.NotEqual(disks[1].Geotag, target.Geotag);
            Assert.InRange(loads[chosen], 0, loads[TargetOf(idle)]);
        }
    }

    [Fact]
    public void A_busy_replaced_disk_takes_its_copy_if_it_is_the_only_disk_at_the_other_site()
    {
        List<Candidate> disks = [Disk(0, 0), Disk(1, 1), Disk(2, 3)];
        var context = Context(disks, disks[1], disks[0], isReplaced: true);

        Assert.Equal(disks[0].Fs, TargetOf(context with { LoadOf = fs => fs == disks[0].Fs ? 9 : 0 }));
    }

    [Theory]
    [InlineData(2, 1, true)]
    [InlineData(3, 1, true)]
    [InlineData(3, 2, false)]
    [InlineData(1, 1, false)]
    public void Only_a_file_that_has_lost_all_its_redundancy_is_urgent(int replicas, int left, bool isUrgent)
    {
        var layout = LayoutId.Create(LayoutType.Replica, replicas, ChecksumType.Adler32);
        var health = HealthOf(layout, [.. Enumerable.Range(0, left).Select(fs => CopyOn(Disk(fs, fs)))]);

        Assert.Equal(isUrgent ? IoClass.UrgentRepair : IoClass.Repair, RepairPlan.ClassOf(health));
    }

    private static FsId TargetOf(RepairContext context)
    {
        var step = RepairPlan.Next(context);
        return (step as RepairStep.Copy)?.Target ?? Assert.IsType<RepairStep.Repair>(step).Fs;
    }

    private static RepairContext Context(List<Candidate> disks, Candidate source, Candidate lost, bool isReplaced)
    {
        var copy = isReplaced
            ? CopyOn(lost) with
            {
                Fault = CopyFault.Missing,
            }
            : CopyOn(lost) with
            {
                Presence = Presence.Dead,
            };
        return new RepairContext(HealthOf(Two, [CopyOn(source), copy]), Size, disks, 1);
    }

    private static FileHealth HealthOf(LayoutId layout, CopyLocation[] copies) =>
        ReplicaHealth.Classify(new Content(Size, Checksum.None, layout, [.. copies.Select(copy => copy.Fs)]), copies);

    private static CopyLocation CopyOn(Candidate disk) =>
        new(disk.Fs, Presence.Online)
        {
            Node = disk.Node,
            Group = disk.Group,
            IsWritable = true,
        };

    private static Candidate Disk(int index, int node) =>
        new(new FsId((uint)index + 1), $"node{node}", $"site{node % 2}", "default", "default.0", true, 1 << 30, 0);
}
