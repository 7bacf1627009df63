using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that the cost of opens and sweeps does not grow with the number of filesystems.</summary>
public sealed class ManyDisksTests
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);

    private ulong _reports;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [InlineData("replica", "2")]
    [InlineData("raid6", "6")]
    public void Opens_among_50000_disks_allocate_at_most_twice_as_much_as_among_500(string layout, string stripes)
    {
        long BytesWith(uint disks)
        {
            var eos = new NamespaceInMemory();
            var report = (uint fs) => eos.View = eos.View.Apply(Report(fs, $"default.{fs / 25}", 1 << 30), eos.Now);
            for (uint fs = 0; fs < disks; fs++)
                report(fs + 1);
            var forced = NoOptions.Add("sys.forced.layout", layout).Add("sys.forced.nstripes", stripes);
            eos.Must(h => new MakeDirectory(h, "/eos/dev/d", Parents: true, Mode: null));
            eos.Must(h => new ChangeAttributes(h, "/eos/dev/d", forced, "", false));
            eos.Put("/eos/dev/d/first");

            var before = GC.GetAllocatedBytesForCurrentThread();
            for (uint i = 1; i <= 20; i++)
            {
                report(i); // With this many disks, the view changes between any two opens.
                eos.Put($"/eos/dev/d/{i}");
                report(i);
                var read = Assert.IsType<Redirect>(eos.Do(h => new OpenRead(h, $"/eos/dev/d/{i}")));
                Assert.Equal(stripes, $"{read.Locations.Length}");
                Assert.IsType<FileInformation>(eos.Do(h => new Inform(h, $"/eos/dev/d/{i}")));
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        BytesWith(50);
        Assert.InRange(BytesWith(50_000), 1, 2 * BytesWith(500));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Placement_group_by_group_matches_placement_over_all_filesystems(int seed)
    {
        var (chance, now, view) = (new Random(seed), Instant.Epoch, ViewState.Empty);
        var facts = new PlacementFacts(Silence);
        for (ulong turn = 0; turn < 400; turn++)
        {
            now += TimeSpan.FromSeconds(chance.Next(3));
            var (fs, group) = (
                (uint)chance.Next(1, 40),
                $"{(chance.Next(5) == 0 ? "spare" : "default")}.{chance.Next(9, 12)}"
            );
            view =
                chance.Next(10) == 0
                    ? view.WithLost([new FsId(fs)], now)
                    : view.Apply(Report(fs, group, (ulong)chance.Next(1000)), now);
            var request = new PlacementRequest("default", chance.Next(1, 6), (ulong)chance.Next(500), turn)
            {
                Parities = chance.Next(2),
                Group = chance.Next(5) == 0 ? "10" : "",
            };
            FsId[] unreachable = [new FsId(fs)];

            var (chosen, refusal) = facts.ChooseForUpload(view, now, request, unreachable);

            var all = ViewRules.Candidates(view, now, Silence);
            var expected = UploadPlacement.Choose(request, all, unreachable);
            Assert.Equal(expected.Chosen.AsEnumerable(), chosen);
            Assert.Equal(expected.Refusal, refusal);
            Assert.Equal(
                ViewRules.Spaces(view, now, Silence).Select(one => (one.Name, one.Sums.Used, one.Sums.Writable > 0)),
                from one in view.Spaces
                orderby one.Key
                select (one.Key, one.Value.Used, facts.Spaces(view, now)[one.Key].Takes)
            );
        }
    }

    [Theory]
    [InlineData(10_000, 1000, 2000)]
    [InlineData(1, 30_000, 50_000)]
    public async Task A_sweep_reads_about_as_many_rows_as_the_disk_has_files(ulong apart, int count, int maxRows)
    {
        var fs = new FsId(1);
        var files = Enumerable.Range(1, count).Select(n => new FileId((ulong)n * apart)).ToList();
        var (found, read) = (new List<FileId>(), 0);

        foreach (var folder in files.GroupBy(file => file.Value / 10_000))
            found.AddRange((await FileIndex.FilesOn(LookAsync, fs, folder.First(), folder.Last())).Order());

        Assert.Equal(files, found);
        Assert.InRange(read, count, maxRows);

        Task<IAnswer> LookAsync(ScanIndex scan)
        {
            var after = NamespaceIndex.FileOf(scan.After.Span).Value;
            var page = files.SkipWhile(file => file.Value <= after).Take(scan.MaxRows).ToList();
            read += page.Count;
            var rows = page.Select(file => new KvRow(NamespaceIndex.Key(fs, file), default));
            return Task.FromResult<IAnswer>(new IndexRows([.. rows], page[^1] != files[^1]));
        }
    }

    private FstProtocol.FsReport Report(uint fs, string group, ulong free) =>
        new(
            new FstProtocol.FsIdentity(
                new FsId(fs),
                "uuid",
                $"node{fs % 17}",
                8001,
                "/",
                group.Split('.')[0],
                group,
                ""
            ),
            FstProtocol.ConfigStatus.ReadWrite,
            new FstProtocol.FsHealth(FstProtocol.BootStatus.Booted, Errno.None, ""),
            new FstProtocol.FsUsage(1ul << 31, free, 0, 100, 100, 0),
            FstProtocol.FsLoad.Idle,
            1,
            ++_reports,
            Instant.Epoch
        );
}
