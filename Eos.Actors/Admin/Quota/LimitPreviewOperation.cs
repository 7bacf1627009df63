using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Names those whom a change would lock out, or whose recycle bins it would cost entries.</summary>
/// <param name="describe">Adds the change.</param>
internal sealed class LimitPreviewOperation(
    AdminFacts admin,
    Func<LimitPreviewOperation, Task> describe,
    OperationFacts facts
) : Operation(admin.Request.Head, admin.Who, facts)
{
    private const int MaxNamed = 50;

    private readonly List<string> _lines = [];
    private IFinal? _error;

    private BinMeter Meter => field ??= new(Facts, Context);

    private AccountTable Accounts => admin.Users.Accounts;

    public static AdminVerdict Start(AdminFacts f, Func<LimitPreviewOperation, Task> describe) =>
        AdminVerdict.Run(facts => new LimitPreviewOperation(f, describe, facts));

    public async Task AddAllowanceAsync(HistoryAllowance allowance)
    {
        var holders = Accounts.Users.Select(HistoryHolder.Of).Concat(Accounts.Teams.Select(HistoryHolder.Of));
        foreach (var some in holders.Where(holder => holder.Path.Length > 0).Chunk(Facts.Settings.WalkWidth))
        {
            Context.NoteProgress();
            foreach (var state in await Task.WhenAll(some.Select(ReadAsync)))
                if (state is not null)
                    Compare(state, state with { Allowance = allowance });
        }
    }

    /// <summary>Adds new limits. Null leaves a limit unchanged.</summary>
    /// <param name="caller">Who sets the limits, and must be allowed to.</param>
    public async Task AddLimitsAsync(string text, QuotaSubject subject, ulong? volume, ulong? inodes, Caller caller)
    {
        ((var place, var node), _error) = await ReadNodeAsync(text, caller);
        if (_error is not null)
            return;

        _lines.AddRange(QuotaUnits.Check(admin));
        var wasEnforced = IsEnforced(node, place.Record);
        if (!wasEnforced && !admin.Has("enforce"))
            return;

        var state = await ReadAsync($"{place.Path}", node);
        var old = node.Book.Limits.GetValueOrDefault(subject);
        var changed = state with
        {
            Node = node.Book.WithLimit(subject, new(volume ?? old.Volume, inodes ?? old.Inodes)),
        };
        if (!node.Book.Limits.ContainsKey(subject) && changed.Node.Limits.ContainsKey(subject))
            DescribeExemption(subject, state);
        Compare(wasEnforced ? state : state with { Node = QuotaNode.Empty }, changed);
    }

    /// <summary>Adds the files, buckets and bins of a user or team to those of a successor.</summary>
    public async Task AddHandoverAsync(HistoryHolder former, Account successor)
    {
        if (await ReadAsync(HistoryHolder.Of(successor)) is not { } state)
            return;

        var files = BinMeter.Sum((await Meter.ReadNodeAsync(former))?.Usage ?? []);
        if (successor.CountsBuckets && former.Kind != "team")
            files += BinMeter.Sum(await Facts.BucketUsage.ReadAsync(former.Owner.Uid, Facts, Context));
        var bin = (await Meter.MeasureAsync(former))?.Physical ?? 0;
        Compare(state, state with { Usage = state.Usage.Add(new(state.Owner, files)), Bin = state.Bin + bin });
    }

    /// <summary>Adds the replicas that files would get. Full disks come first, since they concern everybody.</summary>
    public async Task AddReplicasAsync(int replicas)
    {
        var request = new PlacementRequest(Facts.Settings.Usual.Space, replicas, 0, 0);
        if (LayoutWarning.ExplainForUploads(request, Facts.Candidates) is { Length: > 0 } warning)
            _lines.Add(warning);
        if (replicas == 1)
            return;

        var nodes = (await new QuotaNodeFinder(Facts, Context).FindAllAsync() ?? []).FindAll(node =>
            node is { Path: not null, Quota: not null }
        );
        var outside = await AskAsync(new QuotaProtocol.ReadQuota(DirectoryId.Root, Facts.NewOp()));
        var added = nodes
            .Where(node => node.Id != DirectoryId.Root)
            .SelectMany(node => node.Quota!.Usage)
            .Concat((outside as QuotaProtocol.QuotaRead)?.Usage ?? [])
            .Aggregate(0ul, (sum, one) =>
                sum + ReplicaForecast.Raise(one, replicas).Usage.Physical - one.Usage.Physical
            );
        _lines.AddRange(ReplicaForecast.FullDisks(Facts.View(), Facts.Candidates, added));

        var binFactor = Facts.Settings.UsualIn(Facts.View()).Stripes == 1 ? (ulong)replicas : 1;
        foreach (
            var some in nodes.Where(node => IsEnforced(node.Quota!, node.Quota!.Self)).Chunk(Facts.Settings.WalkWidth)
        )
        {
            Context.NoteProgress();
            foreach (var state in await Task.WhenAll(some.Select(node => ReadAsync(node.Path!, node.Quota!))))
            {
                var usage = state.Usage.Select(one => ReplicaForecast.Raise(one, replicas));
                Compare(state, state with { Usage = [.. usage], Bin = state.Bin * binFactor });
            }
        }
    }

    protected override async Task<IFinal> RunAsync()
    {
        await describe(this);
        if (_error is not null)
            return _error;

        List<string> lines = [.. _lines.Take(MaxNamed)];
        if (_lines.Count > MaxNamed)
            lines.Add($"{_lines.Count - MaxNamed} more warnings like these are not shown");
        if (lines.Count == 0)
            lines.Add("the change would lock nobody out, and cost no entry of a recycle bin");
        return new Report(Op, [PreviewRecord.Of(lines, _lines.Count > 0)], [.. lines]);
    }

    private async Task<Result<(KnownPlace Place, QuotaProtocol.QuotaRead Node)>> ReadNodeAsync(
        string text,
        Caller caller
    )
    {
        var (path, end) = await ParseAsync(text);
        (var place, end) = end is null ? await GetEffectiveDirectoryAsync(path) : new(end);
        if (end is not null)
            return new(end);
        if (
            await AskAsync(new QuotaProtocol.ReadQuota(place.Directory, Facts.NewOp()))
            is not QuotaProtocol.QuotaRead node
        )
            return Refuse(Errno.NoEntry, $"{path}: no such directory");
        if (Facts.AuthorizeWithoutPath(caller, EntryAction.SetQuota, node.Self) is not null)
            return Refuse(Errno.NotPermitted, $"{path}: you may not set its quota");
        return (place, node);
    }

    private bool IsEnforced(QuotaProtocol.QuotaRead node, DirectoryRecord directory)
    {
        var space = LayoutPolicy.FindSpace(Facts.QuestionOf(directory.Attributes)).Choice.Space;
        return node.Self.Attributes.ContainsKey(QuotaRules.EnforceKey)
            || Facts.View().Configuration.IsOn(space, "quota");
    }

    private async Task<State> ReadAsync(string path, QuotaProtocol.QuotaRead node) =>
        (Quota.HolderOf(path) is { } holder ? await ReadAsync(holder) : null)
        ?? new(path, default, node.Book, node.Usage);

    private async Task<State?> ReadAsync(HistoryHolder holder) =>
        await Meter.ReadNodeAsync(holder) is { } node
            ? new($"{holder}", holder.Owner, node.Book, node.Usage.AddRange(await Meter.ReadBucketsAsync(holder)))
            {
                Bin = (await Meter.MeasureAsync(holder))?.Physical ?? 0,
                Allowance = RecycleBin.PolicyOf(admin.Instance).Allowance,
            }
            : null;

    private void DescribeExemption(QuotaSubject subject, State state)
    {
        if (subject == QuotaSubject.Project || !state.Node.Limits.TryGetValue(QuotaSubject.Project, out var limit))
            return;

        var size = limit.Volume > 0 ? ByteCount.Format(limit.Volume) : $"{limit.Inodes} files";
        _lines.Add($"the limit of {size} for {state.Name} would no longer apply to {NameOf(subject)}");
    }

    private void Compare(State before, State after)
    {
        var isExempt = after.Owner != default && QuotaRules.IsExemptFromProject(after.Node, after.Owner);
        foreach (var subject in after.Node.Limits.Keys.Where(one => !isExempt || one != QuotaSubject.Project))
            if (after.DescribeFull(subject) is { } use && before.DescribeFull(subject) is null)
                _lines.Add($"{NameOf(subject, after.Name)} would be full, and could store nothing more: {use}");

        var excess = HistoryUse.OfBin(after.Charged).Excess;
        if (excess > HistoryUse.OfBin(before.Charged).Excess)
            _lines.Add(
                $"the recycle bin of {after.Name} would exceed its allowance by {ByteCount.Format(excess)}, "
                    + "and lose entries after a day's notice"
            );
    }

    private string NameOf(QuotaSubject subject, string directory) =>
        subject == QuotaSubject.Project ? directory : $"the quota of {NameOf(subject)} in {directory}";

    private string NameOf(QuotaSubject subject) =>
        subject.Kind == QuotaKind.User ? admin.Users.KeyOwner(subject.Id) : $"group {admin.Users.Group(subject.Id)}";

    /// <summary>A quota node with all that counts against it.</summary>
    private sealed record State(string Name, Owner Owner, QuotaNode Node, ImmutableArray<OwnerUsage> Usage)
    {
        /// <summary>The physical size of the recycle bin.</summary>
        public ulong Bin { get; init; }

        public HistoryAllowance? Allowance { get; init; }

        public QuotaNode Charged => Node.WithHistory(HistoryCharge.OfBin(Owner, Bin, Allowance));

        /// <summary>Describes the limit that a subject has reached. Returns null if there is none.</summary>
        public string? DescribeFull(QuotaSubject subject)
        {
            var (limit, used) = (Node.Limits.GetValueOrDefault(subject), Node.UsageOf(subject, Usage));
            var bytes = used.Physical + HistoryUse.ExcessOf(Charged, subject);
            if (limit.Volume > 0 && bytes >= limit.Volume)
                return $"{ByteCount.Format(bytes)} of {ByteCount.Format(limit.Volume)} used, counting all replicas";
            return limit.Inodes > 0 && used.Files >= limit.Inodes ? $"{used.Files} of {limit.Inodes} files used" : null;
        }
    }
}
