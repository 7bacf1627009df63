using Eos.Instance;
using Eos.Operations;
using Eos.Scheduling;

namespace Eos.Services;

/// <summary>Runs the conversions that commands and policies have requested. They stay queued while it is off.</summary>
[Deletion(DeletionKind.Cleanup, "Replaces the copies of queued files, regardless of their age.")]
internal sealed class ConverterService : IService
{
    public string Name => RunnerProtocol.Converter;

    public bool TakesBatches => true;

    public bool IsOn(ServiceContext facts) => facts.IsOn("converter.status");

    public int MaxConcurrency(ServiceContext facts) => facts.Number("converter.max-thread-pool-size");

    public IEnumerable<Source> Sources(ServiceContext facts) =>
        [
            new("queue", new FileSource.Queue(Name), facts.Settings.Interval, (item, _, _) => Plan(item))
            {
                QuietInterval = RepairService.QuietInterval,
            },
        ];

    private static Job Plan(SourceItem item) =>
        new(item.Job!.Text, start => new ConversionJob(item, Conversion.Read(item.Job.Text), start));
}
