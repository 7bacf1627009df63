using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Follows the homes, teams and bins whose totals change. It charges each bin to its quota node, so that the quota
/// check of an upload needs no further query, and stores the names that <c>eos health</c> shows. Only one step may run
/// at a time.
/// </summary>
internal sealed class QuotaCensus
{
    /// <summary>The prefix of the rows that name the homes, teams or bins of each warning.</summary>
    public const string RowPrefix = "quota-warning/";

    public const string FullRow = RowPrefix + "full",
        OversizedRow = RowPrefix + "oversized",
        UnlimitedRow = RowPrefix + "unlimited";

    /// <summary>The share of all disks above which a bin without a limit is named, in percent.</summary>
    public const ulong MaxDiskPercent = 10;

    private const int MaxNamed = 10,
        ChecksPerStep = 1024,
        RechecksPerRound = 256;

    /// <summary>How often some unchanged holders are checked, in case a change went unnoticed.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(5);

    private readonly ChildReports _bins = new();
    private readonly BinNoticeSweep _notices = new();
    private readonly Dictionary<string, ChildReports> _parents = [];
    private readonly Queue<HistoryHolder> _queue = new();
    private readonly HashSet<HistoryHolder> _queued = [];
    private readonly HashSet<HistoryHolder> _full = [];
    private readonly HashSet<HistoryHolder> _oversized = [];

    /// <summary>The holders with a bin to which no allowance can apply, because they have no volume limit.</summary>
    private readonly HashSet<HistoryHolder> _withoutQuota = [];

    /// <summary>The rows of <see cref="QuotaNodeFinder"/> that the checked nodes need and may not have yet.</summary>
    private readonly HashSet<string> _neededRows = [];

    /// <summary>The rows of <see cref="QuotaNodeFinder"/> that are stored, or null until they are read.</summary>
    private HashSet<string>? _nodeRows;
    private Holders _holders = new(AccountTable.Empty);
    private HistoryAllowance? _allowance;
    private Instant _nextRecheck;
    private int _recheckFrom;

    /// <summary>The stored rows, or null until every holder has been checked once.</summary>
    private ImmutableSortedDictionary<string, string>? _rows;

    /// <summary>The holders whose bins exceed the allowance or, if there is none, the default one.</summary>
    public ImmutableArray<HistoryHolder> Oversized => [.. _oversized];

    public async Task StepAsync(OperationFacts facts, IOperationContext context)
    {
        var policy = RecycleBin.PolicyOf(facts.Instance());
        FollowSettings(AccountTable.Of(facts.Instance()), policy.Allowance, facts.Now);
        await FindChangesAsync(facts, context);
        var finder = new QuotaNodeFinder(facts, context);
        await FindNewLimitsAsync(finder, context);

        // A larger quota ends a warning at once.
        Enqueue(Named(_full).Concat(Named(_oversized)));
        var meter = new BinMeter(facts, context);
        foreach (var some in _queue.Take(ChecksPerStep).Chunk(facts.Settings.WalkWidth).ToList())
        {
            await Task.WhenAll(some.Select(holder => CheckAsync(meter, finder, holder)));
            context.NoteProgress();
            for (var done = 0; done < some.Length; done++)
                _queued.Remove(_queue.Dequeue());
        }

        await StoreNodeRowsAsync(finder);
        if (_rows is null && _queue.Count > 0)
            return;

        await StoreAsync(context, FindUnlimited(policy, facts));
        await _notices.RunAsync(policy is { Allowance: not null, DryRun: false } ? Oversized : [], facts, context);
    }

    private static IEnumerable<HistoryHolder> Named(HashSet<HistoryHolder> holders) =>
        holders.OrderBy(NameOf, StringComparer.Ordinal).Take(MaxNamed);

    private static string NameOf(HistoryHolder holder) => holder.Kind == "team" ? $"team {holder.Name}" : holder.Name;

    /// <summary>Returns the text of a row, or null if there is nothing to name.</summary>
    private static string? ListOf(IEnumerable<string> names)
    {
        var all = names.Order(StringComparer.Ordinal).ToList();
        var rest = all.Count > MaxNamed ? $" and {all.Count - MaxNamed} more" : "";
        return all.Count == 0 ? null : string.Join(", ", all.Take(MaxNamed)) + rest;
    }

