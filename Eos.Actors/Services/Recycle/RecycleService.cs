using System.Globalization;
using Eos.Admin;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Purges expired entries from the recycle bin, at the intervals set by <c>recycle config</c>.</summary>
/// <param name="interval">How often to check whether a purge is due.</param>
internal sealed class RecycleService(TimeSpan interval, IClock clock) : IService
{
    private CleaningPlan _plan = CleaningPlan.Begin;

    public string Name => "recycle";

    public bool IsOn(ServiceContext facts) => true;

    public int MaxConcurrency(ServiceContext facts) => 1;

    public IEnumerable<Source> Sources(ServiceContext facts) =>
        [new("bin", new FileSource.Once(), interval, (_, now, _) => Plan(now))];

    private Job? Plan(ServiceContext facts)
    {
        var step = _plan.Next(RecycleBin.PolicyOf(facts.Instance), facts.Now);
        if (step == CleaningStep.Nothing)
            return null;

        var options = step == CleaningStep.Count ? NoOptions.SetItem("count", "") : NoOptions;
        return new Job(step == CleaningStep.Count ? "count expired entries" : "remove expired entries", start =>
            AdminOperation.Create(
                new Administer(start.Head, "recycle", "clean", [], options),
                RecycleBin.Keeper,
                start.Facts
            )
        )
        {
            Ended = answer => RecordResult(step, answer),
        };
    }

    private void RecordResult(CleaningStep step, IFinal answer)
    {
        if (answer is not Report report)
            return;

        var counts = report.Records.SelectMany(record => record.Pairs).Where(pair => pair.Key is "trees" or "files");
        _plan = _plan.After(
            step,
            counts.Aggregate(0ul, (sum, pair) => sum + ulong.Parse(pair.Value, CultureInfo.InvariantCulture)),
            clock.Now
        );
    }
}
