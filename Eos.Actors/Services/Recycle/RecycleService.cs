using Eos.Admin;
using Eos.Identity;
using Eos.Instance;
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

    private (Instant At, bool HasRemoved)? _lastCleaning;
    private bool _isSorted;
    private Instant _nextSort;

    public string Name => "recycle";

    public bool IsOn(ServiceContext facts) => true;

    public int MaxConcurrency(ServiceContext facts) => 1;

    public IEnumerable<Source> Sources(ServiceContext facts) =>
        [new("bin", new FileSource.Once(), interval, (_, now, _) => Plan(now))];

    private Job? Plan(ServiceContext facts)
    {
        if (!IsCleaningDue(RecycleBin.PolicyOf(facts.Instance), facts.Now))
            return PlanSort(facts);

        return new Job("remove expired entries", start =>
            AdminOperation.Create(
                new Administer(start.Head, "recycle", "clean", [], NoOptions),
                RecycleBin.Keeper,
                start.Facts
            )
        )
        {
            Ended = RecordCleaning,
        };
    }

    private bool IsCleaningDue(RecyclePolicy policy, Instant now) =>
        _lastCleaning is not var (at, hasRemoved)
        || (now - at >= policy.CollectInterval && (!hasRemoved || now - at >= policy.RemoveInterval));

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

    /// <summary>A refused run counts too, because it has removed all that it could read.</summary>
    private void RecordCleaning(IFinal answer)
    {
        if (answer is Report { Records: [var counts] })
            _lastCleaning = (clock.Now, counts["trees"] != "0" || counts["files"] != "0");
        else if (answer is Refused refused && refused.Refusal != DeletionPause.Refusal)
            _lastCleaning = (clock.Now, false);
    }
}