    private static void Mark(HashSet<HistoryHolder> holders, HistoryHolder holder, bool isMember)
    {
        if (isMember)
            holders.Add(holder);
        else
            holders.Remove(holder);
    }

    private void Enqueue(IEnumerable<HistoryHolder> holders)
    {
        foreach (var holder in holders)
            if (_queued.Add(holder))
                _queue.Enqueue(holder);
    }

    private void FollowSettings(AccountTable accounts, HistoryAllowance? allowance, Instant now)
    {
        if (!ReferenceEquals(accounts, _holders.Accounts))
        {
            var before = _holders.All;
            _holders = new(accounts);
            Enqueue(before.Except(_holders.All).Concat(_holders.All.Except(before)));
        }
        if (allowance != _allowance)
            Enqueue(_holders.All);
        _allowance = allowance;
        if (now < _nextRecheck)
            return;

        _nextRecheck = now + RecheckInterval;
        _recheckFrom = _recheckFrom < _holders.All.Count ? _recheckFrom : 0;
        Enqueue(_holders.All.Skip(_recheckFrom).Take(RechecksPerRound));
        _recheckFrom += RechecksPerRound;
    }

    private async Task FindChangesAsync(OperationFacts facts, IOperationContext context)
    {
        var session = DirectorySession.OfRoot(facts, context);
        var client = new RecycleBinClient(facts, context);
        foreach (var name in await RefreshAsync(_bins, RecycleBin.Root(facts.Settings.Instance)))
            Enqueue(_holders.ByBin[name]);
        foreach (var parent in _holders.Parents)
        {
            if (!_parents.TryGetValue(parent, out var reports))
                _parents[parent] = reports = new ChildReports();
            var path = EosPath.ParseUnchecked(parent);
            foreach (var name in await RefreshAsync(reports, path))
                Enqueue(_holders.ByPath[$"{path.Child(name)}"]);
        }

        async Task<List<string>> RefreshAsync(ChildReports children, EosPath directory)
        {
            context.NoteProgress();
            if ((await client.ReadDirectoryAsync(directory)).Value is not { } found)
                return [];
            return await children.RefreshAsync(session, found);
        }
    }

    /// <summary>The rows are removed before the check, so that a later change of limits leaves a new one.</summary>
    private async Task FindNewLimitsAsync(QuotaNodeFinder finder, IOperationContext context)
    {
        var query = new InstanceProtocol.ReadRows(QuotaNodeFinder.ChangeRows);
        if (await context.AskInstanceAsync(query) is not InstanceProtocol.Rows { Values: var changes })
            return;

        await finder.StoreAsync(changes.Keys, value: null);
        Enqueue(changes.Values.SelectMany(path => _holders.ByPath[path]));
    }

    private async Task StoreNodeRowsAsync(QuotaNodeFinder finder)
    {
        if (_nodeRows is null)
        {
            var common = await finder.ReadKeysAsync(QuotaNodeFinder.Rows);
            var owned = await finder.ReadKeysAsync(QuotaNodeFinder.OwnerRows);
            if (common is null || owned is null)
                return;
            _nodeRows = [.. common, .. owned];
        }

        _neededRows.RemoveWhere(_nodeRows.Contains);
        if (await finder.StoreAsync(_neededRows))
            _nodeRows.UnionWith(_neededRows);
    }

