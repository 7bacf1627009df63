using Eos.Api;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

/// <summary>Tests upload placement on three nodes with two filesystems each, while some nodes are down.</summary>
public sealed class UploadPlacementTests
{
    [Theory]
    [InlineData(3, 0, 0, 3)]
    [InlineData(3, 0, 1, 2)]
    [InlineData(1, 0, 2, 1)]
    [InlineData(6, 3, 1, 4)]
    public void An_upload_uses_the_filesystems_that_are_still_online(
        int places,
        int parities,
        int down,
        int expected
    ) => Assert.Equal(expected, UploadPlacement.Choose(Request(places, parities), Nodes(down), []).Chosen.Length);

    [Theory]
    [InlineData(2, 0, 2, "2 replica(s); offline: 1, 2, 3, 4")]
    [InlineData(1, 0, 3, "1 replica(s)")]
    [InlineData(6, 2, 1, "5 stripes; offline: 1, 2")]
    public void An_upload_fails_with_TryAgain_if_too_few_filesystems_are_online(
        int places,
        int parities,
        int down,
        string reason
    )
    {
        var refusal = UploadPlacement.Choose(Request(places, parities), Nodes(down), []).Refusal!;
        Assert.Equal(Errno.TryAgain, refusal.Why);
        Assert.Contains(reason, refusal.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, 0, 2, false)]
    [InlineData(3, 0, 2, false)]
    [InlineData(6, 2, 6, true)]
    public void A_drained_node_gets_only_the_uploads_that_need_it(int places, int parities, int chosen, bool needsIt)
    {
        var nodes = Nodes(0).Select(fs => fs with { IsAvoided = fs.Node == "n0" }).ToList();
        for (var turn = 0UL; turn < 20; turn++)
        {
            var found = UploadPlacement.Choose(Request(places, parities) with { Turn = turn }, nodes, []).Chosen;
            Assert.Equal((chosen, needsIt), (found.Length, found.Any(fs => fs.Value <= 2)));
        }
    }

    [Fact]
    public void A_drained_node_is_read_last_even_if_it_is_nearest() =>
        Assert.Equal<FsId>(
            [new(2), new(1)],
            Access.Order([new(new(1), "here", 0, 0) { IsAvoided = true }, new(new(2), "far", 1, 99)], "here", 0)
        );

    [Fact]
    public void A_layout_that_needs_more_nodes_than_exist_fails_with_NoSpace() =>
        Assert.Equal(Errno.NoSpace, UploadPlacement.Choose(Request(4, 0), Nodes(1), []).Refusal!.Why);

    [Fact]
    public void Content_is_incomplete_if_its_upload_skipped_a_replica_but_not_if_one_was_dropped()
    {
        var layout = LayoutId.Create(LayoutType.Replica, 3, ChecksumType.Adler32);
        var whole = new Content(1, new Checksum(ChecksumType.Adler32, ""), layout, [new(1), new(2), new(3)]);
        Assert.True(new Content(1, whole.Checksum, layout, whole.Locations[..2]).IsIncomplete);
        Assert.False((whole with { Locations = whole.Locations[..2] }).IsIncomplete);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("fuller", false)]
    [InlineData("busier", false)]
    [InlineData("suspect", false)]
    [InlineData("farther", false)]
    [InlineData("round robin", false)]
    public void The_node_that_has_the_data_gets_a_replica_only_if_its_disks_are_as_good(string how, bool isPreferred)
    {
        var nodes = Array.ConvertAll(Nodes(0), Describe);
        for (var turn = 0UL; turn < 50; turn++)
        {
            var request = Request(2, 0) with { Turn = turn, ClientGeotag = "site" };
            var chosen = UploadPlacement.Choose(request with { IsDataHere = true }, nodes, []).Chosen;
            if (isPreferred)
                Assert.Single(chosen, fs => fs.Value <= 2);
            else
                Assert.Equal<FsId>(UploadPlacement.Choose(request, nodes, []).Chosen, chosen);
        }

        Candidate Describe(Candidate fs)
        {
            var isHere = fs.Node == "n0";
            return fs with
            {
                IsHere = isHere,
                Free = isHere && how == "fuller" ? 97u : 99,
                PendingCalls = isHere && how == "busier" ? 1u : 0,
                IsSuspect = isHere && how == "suspect",
                Geotag = isHere && how == "farther" ? "elsewhere" : "site",
                Strategy = how == "round robin" ? Strategy.RoundRobin : Strategy.Weighted,
            };
        }
    }

    [Fact]
    public void A_node_that_receives_all_uploads_gets_little_more_than_its_share()
    {
        const ulong capacity = 100_000;
        var nodes = Array.ConvertAll(Nodes(0), fs => fs with { IsHere = fs.Node == "n0", Free = capacity });
        for (var turn = 0UL; turn < 30_000; turn++)
        {
            foreach (
                var fs in UploadPlacement
                    .Choose(Request(2, 0) with { Turn = turn, IsDataHere = true }, nodes, [])
                    .Chosen
            )
                nodes[fs.Value - 1] = nodes[fs.Value - 1] with { Free = nodes[fs.Value - 1].Free - 1 };
        }

        Assert.InRange(nodes.Max(fs => fs.Free) - nodes.Min(fs => fs.Free), 0ul, capacity / 50);
    }

    private static PlacementRequest Request(int places, int parities) =>
        new("default", places, 1, 0) { Parities = parities };

    private static Candidate[] Nodes(int down) =>
        [
            .. Enumerable
                .Range(0, 6)
                .Select(i => new Candidate(
                    new FsId((uint)i + 1),
                    $"n{i / 2}",
                    "",
                    "default",
                    "default.0",
                    i / 2 >= down,
                    99,
                    0
                )
                {
                    IsDown = i / 2 < down,
                }),
        ];
}
