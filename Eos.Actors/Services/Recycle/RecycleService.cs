using System.Globalization;
using Eos.Admin;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Purges expired entries from the recycle bin, at the intervals set by <c>recycle config</c>.</summary>
/// <param name="interval">How often to check whether a purge is due.</param>
internal sealed class RecycleService(TimeSpan interval, IClock clock) : IService
{
    /// <summary>The time until a move of entries to the bins of teams and homes is retried after a timeout.</summary>
    private static readonly TimeSpan SortInterval = TimeSpan.FromMinutes(1);

    private CleaningPlan _plan = CleaningPlan.Begin;
    private bool _isSorted;
    private Instant _nextSort;

    public string Name => "recycle";

    public bool IsOn(ServiceContext facts) => true;

    public int MaxConcurrency(ServiceContext facts) => 1;

    public IEnumerable<Source> Sources(ServiceContext facts) =>
        [new("bin", new FileSource.Once(), interval, (_, now, _) => Plan(now))];

    private Job? Plan(ServiceContext facts)
    {
        var step = _plan.Next(RecycleBin.PolicyOf(facts.Instance), facts.Now);
        if (step == CleaningStep.Nothing)
            return PlanSort(facts);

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

    private Job? PlanSort(ServiceContext facts)
    {
        if (_isSorted || facts.Now < _nextSort || AccountTable.Of(facts.Instance).Count == 0)
            return null;

        return new Job("move entries to the bins of teams and homes", start => new RecycleSortOperation(
            start.Head,
            start.Facts
        ))
        {
            Ended = answer =>
            {
                _isSorted = answer is Report;
                _nextSort = clock.Now + (answer is Refused ? RecyclePolicy.Usual.RemoveInterval : SortInterval);
            },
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
