using Eos.Api;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Unit;

public sealed class SuspectPlacementTests
{
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);
    private static readonly FsId First = new(1);

    [Fact]
    public void Suspects_get_only_the_copies_that_no_other_disk_can_take() => Seeds.ForAll(500, random =>
        {
            var all = Enumerable
                .Range(1, random.Next(1, 12))
                .Select(id =>
                    Disk(id, 1000) with
                    {
                        Node = $"n{random.Next(5)}",
                        IsSuspect = random.Next(3) == 0,
                        Strategy = (Strategy)random.Next(4),
                    }
                )
                .ToList();
            var request = new PlacementRequest("default", random.Next(1, 6), 1, (ulong)random.Next())
            {
                Parities = random.Next(2),
            };

            var (chosen, refusal) = Placement.Choose(request, all);

            Assert.Equal(Placement.Choose(request, all.ConvertAll(c => c with { IsSuspect = false })).Refusal, refusal);
            var healthy = all.Where(c => !c.IsSuspect)
                .DistinctBy(c => request.Parities > 0 ? $"{c.Fs}" : c.Node)
                .Count();
            Assert.Equal(Math.Max(0, chosen.Length - healthy), all.Count(c => c.IsSuspect && chosen.Contains(c.Fs)));
        });

    [Theory]
    [InlineData("Errors", 3, 2, 2, false)]
    [InlineData("Slow", 3, 2, 2, false)]
    [InlineData("Hung", 3, 3, 2, false)]
    [InlineData("Slow", 3, 3, 3, true)]
    [InlineData("Errors", 2, 2, 2, true)]
    [InlineData("Inodes", 1, 1, 1, true)]
    public void An_upload_prefers_fewer_copies_to_a_failing_disk_but_is_never_refused(
        string reason,
        int disks,
        int replicas,
        int copies,
        bool usesSuspect
    )
    {
        var view = ViewOf(disks, 1, Enum.Parse<Suspicion>(reason));
        for (var turn = 0ul; turn < 20; turn++)
        {
            var request = new PlacementRequest("default", replicas, 1, turn);
            var (chosen, _) = new PlacementFacts(Silence).ChooseForUpload(view, Instant.Epoch, request, []);
            Assert.Equal((copies, usesSuspect), (chosen.Length, chosen.Contains(First)));
        }
    }

    [Theory]
    [InlineData(12, 1, 1)]
    [InlineData(12, 3, 3)]
    [InlineData(2, 1, 1)]
    [InlineData(12, 8, 0)]
    [InlineData(3, 3, 0)]
    [InlineData(1, 1, 0)]
    public void Slow_disks_are_suspect_only_as_a_minority_of_their_group(int disks, int slow, int suspects) =>
        Assert.Equal(
            suspects,
            ViewOf(disks, slow, Suspicion.Slow).Filesystems.Values.Count(fs => fs.Report.Health.IsSuspect)
        );

    [Fact]
    public void A_suspect_comes_last_even_if_it_is_nearest()
    {
        var view = ViewOf(2, 1, Suspicion.Hung);
        var holders = ViewRules.Holders(view, [First, new(2)], Instant.Epoch, Silence);
        Assert.Equal(First, Access.Order(holders, "rack1", 0)[1]);
        Assert.Equal(First, ViewRules.WithNearestFirst(view, [First, new(2)], "rack1", prefersOwn: true)[1]);
    }

    [Theory]
    [InlineData(3, 38, 48)]
    [InlineData(12, 10, 15)]
    public void A_new_disk_among_full_ones_gets_more_files_but_not_half(int disks, int minPercent, int maxPercent) =>
        Assert.InRange(
            PercentOnFirst([Disk(1, 10_000), .. Enumerable.Range(2, disks - 1).Select(id => Disk(id, 200))]),
            minPercent,
            maxPercent
        );

    [Fact]
    public void A_busy_disk_gets_fewer_files() =>
        Assert.InRange(PercentOnFirst([Disk(1, 1000) with { PendingCalls = 12 }, Disk(2, 1000)]), 16, 24);

    private static int PercentOnFirst(Candidate[] all) =>
        Enumerable
            .Range(0, 3000)
            .Count(turn => Placement.Choose(new("default", 1, 1, (ulong)turn), all).Chosen[0] == First) / 30;

    private static Candidate Disk(int id, ulong free) =>
        new(new FsId((uint)id), $"n{id}", "", "default", "default.0", true, free, 0);

    /// <summary>Returns the view after two reports of each disk. The first disks are the sick ones.</summary>
    private static ViewState ViewOf(int disks, int sick, Suspicion reason) =>
        (
            from sequence in Enumerable.Range(1, 2)
            from id in Enumerable.Range(1, disks)
            select new FsReport(
                new FsIdentity(new FsId((uint)id), $"u{id}", $"n{id}", 1, "/disk", "default", "default.0", $"rack{id}"),
                ConfigStatus.ReadWrite,
                new FsHealth(BootStatus.Booted, Errno.None, "") { Suspicion = id <= sick ? reason : Suspicion.None },
                new FsUsage(1000, 400, 10, 100, 90, 0),
                FsLoad.Idle with
                {
                    SlowProbe = TimeSpan.FromSeconds(id <= sick ? 1 : 0),
                },
                1,
                (ulong)sequence,
                Instant.Epoch
            )
        ).Aggregate(ViewState.Empty, (view, report) => view.Apply(report, Instant.Epoch));
}
