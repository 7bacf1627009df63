using System.Globalization;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Compares every file's copies with the namespace and stores the differences as findings. Also lists all disks to find
/// unregistered copies. With <c>repair</c> on, repairs the findings, and corrects wrong copy counts without waiting for
/// the grace period.
/// </summary>
[Deletion(DeletionKind.Exempt, "Its jobs check the pause before they drop or overwrite a copy.")]
internal sealed class FsckService : IService
{
    public string Name => RunnerProtocol.Fsck;

    public bool BacksOff => true;

    public bool TakesBatches => true;

    public bool IsOn(ServiceContext facts) => facts.IsOn("fsck.collect");

    public int MaxConcurrency(ServiceContext facts) => facts.Number("fsck.max-thread-pool-size");

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var minutes = ServiceKeys.Number(facts.Instance, "fsck.collect-interval-min") ?? 0;
        var interval = TimeSpan.FromMinutes(minutes > 0 ? minutes : 1);
        var category = facts.IsOn("fsck.repair") ? ServiceKeys.Text(facts.Instance, "fsck.repair-category") : "";
        yield return new(
            $"findings:{category}",
            DegradedFiles.Damaged,
            category.Length > 0 ? facts.Settings.Interval : interval,
            (item, now, _) => RepairService.Examine(item, Repairs(item, category), now.IsOn("fsck.best-effort"))
        );
        if (category is "all" or Finding.CountTag)
            yield return new("degraded", FileSource.Degraded, facts.Settings.Interval, (item, now, _) =>
                RepairService.Plan(item, now)
            );
        yield return new("collect", new FileSource.Walk(), interval, (item, _, _) => Check(item))
        {
            IsPersistent = true,
        };
        foreach (var source in StraySources(facts, interval, repairs: category is "all" or Finding.UnregisteredTag))
            yield return source;
    }

    private IEnumerable<Source> StraySources(ServiceContext facts, TimeSpan interval, bool repairs)
    {
        yield return new("queue", new FileSource.Queue(Name), facts.Settings.Interval, (item, _, _) => Clean(item))
        {
            QuietInterval = RepairService.QuietInterval,
        };
        yield return new(repairs ? "strays:repair" : "strays", new FileSource.Strays(), interval, Examine);
        foreach (var fs in facts.View.Filesystems.Keys.Where(fs => facts.Places.PresenceOf(fs) == Presence.Online))
            yield return new($"disk:{fs}", new FileSource.Unindexed(fs), interval, Examine) { IsPersistent = true };

        Job Examine(SourceItem item, ServiceContext now, Tally tally) =>
            new($"check the copy on filesystem {item.Stray!.Fs}", start => new StrayJob(item, item.Stray.Fs, start)
            {
                Repairs = repairs,
            });
    }

    /// <summary>Plans the deletion of an orphan. The queued job's slot holds the fsid.</summary>
    private static Job Clean(SourceItem item)
    {
        var fs = new FsId(uint.Parse(item.Job!.Slot, CultureInfo.InvariantCulture));
        return new Job(item.Job.Text, start => new StrayJob(item, fs, start) { DeletesOrphan = true });
    }

    private static bool Repairs(SourceItem item, string category) =>
        category == "all" || item.Findings.Any(found => found.Tag == category);

    private static Job? Check(SourceItem item) =>
        item.Entry!.File.Content.Locations.IsEmpty
            ? null
            : new Job("check", start => new RepairJob(item, start) { Examines = OrderKind.Look, Repairs = false });
}
