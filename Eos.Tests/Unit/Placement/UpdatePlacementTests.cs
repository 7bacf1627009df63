using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

public class UpdatePlacementTests
{
    private static readonly LayoutId Replicas = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32);
    private static readonly LayoutId Stripes = LayoutId.CreateCoded(LayoutType.Rs, 3, 1, ChecksumType.Adler32, 0);
    private static readonly ImmutableHashSet<FsId> None = [];
    private static readonly OpSource Ops = OpSource.Fresh();

    [Fact]
    public void An_update_needs_two_replicas_or_a_spare_stripe()
    {
        Assert.Equal("2,1", Describe(new UpdatePlacement(FileOn(Replicas, 1, 2, 3), Ids(2, 1)).Existing(None)));
        Assert.Null(new UpdatePlacement(FileOn(Replicas, 1, 2), Ids(2)).Existing(None));
        Assert.Null(new UpdatePlacement(FileOn(Replicas, 1, 2), Ids(1, 2)).Existing(Ids(1).ToHashSet()));
        Assert.Null(new UpdatePlacement(FileOn(Stripes, 1, 2, 3), Ids(1, 2)).Existing(None));
    }

    [Fact]
    public void The_log_of_a_fill_counts_as_a_copy_but_cannot_be_the_head()
    {
        var file = WithFill(FileOn(Replicas, 1, 2), target: 3);

        Assert.Equal("1 and log 3", Describe(new UpdatePlacement(file, Ids(3, 1)).Existing(None)));
        Assert.Equal("1,2", Describe(new UpdatePlacement(file, Ids(1, 2)).Existing(None)));
        Assert.Null(new UpdatePlacement(file, Ids(3)).Existing(None));
    }

    [Fact]
    public void A_stripe_that_is_being_moved_counts_once()
    {
        var file = AfterUpdate(WithFill(FileOn(Stripes, 1, 2, 3), target: 4, replaces: 1));

        Assert.Null(new UpdatePlacement(file, Ids(1, 2, 4)).Existing(None));
        Assert.Equal("2,3 and log 4", Describe(new UpdatePlacement(file, Ids(2, 3, 4)).Existing(None)));
    }

    [Fact]
    public void The_repair_of_a_stripe_in_place_does_not_hold_up_updates()
    {
        var file = WithFill(FileOn(Stripes, 1, 2, 3), target: 2);

        Assert.Equal("1,3 and log 2", Describe(new UpdatePlacement(file, Ids(1, 3, 2)).Existing(None)));
    }

    [Fact]
    public void A_new_fill_prefers_a_disk_with_enough_space_and_without_a_pending_deletion()
    {
        var placement = new UpdatePlacement(FileOn(Replicas, 1, 2), Ids(1));
        Candidate[] disks = [Disk(1), Disk(2), Disk(3, free: 10), Disk(4), Disk(5)];

        for (var turn = 0ul; turn < 20; turn++)
        {
            Assert.Equal("1 and new log 5", Describe(placement.WithNewFill(None, disks, Ids(4), turn)));
            Assert.Equal("1 and new log 4", Describe(placement.WithNewFill(None, disks[..4], Ids(4), turn)));
            Assert.Equal("1 and new log 3", Describe(placement.WithNewFill(None, disks[..3], [], turn)));
            Assert.Null(placement.WithNewFill(Ids(3).ToHashSet(), disks[..3], [], turn));
        }
    }

    [Fact]
    public void No_fill_starts_without_enough_locations_to_read_the_file()
    {
        var placement = new UpdatePlacement(FileOn(Stripes, 1, 2, 3), Ids(1));

        Assert.Null(placement.WithNewFill(None, [Disk(1), Disk(4), Disk(5)], [], turn: 0));
        Assert.Null((placement with { Online = Ids(1, 2) }).WithFillInPlace(None, new FsId(2)));
        Assert.Equal(
            "1,3 and new log 2",
            Describe((placement with { Online = Ids(1, 2, 3) }).WithFillInPlace(None, new FsId(2)))
        );
    }

    private static ImmutableArray<FsId> Ids(params uint[] numbers) => [.. numbers.Select(number => new FsId(number))];

    private static Candidate Disk(uint id, ulong free = 1ul << 40) =>
        new(new FsId(id), $"n{id}", "", "default", "default.0", true, free, 0);

    private static FileRecord FileOn(LayoutId layout, params uint[] locations) =>
        new(
            new FileId(1),
            new OpenId(Ops.Next()),
            default,
            0,
            default,
            new Content(1000, Checksum.None, layout, Ids(locations)),
            ImmutableSortedDictionary<string, string>.Empty
        );

    private static FileRecord WithFill(FileRecord file, uint target, uint? replaces = null)
    {
        var stripe = file.Content.Layout.IsCoded ? 0 : default(int?);
        var replaced = replaces is { } fs ? new FsId(fs) : default(FsId?);
        var fill = new Fill(Ops.Next(), new FsId(target), replaced, stripe, FileVersion.Of(file));
        return file with { Content = FillPolicy.Start(file.Content, fill) };
    }

    private static FileRecord AfterUpdate(FileRecord file) => file with { Open = new OpenId(Ops.Next()) };

    private static string Describe(UpdateTargets? targets) =>
        string.Join(',', targets!.Locations.Select(fs => fs.Value))
        + (targets.Logger is { } fs ? $" and {(targets.StartsFill ? "new " : "")}log {fs.Value}" : "");
}
