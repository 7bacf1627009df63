using Eos.Fst;
using Eos.Operations;
using Eos.Views;

namespace Eos.Services;

/// <summary>
/// Asks the filesystems of every file whether they have what the namespace says, and stores what differs as findings.
/// With `repair` on it also mends them, and wrong numbers of copies without waiting for the grace time.
/// </summary>
internal sealed class FsckService : IService
{
    public string Name => "fsck";

    public bool BacksOff => true;

    public bool IsOn(ServiceFacts facts) => facts.IsOn("fsck.collect");

    public int Width(ServiceFacts facts) => facts.Number("fsck.max-thread-pool-size");

    public IEnumerable<Source> Sources(ServiceFacts facts)
    {
        var minutes = ServiceKeys.Number(facts.Instance, "fsck.collect-interval-min") ?? 0;
        var interval = TimeSpan.FromMinutes(minutes > 0 ? minutes : 1);
        var category = facts.IsOn("fsck.repair") ? ServiceKeys.Text(facts.Instance, "fsck.repair-category") : "";
        yield return new(
            $"findings:{category}",
            DegradedFiles.Damaged,
            category.Length > 0 ? facts.Settings.Interval : interval,
            (item, _, _) => RepairService.Examine(item, Repairs(item, category))
        );
        if (category is "all" or Finding.CountTag)
            yield return new("degraded", FileSource.Degraded, facts.Settings.Interval, (item, now, _) =>
                RepairService.Plan(item, now)
            );
        yield return new("collect", new FileSource.Walk(), interval, (item, _, _) => Check(item))
        {
            IsRemembered = true,
        };
    }

    private static bool Repairs(SourceItem item, string category) =>
        category == "all" || item.Findings.Any(found => found.Tag == category);

    private static Job? Check(SourceItem item) =>
        item.Entry!.File.Content.Locations.IsEmpty
            ? null
            : new Job("check", start => new RepairJob(item, start) { Examines = OrderKind.Look, Repairs = false });
}
