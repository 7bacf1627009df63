using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Adds up what the purge of some entries would free, on the disks and in the quotas.</summary>
internal sealed class PurgeForecast(OperationFacts facts, IOperationContext context) : RecycleBinClient(facts, context)
{
    /// <summary>The max number of entries that are looked up. Others count as kept by snapshots.</summary>
    private const int MaxChecks = 1_000;

    private const int MaxNamed = 20;

    /// <summary>The sizes by the main bin of each home and team.</summary>
    private readonly Dictionary<AccountBin, Load> _loads = [];
    private Load _total;
    private ulong _entries;
    private int _checks;

    private bool HasSnapshots => Facts.Snapshots.Trees.Values.Any(tree => !tree.Snapshots.IsEmpty);

    public async Task AddAsync(RecycleItem item)
    {
        var load = item.Entry is FileEntry file
            ? await MeasureAsync(item.Parent, file)
            : await MeasureAsync(((ChildEntry)item.Entry).Id);
        _entries++;
        _total += load;
        if (AccountBin.Parse(item.Folder.Bin) is { } stored && BinNoticeRows.MainBinOf(stored) is var bin)
            _loads[bin] = _loads.GetValueOrDefault(bin) + load;
    }

    /// <summary>Returns the lines, and whether the purge would destroy entries for little or nothing.</summary>
    public async Task<(List<string> Lines, bool IsFutile)> DescribeAsync()
    {
        var (all, kept) = (_total.All.Logical, _total.Kept.Logical);
        List<string> lines = [$"the purge deletes {BinSummary.Describe(_entries, all)} permanently"];
        var keeps = _checks > MaxChecks ? "may keep up to" : "keep";
        lines.Add(
            kept == 0
                ? $"it frees {ByteCount.Format(all)} on the disks"
                : $"snapshots {keeps} {ByteCount.Format(kept)} of that until they expire, so it frees "
                    + $"{ByteCount.Format(all - kept)} on the disks now"
        );
        foreach (var (bin, load) in _loads.OrderByDescending(one => one.Value.All.Physical).Take(MaxNamed))
            if (HolderOf(bin) is { } holder && await DescribeQuotaAsync(holder, load) is { } line)
                lines.Add(line);
        return (lines, kept > all / 2);
    }

    /// <summary>Adds the sizes, which the console adds up for a selection.</summary>
    public AdminRecord AddTo(AdminRecord record) =>
        record.Add("entries", _entries).Add("bytes", _total.All.Logical).Add("kept", _total.Kept.Logical);

    private HistoryHolder? HolderOf(AccountBin bin)
    {
        var accounts = Facts.Users().Accounts;
        if (bin.IsOfTeam)
            return accounts.Team(bin.Id) is { Directory.Length: > 0 } team ? HistoryHolder.Of(team) : null;
        return accounts.User(bin.Id) is { Home.Length: > 0 } user ? HistoryHolder.Of(user) : null;
    }

    /// <summary>What snapshots keep leaves the bin's allowance, and enters theirs.</summary>
    private async Task<string?> DescribeQuotaAsync(HistoryHolder holder, Load load)
    {
        var meter = new BinMeter(Facts, Context);
        if (
            load.All.Physical == 0
            || await meter.ReadNodeAsync(holder) is not { Book: var node, Self.Snapshots: var mark }
        )
            return null;

        var (allowance, held) = (RecycleBin.PolicyOf(Facts.Instance()).Allowance, await meter.MeasureAsync(holder));
        var inBin = Math.Max(held?.Physical ?? 0, load.All.Physical);
        var before = node.WithHistory(HistoryCharge.OfBin(holder.Owner, inBin, allowance));
        var after = node.WithHistory(HistoryCharge.OfBin(holder.Owner, inBin - load.All.Physical, allowance));
        if (Facts.Snapshots[mark]?.Allowance is { } ofSnapshots)
        {
            var preserved = node.History.FirstOrDefault(charge => charge.Mark == mark)?.Bytes ?? 0;
            after = after.WithHistory(new(mark, holder.Owner, preserved + load.Kept.Physical, ofSnapshots));
        }

        var freed = (double)ExcessOf(before) - ExcessOf(after);
        var size = ByteCount.Format((ulong)Math.Round(Math.Abs(freed) * load.All.Logical / load.All.Physical));
        return freed switch
        {
            > 0 => $"it frees {size} of the quota of {holder}",
            < 0 => $"it takes {size} more of the quota of {holder}, because snapshots then exceed their allowance",
            _ when HistoryUse.OfBin(before).Excess > 0 => $"it frees none of the quota of {holder}",
            _ => $"it frees none of the quota of {holder}, against which the bin does not count",
        };

        static ulong ExcessOf(QuotaNode node) => HistoryUse.Of(node).Excess + HistoryUse.OfBin(node).Excess;
    }

    private async Task<Load> MeasureAsync(DirectoryRecord directory, FileEntry entry)
    {
        var usage = Usage.Measure(entry.File);
        if (Facts.Snapshots[PreservationRules.MarkOf(directory, entry.File)] is not { Snapshots.IsEmpty: false })
            return new(usage, default);

        var isKept =
            ++_checks > MaxChecks
            || (await new ShownFiles(Context).CheckAsync(directory, entry.Name, entry.File)).MayBeShown;
        return new(usage, isKept ? usage : default);
    }

    private async Task<Load> MeasureAsync(DirectoryId tree)
    {
        if (!HasSnapshots || ++_checks > MaxChecks)
        {
            var read = await AskAsync(new QuotaProtocol.ReadQuota(tree, Facts.NewOp())) as QuotaProtocol.QuotaRead;
            var usage = BinMeter.Sum(read?.Usage ?? []);
            return new(usage, HasSnapshots ? usage : default);
        }

        var load = default(Load);
        await foreach (var page in Listings.ReadAsync(ReadPageAsync))
        {
            Context.NoteProgress();
            foreach (var entry in page?.Entries ?? [])
            {
                if (entry is FileEntry file)
                    load += await MeasureAsync(page!.Self, file);
                if (entry is not ChildEntry child)
                    continue;
                Learn(tree, child);
                load += await MeasureAsync(child.Id);
            }
        }
        return load;

        async Task<DirectoryProtocol.IReply?> ReadPageAsync(string after)
        {
            var reply = await AskAsync(
                new DirectoryProtocol.ReadPage(tree, Facts.NewOp(), after, EntryPages.MaxEntries)
            );
            if (reply is null or DirectoryProtocol.Refused)
                await Context.GiveUpAsync("a directory of the recycle bin cannot be read");
            return reply;
        }
    }

    /// <param name="Kept">The part that snapshots show.</param>
    private readonly record struct Load(Usage All, Usage Kept)
    {
        public static Load operator +(Load a, Load b) => new(a.All + b.All, a.Kept + b.Kept);
    }
}
