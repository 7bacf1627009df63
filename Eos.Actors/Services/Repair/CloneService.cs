using Eos.Instance;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Makes copies for <c>fs clone</c>, and finishes slow <c>file move</c> or <c>replicate</c> copies.</summary>
[Deletion(DeletionKind.Exempt, "Copies and moves only what an administrator has named.")]
internal sealed class CloneService : IService
{
    public string Name => RunnerProtocol.Clone;

    public bool IsOn(ServiceContext facts) => true;

    public int MaxConcurrency(ServiceContext facts) => facts.Number("clone.ntx");

    public IEnumerable<Source> Sources(ServiceContext facts) =>
        [
            new("queue", new FileSource.Queue(Name), facts.Settings.Interval, (item, _, _) => Plan(item))
            {
                QuietInterval = RepairService.QuietInterval,
            },
        ];

    private static Job Plan(SourceItem item)
    {
        var copy = QueuedCopy.Read(item.Job!);
        return new Job(copy.Text, start => new CopyJob(item, copy.Source, copy.Target, copy.Moves, start));
    }
}
