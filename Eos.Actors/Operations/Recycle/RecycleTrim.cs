using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Purges the oldest items of a home or team until its bins fit the allowance. It adds up the dated directories itself,
/// because the totals of a bin may still include what was just purged or restored.
/// </summary>
internal sealed class RecycleTrim(HistoryHolder holder, OperationFacts facts, IOperationContext context)
    : RecycleWalk(name => IsBinOf(holder, name), [], facts, context)
{
    private static readonly TimeSpan MinAge = TimeSpan.FromDays(1);

    private readonly HistoryHolder _holder = holder;
    private readonly List<RecycleFolder> _folders = [];
    private ulong _held;

    /// <returns>The physical bytes by which the bins still exceed the allowance.</returns>
    public async Task<Result<ulong>> TrimAsync(HistoryAllowance allowance)
    {
        if (await new BinMeter(Facts, Context).ReadNodeAsync(_holder) is not { } node)
            return 0ul;
        if (await RunAsync() is { } unmeasured)
            return unmeasured;

        var charge = HistoryCharge.OfBin(_holder.Owner, _held, allowance);
        var excess = HistoryUse.OfBin(node.Book.WithHistory(charge)).Excess;
        var latest = Facts.ExpiryTime - MinAge;

        // The indexes of a day fill up in turn, so only the entries of one index are sorted at a time.
        var groups = _folders
            .Where(folder => folder.Day <= BinPeriod.DayOf(latest))
            .GroupBy(folder => (folder.Day, folder.Way[^1].Length, Index: folder.Way[^1]))
            .OrderBy(group => group.Key);
        foreach (var group in groups)
        {
            if (excess == 0)
                break;

            var candidates = await ReadOlderAsync(group, latest.Seconds);
            if (ReadError is { } unread)
                return unread;

            var keys = new HashSet<RecycleKey>();
            foreach (var candidate in candidates.OrderBy(one => (one.Deleted, one.Key.Id)))
            {
                if (excess == 0)
                    break;
                keys.Add(candidate.Key);
                excess -= Math.Min(excess, candidate.Physical);
            }
            if (keys.Count > 0 && await PurgeAsync(group.First().Way[1..], keys) is { } failed)
                return failed;
        }

        return excess;
    }

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        _folders.Add(folder);
        var sizes = await MeasureAsync([folder.Entry]);
        _held += sizes.GetValueOrDefault(folder.Entry.Id);
    }

    private static bool IsBinOf(HistoryHolder holder, string name) =>
        AccountBin.Parse(name) is { } bin && BinMeter.BinsOf(holder).Contains(bin);

    private async Task<List<Candidate>> ReadOlderAsync(IEnumerable<RecycleFolder> folders, long time)
    {
        var candidates = new List<Candidate>();
        foreach (var folder in folders)
        await foreach (var page in ReadAsync(folder.Entry.Id))
        {
            var items = (await ItemsOfAsync(folder, page.Self, page.Entries)).FindAll(item => item.Deleted < time);
            var trees = await MeasureAsync(items.Select(item => item.Entry).OfType<ChildEntry>());
            foreach (var item in items)
            {
                var physical = item.Entry is FileEntry file
                    ? Usage.Measure(file.File).Physical
                    : trees.GetValueOrDefault(((ChildEntry)item.Entry).Id);
                candidates.Add(new(item.Key, item.Deleted, physical));
            }
        }

        return candidates;
    }

    /// <summary>Returns the physical size of each tree.</summary>
    private async Task<Dictionary<DirectoryId, ulong>> MeasureAsync(IEnumerable<ChildEntry> trees)
    {
        var replies = await AskAllAsync(trees.Select(tree => new QuotaProtocol.ReadQuota(tree.Id, Facts.NewOp())));
        return replies
            .Where(CheckRead)
            .OfType<QuotaProtocol.QuotaRead>()
            .ToDictionary(read => read.Directory, read => BinMeter.Sum(read.Usage).Physical);
    }

    private async Task<Refused?> PurgeAsync(ImmutableArray<string> day, HashSet<RecycleKey> keys)
    {
        var purge = new RecyclePurge(
            name => IsBinOf(_holder, name),
            day,
            item => keys.Contains(item.Key),
            Facts,
            Context
        );
        return await purge.RunAsync() ?? (purge.Errors.Count > 0 ? Refuse(purge.Errors[0]) : null);
    }

    private readonly record struct Candidate(RecycleKey Key, long Deleted, ulong Physical);
}

/// <summary>
/// Runs a <see cref="RecycleTrim"/> for each holder. The report has a record for each, whose field <c>fits</c> says
/// whether its bins are now within the allowance.
/// </summary>
internal sealed class RecycleTrimOperation(Head head, ImmutableArray<HistoryHolder> holders, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var records = new List<AdminRecord>();
        var lines = new List<string> { $"checked the recycle bins of {holders.Length} homes and teams" };
        foreach (var holder in holders)
        {
            var fits = false;
            if (RecycleBin.PolicyOf(Facts.Instance()) is { DryRun: false, Allowance: { } allowance })
            {
                var (excess, end) = await new RecycleTrim(holder, Facts, Context).TrimAsync(allowance);
                fits = end is null && excess == 0;
                if (end is Refused refused)
                    lines.Add($"error: {refused.Text}");
            }
            records.Add(AdminRecord.Empty.Add("fits", fits ? "1" : "0"));
        }

        return new Report(Op, [.. records], [.. lines]);
    }
}
