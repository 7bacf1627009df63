using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Fst.FstProtocol;

namespace Eos.Benchmarks;

/// <summary>
/// Measures how long an open takes to choose among simulated filesystems in groups of 25, in CPU time. A report
/// precedes each open, which defeats caching; the first output line is the cost of that report. If only 500 of many
/// filesystems are used, they fit in the CPU cache as 500 alone would.
/// </summary>
public sealed class DisksBench : IBenchmark
{
    private const int Opens = 50_000;
    private const uint GroupSize = 25;
    private static readonly TimeSpan OfflineAfter = TimeSpan.FromMinutes(1);
    private ulong _reports;

    public string Name => "disks";

    public string Purpose => "the time an open takes to choose among 500 and 50 000 filesystems";

    public async Task Run(string[] args)
    {
        foreach (var (disks, used) in new (uint, uint)[] { (500, 500), (50_000, 500), (50_000, 50_000) })
        {
            var facts = new PlacementFacts(OfflineAfter);
            var view = ViewState.Empty;
            for (var fs = 1u; fs <= disks; fs++)
                view = view.Apply(ReportOf(fs), Instant.Epoch);

            await MeasureAsync("a report", (_, _) => 2);
            await MeasureAsync("that and an open for reading", (fs, _) =>
                ViewRules.Holders(view, [new FsId(fs), new FsId((fs % used) + 1)], Instant.Epoch, OfflineAfter).Length
            );
            await MeasureAsync("that and an open for writing", (_, turn) =>
            {
                facts.Spaces(view, Instant.Epoch);
                var request = new PlacementRequest("default", 2, 4096, turn % (used / GroupSize));
                return facts.ChooseForUpload(view, Instant.Epoch, request, []).Chosen.Length;
            });

            async Task MeasureAsync(string what, Func<uint, ulong, int> open)
            {
                var bytes = 0L;
                await Report.Median($"{used:N0} of {disks:N0} filesystems: {what}", "ns", () =>
                {
                    var before = Environment.CpuUsage.TotalTime;
                    bytes = -GC.GetAllocatedBytesForCurrentThread();
                    for (var turn = 0u; turn < Opens; turn++)
                    {
                        var fs = (turn * 7919 % used) + 1;
                        view = view.Apply(ReportOf(fs), Instant.Epoch);
                        if (open(fs, turn) != 2)
                            throw new InvalidOperationException($"{what}: expected two filesystems");
                    }
                    bytes += GC.GetAllocatedBytesForCurrentThread();
                    return Task.FromResult((Environment.CpuUsage.TotalTime - before).TotalNanoseconds / Opens);
                });
                Console.WriteLine($"  allocates {bytes / Opens:N0} bytes");
            }
        }
    }

    private FsReport ReportOf(uint fs) =>
        new(
            new FsIdentity(
                new FsId(fs),
                "uuid",
                $"node{fs % GroupSize}",
                8001,
                "/",
                "default",
                $"default.{(fs - 1) / GroupSize}",
                ""
            ),
            ConfigStatus.ReadWrite,
            new FsHealth(BootStatus.Booted, Errno.None, ""),
            new FsUsage(1ul << 41, 1ul << 40, 0, 100, 100, 0),
            FsLoad.Idle,
            1,
            ++_reports,
            Instant.Epoch
        );
}
