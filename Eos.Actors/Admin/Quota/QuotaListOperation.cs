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
    private const int PageSize = 1000;

    private bool ShowsCharges => admin.Has("charged");

    protected override async Task<IFinal> RunAsync()
    {
        if ((admin.Has("u") || admin.Has("g")) && QuotaVerbs.Subject(admin) is null)
            return Refuse(Errno.Invalid, $"'{admin.Option("u")}{admin.Option("g")}': there is no such user or group");
        var path =
            admin.Word(0).Length > 0
                ? admin.Word(0)
                : new[] { "p", "x", "q" }.Select(admin.Option).FirstOrDefault(p => p.Length > 0) ?? "";
        var (nodes, end) = path.Length > 0 ? await FindResponsibleAsync(path) : await FindAllAsync();
        if (end is not null)
            return end;
        var records = ImmutableArray.CreateBuilder<AdminRecord>();
        var snapshots = $"{TreeSnapshotStore.RootOf(Facts.Settings.Instance)}";
        foreach (var (node, named) in nodes.Where(one => !ShowsCharges || !Scopes.IsWithin(one.Path, snapshots)))
        {
            var reply = await AskAsync(new QuotaProtocol.ReadQuota(node, Facts.NewOp()));
            if (reply is QuotaProtocol.QuotaRead { Self.IsQuotaNode: true } quota)
                records.AddRange(Table(quota, named, await ReadBucketsAsync(named)));
        }
        return AdminOperation.Part(admin.Request, records.ToImmutable(), []);
    }

    /// <summary>
    /// Finds the nearest quota node at or above a path. With <c>-q</c>, only the path itself matches.
    /// </summary>
    private async Task<Result<List<(DirectoryId Node, string Path)>>> FindResponsibleAsync(string text)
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
        return new List<(DirectoryId, string)> { (node, place.DeepestQuotaPath.ToString()) };
    }

    /// <summary>Finds all quota nodes through the index, without walking the tree.</summary>
    private async Task<Result<List<(DirectoryId Node, string Path)>>> FindAllAsync()
    {
        var nodes = new List<(DirectoryId Node, string Path)>();
        await foreach (var page in Context.ReadRowPagesAsync(NamespaceIndex.QuotaNodes, [], PageSize))
        {
            if (page is null)
                return Refuse(Errno.NotSupported, "this instance has no indexes; specify a path with -p");
            foreach (var row in page.Rows)
            {
                var node = NamespaceIndex.DirectoryOf(row.Key.Span);
                if (await AscendAsync(node, new Stack<string>()) is { } path)
                    nodes.Add((node, path.ToString()));
            }
        }
        nodes.Sort((a, b) => string.CompareOrdinal(a.Path, b.Path));
        return nodes;
    }

    private async Task<ImmutableArray<OwnerUsage>> ReadBucketsAsync(string directory) =>
        ShowsCharges ? await Quota.ReadBucketsAsync(admin.Users.Accounts.UserOfHome(directory)) : [];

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
        foreach (var kind in subjects.GroupBy(s => s.Kind))
        {
            var all = default(Usage);
            var limits = default(QuotaLimit);
            var count = 0;
            foreach (var subject in kind)
            {
                var isProject = subject == QuotaSubject.Project;
                var usage = node.Book.UsageOf(subject, node.Usage, buckets);
                var excess = ShowsCharges ? HistoryUse.ExcessOf(node.Book, subject) : 0;
                usage += default(Usage) with { Physical = excess, Logical = layout.LogicalOf(excess) };
                var limit = node.Book.Limits.GetValueOrDefault(subject);
                var row = Row(kind.Key, isProject ? "project" : NameOf(subject), path, usage, limit, layout);
                yield return ShowsCharges
                    ? row.Add("buckets", QuotaNode.Empty.UsageOf(subject, buckets).Physical).Add("excess", excess)
                    : row;
                if (isProject)
                    continue;
                all = all + usage;
                limits = new QuotaLimit(limits.Volume + limit.Volume, limits.Inodes + limit.Inodes);
                count = count + 1;
            }
            if (count > 0 && !isPersonal && !admin.Has("u") && !admin.Has("g") && Caller.IsPrivileged)
                yield return Row(kind.Key, "ALL", path, all, limits, layout);
        }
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
        : subject.Kind == QuotaKind.User ? admin.Users.User(subject.Id)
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
