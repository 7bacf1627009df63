using Eos.Admin;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Views;

namespace Eos.Services;

/// <summary>Counts all files by layout, age, size and owner for <c>eos inspector</c>. It runs no jobs.</summary>
[Deletion(DeletionKind.Exempt, "Only counts files.")]
internal sealed class InspectorService : IService
{
    /// <summary>The max number of counters that fit in one stored row. Further owners are counted together.</summary>
    private const int MaxCounters = 12_000;

    private const long Day = 86_400;

    /// <summary>The lower bounds of the age bins, in seconds. The last bin also holds unknown times.</summary>
    private static readonly long[] Ages =
    [
        0,
        Day,
        7 * Day,
        30 * Day,
        90 * Day,
        365 * Day / 2,
        365 * Day,
        2 * 365 * Day,
        5 * 365 * Day,
        100 * 365 * Day,
    ];

    /// <summary>The upper bounds of the size bins, as exponents of two.</summary>
    private static readonly int[] Sizes = [12, 20, 24, 26, 27, 28, 30, 32, 34, 37, 39, 40];

    public string Name => InspectorVerbs.Service;

    public bool IsOn(ServiceContext facts) => facts.SpacesWith(Name).Any();

    public int MaxConcurrency(ServiceContext facts) => 1;

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var interval = TimeSpan.FromSeconds(
            facts.SpacesWith(Name).Min(space => facts.Number(space, "inspector.interval"))
        );
        return [new(InspectorVerbs.Source, new FileSource.Walk(), interval, Count) { IsPersistent = true }];
    }

    private static Job? Count(SourceItem item, ServiceContext facts, Tally tally)
    {
        var file = item.Entry!.File;
        if (file.IsLink)
        {
            tally.Add(file.IsHardLink ? "summary/all/hardlinks" : "summary/all/symlinks");
            return null;
        }

        var size = (long)file.Content.Size;
        tally.Add("summary/all/files");
        tally.Add("summary/all/volume", size);
        if (HardLinkRules.IsShared(item.Entry))
            tally.Add("summary/all/hardlinkvolume", size);
        CountLayout(item.Entry, facts.View, tally);

        var (born, accessed) = (BinOf(file.Times.Born, facts.Now), BinOf(file.Accessed, facts.Now));
        var sizeBin = Sizes.Select(power => 1L << power).FirstOrDefault(bound => size <= bound);
        foreach (
            var bin in (string[])
                [
                    $"accesstime/{accessed}",
                    $"birthtime/{born}",
                    $"birthvsaccesstime/{born}:{accessed}",
                    $"size/{sizeBin}",
                ]
        )
        {
            tally.Add($"{bin}/files");
            tally.Add($"{bin}/volume", size);
        }

        CountOwners(file, "disk", PhysicalOf(file.Content), facts.Now, tally);
        if (file.IsOnTape())
            CountOwners(file, "tape", size, facts.Now, tally);
        return null;
    }

    private static void CountOwners(FileRecord file, string medium, long bytes, Instant now, Tally tally)
    {
        var kilobyteDays = (long)Math.Round(bytes / 1e3 * Math.Max(0, (now - file.Times.Born).TotalDays));
        foreach (var (kind, id) in new[] { ($"user:{medium}", file.Owner.Uid), ($"group:{medium}", file.Owner.Gid) })
        {
            var owner =
                tally.Counts.Count < MaxCounters || tally.Counts.ContainsKey($"{kind}/{id}/bytes") ? $"{id}" : "others";
            tally.Add($"{kind}/{owner}/bytes", bytes);
            tally.Add($"{kind}/{owner}/{InspectorVerbs.KilobyteDays}", kilobyteDays);
        }
    }

    private static void CountLayout(FileEntry entry, ViewState view, Tally tally)
    {
        var content = entry.File.Content;
        var layout = $"layout/{content.Layout}";
        var delta = content.Locations.Length - content.Layout.Stripes;
        tally.Add($"{layout}/locations", content.Locations.Length);
        tally.Add($"{layout}/nolocation", content.Locations.IsEmpty ? 1 : 0);
        tally.Add($"{layout}/unlinkedlocations", entry.Unlinked.Length);
        tally.Add($"{layout}/shadowlocation", content.Locations.Count(fs => !view.Filesystems.ContainsKey(fs)));
        tally.Add($"{layout}/shadowdeletion", entry.Unlinked.Count(fs => !view.Filesystems.ContainsKey(fs)));
        tally.Add($"{layout}/repdelta:{delta:+0;-0;0}");
        tally.Add($"{layout}/zerosize", content.Size == 0 ? 1 : 0);
        tally.Add($"{layout}/volume", (long)content.Size);
        tally.Add($"{layout}/physicalsize", PhysicalOf(content));
    }

    private static long PhysicalOf(Content content) =>
        (long)content.Size * content.Locations.Length / content.Layout.Needed;

    private static long BinOf(Instant time, Instant now) =>
        time == Instant.Epoch ? Ages[^1] : Ages.Last(age => age <= Math.Max(0, (now - time).TotalSeconds));
}
