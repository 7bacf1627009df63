using System.Collections.Immutable;
using System.Numerics;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Brings the bins of a home or team within the allowance. It announces which entries must go, and purges those whose
/// notice is due. The smallest entries stay, up to half of the allowance, and of the others the oldest go first. It
/// adds up the dated directories itself, because a bin's totals may still include what was just purged or restored.
/// </summary>
internal sealed class RecycleTrim(HistoryHolder holder, OperationFacts facts, IOperationContext context)
    : RecycleWalk(name => IsBinOf(holder, name), [], facts, context)
{
    private readonly HistoryHolder _holder = holder;
    private readonly List<RecycleFolder> _folders = [];
    private ulong _held;

    /// <summary>Whether entries were purged, after which the remaining notices need another run.</summary>
    public bool HasPurged { get; private set; }

    /// <summary>The number of directories and pages that were read.</summary>
    public int Reads { get; private set; }

    private BinNoticeRows Rows => new(Facts, Context);

    private AccountBin MainBin => BinNoticeRows.MainBinOf(_holder);

    /// <summary>The indexes of a day fill up in turn, so only the entries of one index are sorted at a time.</summary>
    private IEnumerable<List<RecycleFolder>> Groups =>
        _folders
            .GroupBy(folder => (folder.Day, folder.Way[^1].Length, Index: folder.Way[^1]))
            .OrderBy(group => group.Key)
            .Select(group => group.ToList());

    /// <returns>The physical bytes by which the bins still exceed the allowance.</returns>
    public async Task<Result<ulong>> TrimAsync(HistoryAllowance allowance)
    {
        if (await new BinMeter(Facts, Context).ReadNodeAsync(_holder) is not { } node)
            return 0ul;
        if (await RunAsync() is { } unmeasured)
            return unmeasured;

        var use = HistoryUse.OfBin(node.Book.WithHistory(HistoryCharge.OfBin(_holder.Owner, _held, allowance)));
        var stored = await Rows.ReadNoticesAsync(MainBin);
        var isCurrent = (stored.Held, stored.Excess) == (_held, use.Excess);
        var notices = isCurrent ? stored : await PlanAsync(stored, use);
        if (ReadError is { } unread)
            return unread;
        if (!isCurrent && !(stored.Notices.IsEmpty && notices.Notices.IsEmpty))
            await Rows.WriteAsync(MainBin, notices);

        var due = notices.Notices.LastOrDefault(notice => notice.Due <= Facts.ExpiryTime.Seconds);
        if (due is null)
            return use.Excess;

        var result = await PurgeAsync(due, use.Excess);
        if (result.End is null)
        {
            var later = notices.Notices.RemoveAll(notice => notice.Due <= due.Due);
            await Rows.WriteAsync(MainBin, notices with { Notices = later, Held = 0 });
        }
        return result;
    }

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        Reads++;
        _folders.Add(folder);
        var sizes = await MeasureAsync([folder.Entry]);
        _held += sizes.GetValueOrDefault(folder.Entry.Id);
    }

    private static bool IsBinOf(HistoryHolder holder, string name) =>
        AccountBin.Parse(name) is { } bin && BinMeter.BinsOf(holder).Contains(bin);

    private async Task<BinNotices> PlanAsync(BinNotices earlier, HistoryUse use)
    {
        if (use.Excess == 0)
            return BinNotices.None;

        var minBytes = await FindMinBytesAsync(use.Allowed / 2);
        var (count, bytes, physical) = (0ul, 0ul, 0ul);
        var last = (Deleted: 0L, Id: 0ul);
        foreach (var group in Groups.TakeWhile(_ => physical < use.Excess))
        foreach (var one in await ReadCandidatesAsync(group))
        {
            if (one.Bytes < minBytes || physical >= use.Excess)
                continue;
            (count, bytes, physical) = (count + 1, bytes + one.Bytes, physical + one.Physical);
            last = last.CompareTo((one.Deleted, one.Key.Id)) > 0 ? last : (one.Deleted, one.Key.Id);
        }

        var plan = new BinNotice(minBytes, last.Deleted, last.Id, BinNotices.DueAfter(Facts.Now));
        return count == 0
            ? BinNotices.None
            : new(earlier.Renew(plan), count, bytes) { Held = _held, Excess = use.Excess };
    }

    /// <summary>Returns the largest power of two below which all entries together fit into a physical size.</summary>
    private async Task<ulong> FindMinBytesAsync(ulong spared)
    {
        var byMagnitude = new ulong[64];
        foreach (var group in Groups)
        foreach (var one in await ReadCandidatesAsync(group))
            byMagnitude[BitOperations.Log2(one.Bytes)] += one.Physical;

        var magnitude = 0;
        for (; magnitude < byMagnitude.Length - 1 && byMagnitude[magnitude] <= spared; magnitude++)
            spared -= byMagnitude[magnitude];
        return 1ul << magnitude;
    }

    private async Task<Result<ulong>> PurgeAsync(BinNotice due, ulong excess)
    {
        var latest = Math.Min(due.LastDeleted, (Facts.ExpiryTime - BinNotices.Period).Seconds);
        var lastDay = BinPeriod.DayOf(Instant.Epoch + TimeSpan.FromSeconds(latest));
        foreach (var group in Groups.Where(group => group[0].Day <= lastDay).TakeWhile(_ => excess > 0))
        {
            var keys = new HashSet<RecycleKey>();
            foreach (var one in await ReadCandidatesAsync(group))
            {
                if (excess == 0 || one.Deleted > latest || !due.Covers(one.Bytes, one.Deleted, one.Key.Id))
                    continue;
                if (one.ProtectedUntil > Facts.ExpiryTime.Seconds)
                    continue;
                keys.Add(one.Key);
                excess -= Math.Min(excess, one.Physical);
            }

            if (ReadError is { } unread)
                return unread;
            if (keys.Count > 0 && await PurgeAsync(group[0].Way[1..], keys) is { } failed)
                return failed;
        }

        return excess;
    }

    /// <summary>Returns the entries of some dated directories, oldest first.</summary>
    private async Task<List<Candidate>> ReadCandidatesAsync(List<RecycleFolder> folders)
    {
        var candidates = new List<Candidate>();
        foreach (var folder in folders)
        await foreach (var page in ReadAsync(folder.Entry.Id))
        {
            Reads++;
            var items = await ItemsOfAsync(folder, page.Self, page.Entries);
            var trees = await MeasureAsync(items.Select(item => item.Entry).OfType<ChildEntry>());
            foreach (var item in items)
            {
                var physical = item.Entry is FileEntry file
                    ? Usage.Measure(file.File).Physical
                    : trees.GetValueOrDefault(((ChildEntry)item.Entry).Id);
                candidates.Add(new(item.Key, item.Deleted, item.Bytes, physical, BinProtection.EndOf(item)));
            }
        }

        return [.. candidates.OrderBy(one => (one.Deleted, one.Key.Id))];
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

    /// <summary>Purges some entries of one day, and records those that are gone.</summary>
    private async Task<Refused?> PurgeAsync(ImmutableArray<string> day, HashSet<RecycleKey> keys)
    {
        var losses = (await Rows.ReadLossesAsync(MainBin)).FirstOrDefault(BinLosses.None);
        var purge = new RecyclePurge(
            name => IsBinOf(_holder, name),
            day,
            item => keys.Contains(item.Key),
            Facts,
            Context
        )
        {
            ObserveAsync = item =>
            {
                var (bin, now, remover) = (item.Folder.Bin, Facts.Now.Seconds, item.Origin.Remover);
                losses = losses.With(
                    new(bin, item.Path, item.Owner, item.Key.IsTree, item.Bytes, item.Deleted, remover, now)
                );
                return Task.CompletedTask;
            },
        };
        var refused = await purge.RunAsync();
        if (purge.Files + purge.Trees > 0)
        {
            HasPurged = true;
            await Rows.WriteAsync(MainBin, losses);
        }
        return refused ?? (purge.Errors.Count > 0 ? Refuse(purge.Errors[0]) : null);
    }

    private readonly record struct Candidate(
        RecycleKey Key,
        long Deleted,
        ulong Bytes,
        ulong Physical,
        long ProtectedUntil
    );
}

