using System.Globalization;
using Eos.Admin;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Makes the copies that `fs clone` has asked for. A job's text is its source, its slot the target.</summary>
internal sealed class CloneService : IService
{
    public string Name => FsCloneOperation.Service;

    public bool IsOn(ServiceFacts facts) => true;

    public int Width(ServiceFacts facts) => facts.Number("clone.ntx");

    public IEnumerable<Source> Sources(ServiceFacts facts) =>
        [
            new("queue", new FileSource.Queue(Name), facts.Settings.Interval, (item, _, _) => Plan(item))
            {
                QuietInterval = RepairService.QuietInterval,
            },
        ];

    private static Job Plan(SourceItem item)
    {
        var source = new FsId(uint.Parse(item.Job!.Text, CultureInfo.InvariantCulture));
        var target = new FsId(uint.Parse(item.Job.Slot, CultureInfo.InvariantCulture));
        return new Job($"copy from filesystem {source} to {target}", start => new CopyJob(
            item,
            source,
            target,
            moves: false,
            start
        ));
    }
}