    private async Task CheckAsync(BinMeter meter, QuotaNodeFinder finder, HistoryHolder holder)
    {
        var isCurrent = _holders.ByPath[holder.Path].Contains(holder);
        var node = await meter.ReadNodeAsync(holder);
        if (node is null || !isCurrent)
        {
            // The charge of a removed account ends, unless another one has taken over the directory.
            if (node is not null && !_holders.ByPath.Contains(holder.Path))
                await meter.ChargeAsync(node, HistoryCharge.OfBin(holder.Owner, 0, null));
            _full.Remove(holder);
            _oversized.Remove(holder);
            Mark(_withoutQuota, holder, isCurrent);
            return;
        }

        _neededRows.UnionWith(finder.RowsOf(new(node.Directory, holder.Path, node)));
        if (await meter.MeasureAsync(holder) is not { } bin)
            return;

        var charged = await meter.ChargeAsync(node, HistoryCharge.OfBin(holder.Owner, bin.Physical, _allowance));
        var usage = node.Usage.AddRange(await meter.ReadBucketsAsync(holder));
        var limited = HistoryCharge.OfBin(holder.Owner, bin.Physical, _allowance ?? RecyclePolicy.DefaultAllowance);
        var use = HistoryUse.OfBin(charged.WithHistory(limited));
        Mark(_oversized, holder, use.Excess > 0);
        Mark(_withoutQuota, holder, use.Held < bin.Physical);
        Mark(_full, holder, QuotaRules.SubjectsOf(charged, holder.Owner).Exists(IsReached));

        bool IsReached(QuotaSubject subject)
        {
            var limit = charged.Limits[subject];
            var used = charged.UsageOf(subject, usage);
            return QuotaRules.IsNearlyReached(used.Physical + HistoryUse.ExcessOf(charged, subject), limit.Volume)
                || QuotaRules.IsNearlyReached(used.Files, limit.Inodes);
        }
    }

    /// <summary>Returns the large bins to which neither an allowance nor a size applies.</summary>
    private List<string> FindUnlimited(RecyclePolicy policy, OperationFacts facts)
    {
        var capacity = Views.SumRules.CapacityOf(facts.View().Filesystems.Values);
        if (policy.Size > 0 || capacity == 0)
            return [];

        return _bins
            .ByName.Where(bin => BinMeter.Sum(bin.Value.Totals.Usage).Physical > capacity / 100 * MaxDiskPercent)
            .Select(bin => bin.Key)
            .Where(name => policy.Allowance is null || _holders.ByBin[name].All(_withoutQuota.Contains))
            .Select(name => _holders.ByBin[name].Select(NameOf).FirstOrDefault(name))
            .Distinct()
            .ToList();
    }

    private async Task StoreAsync(IOperationContext context, List<string> unlimited)
    {
        if (_rows is null)
        {
            var reply = await context.AskInstanceAsync(new InstanceProtocol.ReadRows(RowPrefix));
            if (reply is not InstanceProtocol.Rows stored)
                return;
            _rows = stored.Values;
        }

        var rows = Revision
            .None.AndRow(FullRow, ListOf(_full.Select(NameOf)))
            .AndRow(OversizedRow, ListOf(_oversized.Select(NameOf)))
            .AndRow(UnlimitedRow, ListOf(unlimited))
            .Rows;
        var known = _rows;
        if (rows.All(row => row.Value == known.GetValueOrDefault(row.Key)))
            return;

        // The rows are read again, because the outcome of the write may be unknown.
        await context.AskInstanceAsync(new InstanceProtocol.WriteRows(rows));
        if (await context.AskInstanceAsync(new InstanceProtocol.ReadRows(RowPrefix)) is InstanceProtocol.Rows written)
            _rows = written.Values;
    }

    /// <summary>The homes and teams of one version of the accounts.</summary>
    private sealed class Holders
    {
        public Holders(AccountTable accounts)
        {
            Accounts = accounts;
            All = [.. accounts.Users.Select(HistoryHolder.Of), .. accounts.Teams.Select(HistoryHolder.Of)];
            All.RemoveAll(holder => holder.Path.Length == 0);
            ByPath = All.ToLookup(holder => holder.Path);
            ByBin = All.SelectMany(holder => BinMeter.BinsOf(holder).Select(bin => (Name: $"{bin}", Holder: holder)))
                .ToLookup(pair => pair.Name, pair => pair.Holder);
            Parents = [.. All.Select(holder => $"{EosPath.ParseUnchecked(holder.Path).Parent}")];
        }

        public AccountTable Accounts { get; }

        public List<HistoryHolder> All { get; }

        public ILookup<string, HistoryHolder> ByPath { get; }

        public ILookup<string, HistoryHolder> ByBin { get; }

        /// <summary>The paths of the directories that contain homes and team directories.</summary>
        public HashSet<string> Parents { get; }
    }
}

/// <summary>Runs one step of a <see cref="QuotaCensus"/>.</summary>
internal sealed class QuotaCensusOperation(Head head, QuotaCensus census, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        await census.StepAsync(Facts, Context);
        return new Done(Op);
    }
}
