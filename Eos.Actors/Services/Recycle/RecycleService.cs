using System.Collections.Immutable;
using Eos.Admin;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// Purges expired entries from the recycle bin, at the intervals set by <c>recycle config</c>, and trims the
/// bins that exceed their allowance.
/// </summary>
/// <param name="interval">How often to check whether a purge is due.</param>
internal sealed class RecycleService(TimeSpan interval, OversizedBins oversized, IClock clock) : IService
{
    private const int MaxTrimsPerJob = 64;

    /// <summary>The time in which the totals of a trimmed bin reach the census.</summary>
    private static readonly TimeSpan TotalsLag = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan DelayPerRead = TimeSpan.FromSeconds(1);

    /// <summary>The time until a move of entries to the bins of teams and homes is retried after a timeout.</summary>
    private static readonly TimeSpan SortInterval = TimeSpan.FromMinutes(1);

    /// <summary>The earliest time of the next trim, for the holders that have had one recently.</summary>
    private readonly Dictionary<HistoryHolder, Instant> _nextTrim = [];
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
            return PlanSort(facts) ?? PlanTrim(facts);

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
        if (_isSorted || facts.Now < _nextSort || AccountTable.Of(facts.Instance).IsEmpty)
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

    private Job? PlanTrim(ServiceContext facts)
    {
        foreach (var past in _nextTrim.Where(next => next.Value <= facts.Now).ToList())
            _nextTrim.Remove(past.Key);
        var policy = RecycleBin.PolicyOf(facts.Instance);
        var due = oversized.Holders.Where(one => !_nextTrim.ContainsKey(one)).Take(MaxTrimsPerJob).ToImmutableArray();
        if (due.IsEmpty || policy.Allowance is null || policy.DryRun)
            return null;

        return new Job("purge bins beyond their allowance", start => new RecycleTrimOperation(
            start.Head,
            due,
            start.Facts
        ))
        {
            Ended = answer =>
            {
                if (answer is Report report)
                    foreach (var (holder, record) in due.Zip(report.Records))
                        _nextTrim[holder] = clock.Now + DelayAfter(record, policy);
            },
        };
    }

    /// <summary>A small bin is checked often, so that its notices follow new deletions promptly.</summary>
    private static TimeSpan DelayAfter(AdminRecord trim, RecyclePolicy policy)
    {
        if (trim["fits"] == "1")
            return TotalsLag;
        return int.TryParse(trim["reads"], out var reads) && TotalsLag + (reads * DelayPerRead) < policy.RemoveInterval
            ? TotalsLag + (reads * DelayPerRead)
            : policy.RemoveInterval;
    }

    /// <summary>A refused run counts too, because it has removed all that it could read.</summary>
    private void RecordCleaning(IFinal answer)
    {
        if (answer is Report { Records: [var counts] })
            _lastCleaning = (clock.Now, counts["trees"] != "0" || counts["files"] != "0");
        else if (answer is Refused { Refusal.Reason: not ErrorReason.DeletionPaused })
            _lastCleaning = (clock.Now, false);
    }
}
