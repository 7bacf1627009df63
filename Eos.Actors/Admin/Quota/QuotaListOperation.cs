using System.Collections.Immutable;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>quota ls</c>: a row per user or group with a limit or files in a quota node, plus totals. With
/// <c>charged</c>, the usage includes buckets and snapshots as in the check of a write, and the quota nodes that store
/// the snapshots' files are omitted.
/// </summary>
/// <param name="isPersonal">Whether to list only the caller's rows, as plain <c>quota</c> does.</param>
internal sealed class QuotaListOperation(AdminFacts admin, bool isPersonal, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private const double Percent = 100;

    /// <summary>The number of nodes that a page reads at a time.</summary>
    private const int NodesPerRead = 32;

    private QuotaNodeFinder Finder => field ??= new(Facts, Context);

    /// <summary>Whether the console asks for a page, which has no totals and is sorted by node id.</summary>
    private bool IsPage => admin.Request.Limit > 0 && Caller.IsPrivileged;

    private bool ShowsCharges => admin.Has("charged");

    protected override async Task<IFinal> RunAsync()
    {
        if ((admin.Has("u") || admin.Has("g")) && QuotaVerbs.Subject(admin) is null)
            return Refuse(Errno.Invalid, $"'{admin.Option("u")}{admin.Option("g")}': there is no such user or group");
        var path =
            admin.Word(0).Length > 0
                ? admin.Word(0)
                : new[] { "p", "x", "q" }.Select(admin.Option).FirstOrDefault(p => p.Length > 0) ?? "";
        if (IsPage && path.Length == 0)
            return await ListPageAsync();

        var (nodes, end) = path.Length > 0 ? await FindResponsibleAsync(path) : await FindAllAsync();
        if (end is not null)
            return end;
        var records = new List<AdminRecord>();
        foreach (var node in nodes.OrderBy(one => one.Path, StringComparer.Ordinal))
            records.AddRange((await DescribeAsync(node)).Where(MatchesText));
        return AdminOperation.Part(admin, Facts, [.. records], []);
    }

    /// <summary>A position is the id of a node and the number of its rows that were listed.</summary>
    private async Task<IFinal> ListPageAsync()
    {
        var page = new ReportPage(admin.Request);
        var position = page.After.Length > 0 ? page.After : "1/0";
        var numbers = position.Split('/').Select(number => Digits.Parse<ulong>(number)).ToList();
        if (numbers is not [> 0 and { } first, { } listed])
            return Refuse(Errno.Invalid, $"'{PlainText.OneLine(page.After)}' is not a position in the list of quotas");

        var before = NamespaceIndex.Key(new DirectoryId(first - 1));
        await foreach (var rows in Context.ReadRowPagesAsync(NamespaceIndex.QuotaNodes, [], NodesPerRead, before))
        {
            if (rows is null)
                return Refuse(QuotaNodeFinder.NoIndexes);
            var directories = rows.Rows.Select(row => NamespaceIndex.DirectoryOf(row.Key.Span));
            foreach (var node in await Finder.ReadAsync(directories, MayMatchText))
            {
                var records = await DescribeAsync(node);
                if (records.Count == 0)
                    page.Add($"{node.Id.Value}/0", null);
                for (var row = node.Id.Value == first ? listed : 0; row < (ulong)records.Count; row++)
                    page.Add($"{node.Id.Value}/{row + 1}", MatchesText(records[(int)row]) ? records[(int)row] : null);
                if (page.IsFull)
                    return page.ToReport();
            }
        }

        return page.ToReport();
    }

    private bool MatchesText(AdminRecord row) =>
        ReportPage.Matches(admin.Request, row["uid"], row["gid"], row["space"]);

    /// <summary>A search does not read the homes and team directories of other accounts.</summary>
    private bool MayMatchText(string path) =>
        (admin.Users.Accounts.UserOfHome(path)?.Name ?? admin.Users.Accounts.TeamOfDirectory(path)?.Name)
            is not { } account
        || ReportPage.Matches(admin.Request, account, PathMap.Ended(path));

    private async Task<List<AdminRecord>> DescribeAsync(FoundQuotaNode node)
    {
        if (node is not { Path: { } path, Quota: { Self.IsQuotaNode: true } quota })
            return [];
        if (!ShowsCharges)
            return [.. Table(quota, path, [])];
        if (Scopes.IsWithin(path, $"{TreeSnapshotStore.RootOf(Facts.Settings.Instance)}"))
            return [];
        return [.. Table(quota, path, await Quota.ReadBucketsAsync(admin.Users.Accounts.UserOfHome(path)))];
    }

    /// <summary>
    /// Finds the nearest quota node at or above a path. With <c>-q</c>, only the path itself matches.
    /// </summary>
    private async Task<Result<List<FoundQuotaNode>>> FindResponsibleAsync(string text)
    {
        var (path, refused) = await ParseAsync(text);
        if (refused is not null)
            return new(refused);
        var (place, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return new(end);
        if (Authorize(EntryAction.Stat, place.Path) is { } denied)
            return Refuse(denied, path);
        if (place.DeepestQuotaNode is not { } node || (admin.Has("q") && node != place.Directory))
            return Refuse(Errno.NoEntry, $"{path}: there is no quota node");
        var reply = await AskAsync(new QuotaProtocol.ReadQuota(node, Facts.NewOp()));
        return new List<FoundQuotaNode> { new(node, $"{place.DeepestQuotaPath}", reply as QuotaProtocol.QuotaRead) };
    }

    private async Task<Result<List<FoundQuotaNode>>> FindAllAsync()
    {
        var nodes = await (Caller.IsPrivileged ? Finder.FindAllAsync() : Finder.FindForAsync(Who));
        return nodes is null ? Refuse(QuotaNodeFinder.NoIndexes) : nodes;
    }

    private IEnumerable<AdminRecord> Table(
        QuotaProtocol.QuotaRead node,
        string directory,
        ImmutableArray<OwnerUsage> buckets
    )
    {
        var path = PathMap.Ended(directory);
        var layout = LayoutPolicy
            .FindSpace(
                new LayoutQuestion(
                    Facts.Settings.UsualIn(Facts.View()),
                    RequestOptions.None,
                    node.Self.Attributes,
                    ImmutableDictionary<string, SpaceFacts>.Empty,
                    true
                )
            )
            .Choice.Layout;
        var subjects = node
            .Book.Limits.Keys.Concat(node.Book.Corrections.Keys)
            .Concat(
                node.Usage.SelectMany(u =>
                    new[]
                    {
                        new QuotaSubject(QuotaKind.User, u.Owner.Uid),
                        new QuotaSubject(QuotaKind.Group, u.Owner.Gid),
                    }
                )
            )
            .Distinct()
            .Where(s =>
                s != QuotaSubject.Project || node.Book.Limits.ContainsKey(s) || node.Usage.Any(u => u.Owner.Gid == s.Id)
            )
            .Order()
            .Where(s => IsWanted(s) && !QuotaVisibility.IsHidden(Facts, Caller, node, directory, s));
        var byUser = node.Usage.ToLookup(one => one.Owner.Uid);
        var byGroup = node.Usage.ToLookup(one => one.Owner.Gid);
        foreach (var kind in subjects.GroupBy(s => s.Kind))
        {
            var all = default(Usage);
            var limits = default(QuotaLimit);
            var count = 0;
            foreach (var subject in kind)
            {
                var isProject = subject == QuotaSubject.Project;
                var owned = isProject ? node.Usage : [.. (kind.Key == QuotaKind.User ? byUser : byGroup)[subject.Id]];
                var usage = node.Book.UsageOf(subject, owned, buckets);
                var excess = ShowsCharges ? HistoryUse.ExcessOf(node.Book, subject) : 0;
                usage += default(Usage) with { Physical = excess, Logical = layout.LogicalOf(excess) };
                var limit = node.Book.Limits.GetValueOrDefault(subject);
                var row = Row(kind.Key, isProject ? "project" : NameOf(subject), path, usage, limit, layout);
                if (ShowsCharges)
                    row = row.Add("buckets", QuotaNode.Empty.UsageOf(subject, buckets).Physical).Add("excess", excess);
                yield return ShowsCharges && isProject ? AddExemptions(row, node.Book, directory) : row;
                if (isProject)
                    continue;
                all = all + usage;
                limits = new QuotaLimit(limits.Volume + limit.Volume, limits.Inodes + limit.Inodes);
                count = count + 1;
            }
            if (count > 0 && !isPersonal && !IsPage && !admin.Has("u") && !admin.Has("g") && Caller.IsPrivileged)
                yield return Row(kind.Key, "ALL", path, all, limits, layout);
        }
    }

    /// <summary>
    /// Adds to the project's row the number of users and groups whose own limits take its place, and whether that
    /// includes the user or team that the directory is for.
    /// </summary>
    private AdminRecord AddExemptions(AdminRecord row, QuotaNode node, string directory)
    {
        var isReplaced = Quota.HolderOf(directory) is { } holder && QuotaRules.IsExemptFromProject(node, holder.Owner);
        return row.Add("exempt", (ulong)node.Limits.Keys.Count(subject => subject != QuotaSubject.Project))
            .Add("replaced", isReplaced ? 1ul : 0);
    }

    private bool IsWanted(QuotaSubject subject)
    {
        if (QuotaVerbs.Subject(admin) is { } only && (admin.Has("u") || admin.Has("g")))
            return subject == only && (IsOwn(only) || Caller.IsPrivileged);
        return (Caller.IsPrivileged && !isPersonal) || IsOwn(subject);
    }

    private bool IsOwn(QuotaSubject subject) =>
        subject == QuotaSubject.Project
        || (subject.Kind == QuotaKind.User ? subject.Id == Caller.Uid : Caller.IsIn(subject.Id));

    private string NameOf(QuotaSubject subject) =>
        admin.Has("n") ? subject.Id.ToString(System.Globalization.CultureInfo.InvariantCulture)
        : subject.Kind == QuotaKind.User ? admin.Users.KeyOwner(subject.Id)
        : admin.Users.Group(subject.Id);

    private static AdminRecord Row(
        QuotaKind kind,
        string name,
        string path,
        Usage usage,
        QuotaLimit limit,
        LayoutId layout
    ) =>
        AdminRecord
            .Empty.Add("quota", "node")
            .Add(kind == QuotaKind.User ? "uid" : "gid", name)
            .Add("space", path)
            .Add("usedbytes", usage.Physical)
            .Add("usedlogicalbytes", usage.Logical)
            .Add("usedfiles", usage.Files)
            .Add("maxbytes", limit.Volume)
            .Add("maxlogicalbytes", layout.LogicalOf(limit.Volume))
            .Add("maxfiles", limit.Inodes)
            .Add("percentageusedbytes", limit.Volume == 0 ? Percent : usage.Physical * Percent / limit.Volume)
            .Add("statusbytes", QuotaRules.StatusOf(usage.Physical, limit.Volume))
            .Add("statusfiles", QuotaRules.StatusOf(usage.Files, limit.Inodes));
}
