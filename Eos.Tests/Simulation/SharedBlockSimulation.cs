using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using static Eos.Tests.Support.SharedReplica;

namespace Eos.Tests.Simulation;

/// <summary>Overwrites clones, hard links and blocks that are always copied on write, on a nearly full disk.</summary>
public sealed class SharedBlockSimulation
{
    private readonly SimDisk _device = new(new SimRandom(1), SystemClock.Instance);
    private readonly SimVolume _volume;

    public SharedBlockSimulation() => _volume = new SimVolume(_device, dies: null);

    /// <summary>Each kind of disk, with an update in the journal and with one in a part file.</summary>
    public static TheoryData<SimSharing, bool> Cases =>
        new()
        {
            { SimSharing.None, false },
            { SimSharing.None, true },
            { SimSharing.Clones, false },
            { SimSharing.Clones, true },
            { SimSharing.All, false },
            { SimSharing.All, true },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void An_overwrite_without_space_for_its_merge_is_rejected(SimSharing sharing, bool hasRival) =>
        Share(Create(sharing, hasRival)).CheckRejectedOverwrite();

    [Theory]
    [MemberData(nameof(Cases))]
    public void An_accepted_overwrite_is_merged_on_a_full_disk(SimSharing sharing, bool hasRival) =>
        Share(Create(sharing, hasRival)).CheckAcceptedOverwrite();

    [Theory]
    [MemberData(nameof(Cases))]
    public void An_accepted_rewrite_is_merged_although_truncating_frees_nothing(SimSharing sharing, bool hasRival) =>
        Share(Create(sharing, hasRival)).CheckAcceptedOverwrite(truncates: true);

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_copy_between_the_completion_and_the_merge_takes_no_space_from_it(SimSharing sharing, bool hasRival)
    {
        var replica = Create(sharing, hasRival);
        replica.CheckAcceptedOverwrite(beforeMerge: () => Share(replica));
    }

    [Fact]
    public void A_stripe_reserves_like_a_replica()
    {
        var replica = Share(Create(SimSharing.Clones, hasRival: false, new StripeMark(1, 1)));
        replica.CheckRejectedOverwrite();
        replica.CheckAcceptedOverwrite();
    }

    [Fact]
    public void An_overwrite_of_blocks_that_are_not_shared_needs_its_size_only_once()
    {
        var replica = Create(SimSharing.Clones, hasRival: false);
        replica.LeaveAboveHeadroom(Size * 3 / 2);

        replica.Prepare(0, Size).Invoke();

        replica.Verify();
    }

    [Fact]
    public void The_private_copy_for_an_append_to_a_link_leaves_the_headroom()
    {
        var replica = Share(Create(SimSharing.None, hasRival: false));
        replica.LeaveAboveHeadroom(Size / 2);

        Assert.Equal(Errno.NoSpace, Assert.Throws<DiskFault>(() => replica.Prepare(Size, 1)).Why);

        replica.Verify();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_other_writer_gets_the_space_that_a_merge_has_released(bool hasRival)
    {
        var replica = Share(Create(SimSharing.Clones, hasRival));
        var merge = replica.Prepare(0, Size);
        replica.LeaveAboveHeadroom(0);
        var other = new SimVolume(_device, dies: null);
        var end = _device.BytesWritten + Size;
        var offered = new List<long>();
        _volume.Calling = () =>
        {
            if (_device.BytesWritten < end)
                offered.Add((long)FreeSpace.Measure(other, SimDisk.Root));
        };

        merge();

        Assert.InRange(offered.Max(), 0, Headroom + Tolerance);
    }

    private SharedReplica Create(SimSharing sharing, bool hasRival, StripeMark? stripe = null)
    {
        _device.Sharing = sharing;
        return new SharedReplica(_volume, SimDisk.Root, free => _device.LimitFreeSpace(free), stripe)
        {
            HasRival = hasRival,
        };
    }

    /// <summary>Shares the data in the way of the disk. One that always copies on write needs no other file.</summary>
    private SharedReplica Share(SharedReplica replica)
    {
        if (_device.Sharing == SimSharing.None)
            replica.Link();
        if (_device.Sharing == SimSharing.Clones)
            replica.Clone();
        return replica;
    }
}
