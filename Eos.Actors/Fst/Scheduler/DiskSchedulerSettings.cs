using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The settings of each disk's scheduler: <c>eos.fst.scheduler</c>.</summary>
/// <param name="MaxRunning">The max number of concurrent calls.</param>
/// <param name="MaxQueued">The number of waiting calls at which new transfers are refused.</param>
internal sealed record DiskSchedulerSettings(
    int MaxRunning = 8,
    int MaxQueued = 512,
    int ClientShare = 60,
    int UrgentRepairShare = 60,
    int RepairShare = 40,
    int BackgroundShare = 20
)
{
    public static DiskSchedulerSettings From(Settings s)
    {
        return new(
            Read("max-running", 256),
            Read("max-queued", 100_000),
            Read("client-share", 1000),
            Read("urgent-repair-share", 1000),
            Read("repair-share", 1000),
            Read("background-share", 1000)
        );

        int Read(string key, int max) => SettingRange.Check($"eos.fst.scheduler.{key}", s.Int(key), 1, max);
    }

    public int ShareOf(IoClass kind) =>
        kind switch
        {
            IoClass.Client => ClientShare,
            IoClass.UrgentRepair => UrgentRepairShare,
            IoClass.Repair => RepairShare,
            _ => BackgroundShare,
        };
}