/// <summary>
/// Runs a <see cref="RecycleTrim"/> for each holder. The report has a record for each. Its field <c>fits</c> says
/// whether the bins are now within the allowance, and <c>reads</c>, unless the trim has failed, what it has cost.
/// </summary>
internal sealed class RecycleTrimOperation(Head head, ImmutableArray<HistoryHolder> holders, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    private readonly List<string> _errors = [];

    protected override async Task<IFinal> RunAsync()
    {
        var records = new List<AdminRecord>();
        foreach (var holder in holders)
            records.Add(await TrimAsync(holder));
        return new Report(
            Op,
            [.. records],
            [$"checked the recycle bins of {holders.Length} homes and teams", .. _errors]
        );
    }

    private async Task<AdminRecord> TrimAsync(HistoryHolder holder)
    {
        var unfinished = AdminRecord.Empty.Add("fits", "0");
        if (RecycleBin.PolicyOf(Facts.Instance()) is not { DryRun: false, Allowance: { } allowance })
            return unfinished;

        var trim = new RecycleTrim(holder, Facts, Context);
        var (excess, end) = await trim.TrimAsync(allowance);
        if (end is null && trim.HasPurged)
            (excess, end) = await new RecycleTrim(holder, Facts, Context).TrimAsync(allowance);
        if (end is Refused refused)
            _errors.Add($"error: {refused.Text}");
        return end is null
            ? AdminRecord.Empty.Add("fits", excess == 0 ? "1" : "0").Add("reads", (ulong)trim.Reads)
            : unfinished;
    }
}
