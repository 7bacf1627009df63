using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <param name="Path">The directory's path, or null if it has none.</param>
/// <param name="Quota">The limits and the usage, or null if they were not read.</param>
internal sealed record FoundQuotaNode(DirectoryId Id, string? Path, QuotaProtocol.QuotaRead? Quota);

/// <summary>Finds quota nodes as root: all of them, or only those that can concern one user.</summary>
/// <remarks>
/// Nearly all nodes are homes and team directories that concern only their own account. The others are <i>common</i>
/// nodes and have a row in the metadata store. A user with files in the directory of another account has a row too,
/// which <see cref="QuotaCensus"/> adds. A row that no longer applies is harmless.
/// </remarks>
internal sealed class QuotaNodeFinder(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    public const string Rows = "quota-node/";

    /// <summary>The prefix of the rows that name an owner of files, and then the node.</summary>
    public const string OwnerRows = "quota-owner/";

    /// <summary>The prefix of the rows with the paths of the homes and teams whose limits have changed.</summary>
    public const string ChangeRows = "quota-change/";

    /// <summary>The row that is written once the nodes of earlier formats have their rows.</summary>
    private const string CompleteRow = Rows + "complete";

    private const int PageSize = 1000;

    private readonly Dictionary<DirectoryId, EosPath?> _parents = [];

    private AccountTable Accounts => Facts.Users().Accounts;

    /// <summary>Returns the error for an instance whose nodes cannot be listed.</summary>
    public static Refusal NoIndexes => new(Errno.NotSupported, "this instance has no indexes; specify a path with -p");

    /// <summary>Gives a node its row if it is common, and notifies the census. Call it after setting limits.</summary>
    /// <param name="hasNewLimits">False if the limits were already as wanted.</param>
    /// <returns>False if the metadata store does not respond.</returns>
    public async Task<bool> NoteChangeAsync(DirectoryId directory, bool hasNewLimits = true)
    {
        var node = await ReadAsync(directory, _ => true);
        var rows = IsCommon(node) ? Revision.None.AndRow(RowOf(directory), "1") : Revision.None;
        if (hasNewLimits && node.Path is { } path && AccountOf(path) is not null)
            rows = rows.AndRow($"{ChangeRows}{directory.Value}", path);
        return rows.Rows.IsEmpty || await WriteAsync(rows);
    }

    /// <summary>Gives a row to the node of an account that is removed. Returns false without a response.</summary>
    public Task<bool> NoteRemovalAsync(DirectoryId directory) =>
        WriteAsync(Revision.None.AndRow(RowOf(directory), "1"));

    /// <summary>Returns the keys of the rows by which users find a node.</summary>
    public IEnumerable<string> RowsOf(FoundQuotaNode node)
    {
        if (IsCommon(node))
            return [RowOf(node.Id)];

        // The members of a team get rows too, because they may leave it.
        var user = Accounts.UserOfHome(node.Path!)?.Uid;
        return node.Quota!.Usage.Select(one => one.Owner.Uid)
            .Where(uid => uid != user && uid != 0)
            .Distinct()
            .Select(uid => $"{OwnerRows}{uid}/{node.Id.Value}");
    }

    /// <summary>Returns all nodes, or null if the instance has no indexes.</summary>
    public async Task<List<FoundQuotaNode>?> FindAllAsync()
    {
        var nodes = new List<FoundQuotaNode>();
        await foreach (var page in Context.ReadRowPagesAsync(NamespaceIndex.QuotaNodes, [], PageSize))
        {
            if (page is null)
                return null;
            nodes.AddRange(await ReadAsync(page.Rows.Select(row => NamespaceIndex.DirectoryOf(row.Key.Span))));
        }

        return nodes;
    }

    /// <summary>Returns at least the nodes that concern a user, or null without indexes.</summary>
    public async Task<List<FoundQuotaNode>?> FindForAsync(VirtualIdentity user)
    {
        var common = await ReadKeysAsync(Rows);
        if (common is null || !common.Remove(CompleteRow))
            return await FindByVisitingAllAsync(storesRows: common is not null);
        if (await ReadKeysAsync($"{OwnerRows}{user.Uid}/") is not { } owned)
            return await FindAllAsync();

        var directories = common.Concat(owned).Select(DirectoryOf).ToHashSet();
        foreach (var path in DirectoriesOf(user))
            if (await ResolveDirectoryIdAsync(EosPath.ParseUnchecked(path)) is ({ } place, null))
                directories.Add(place.Directory);
        return await ReadAsync(directories);
    }

    /// <summary>Reads nodes several at a time, and returns them in the given order.</summary>
    /// <param name="isWanted">Selects by path the nodes whose quota is read, or null for all.</param>
    public async Task<List<FoundQuotaNode>> ReadAsync(
        IEnumerable<DirectoryId> directories,
        Predicate<string>? isWanted = null
    )
    {
        var nodes = new List<FoundQuotaNode>();
        foreach (var some in directories.Chunk(Facts.Settings.WalkWidth))
        {
            nodes.AddRange(await Task.WhenAll(some.Select(one => ReadAsync(one, isWanted ?? (_ => true)))));
            Context.NoteProgress();
        }

        return nodes;
    }

    /// <summary>Returns the keys of the rows with a prefix, or null if the metadata store does not respond.</summary>
    public async Task<List<string>?> ReadKeysAsync(string prefix) =>
        await Context.AskInstanceAsync(new InstanceProtocol.ReadRows(prefix)) is InstanceProtocol.Rows rows
            ? [.. rows.Values.Keys]
            : null;

    /// <summary>Stores rows in their order, or removes them if the value is null. Stops at the first failure.</summary>
    public async Task<bool> StoreAsync(IEnumerable<string> keys, string? value = "1")
    {
        foreach (var some in keys.Chunk(PageSize))
            if (!await WriteAsync(some.Aggregate(Revision.None, (revision, key) => revision.AndRow(key, value))))
                return false;
        return true;
    }

    private static string RowOf(DirectoryId node) => $"{Rows}{node.Value}";

    private static DirectoryId DirectoryOf(string row) =>
        new(ulong.Parse(row[(row.LastIndexOf('/') + 1)..], CultureInfo.InvariantCulture));

    /// <summary>Checks whether an ACL has a rule with the right to set quotas, whose holders see the node.</summary>
    private static bool HasQuotaManagers(DirectoryRecord directory) =>
        directory
            .Attributes.GetValueOrDefault(EntryAcl.SysKey, "")
            .Split(',')
            .Any(rule => rule[(rule.LastIndexOf(':') + 1)..].Contains('q', StringComparison.Ordinal));

    /// <summary>A failed write is not an error, because the next request visits all nodes again.</summary>
    private async Task<List<FoundQuotaNode>?> FindByVisitingAllAsync(bool storesRows)
    {
        var all = await FindAllAsync();
        if (all is not null && storesRows)
            await StoreAsync([.. all.SelectMany(RowsOf), CompleteRow]);
        return all;
    }

    private IEnumerable<string> DirectoriesOf(VirtualIdentity user) =>
        user
            .Gids.Select(gid => Accounts.Team(gid) is { IsRemoved: false } team ? team.Directory : "")
            .Append(Accounts.User(user.Uid)?.Home ?? "")
            .Where(path => path.Length > 0);

    /// <summary>Checks whether a node can concern others than its account. One that cannot be read may.</summary>
    private bool IsCommon(FoundQuotaNode node)
    {
        if (node is not { Path: { } path, Quota.Book: var book })
            return true;

        return AccountOf(path) is not { } own
            || HasQuotaManagers(node.Quota.Self)
            || book.Limits.Keys.Concat(book.Corrections.Keys).Any(one => one != own && one != QuotaSubject.Project);
    }

    /// <summary>Returns the user or team whose directory has the path, or null.</summary>
    private QuotaSubject? AccountOf(string path)
    {
        if (Accounts.UserOfHome(path) is { } user)
            return new(QuotaKind.User, user.Uid);
        return Accounts.TeamOfDirectory(path) is { } team ? new(QuotaKind.Group, team.Gid) : null;
    }

    private async Task<bool> WriteAsync(Revision rows) =>
        await Context.AskInstanceAsync(new InstanceProtocol.WriteRows(rows.Rows)) is InstanceProtocol.RowWritten;

    private async Task<FoundQuotaNode> ReadAsync(DirectoryId directory, Predicate<string> isWanted)
    {
        var path = (await FindPathAsync(directory))?.ToString();
        var reply =
            path is not null && isWanted(path)
                ? await AskAsync(new QuotaProtocol.ReadQuota(directory, Facts.NewOp()))
                : null;
        return new(directory, path, reply as QuotaProtocol.QuotaRead);
    }

    private async Task<EosPath?> FindPathAsync(DirectoryId directory)
    {
        if (directory == DirectoryId.Root)
            return EosPath.Root;
        if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is not { } spot)
            return null;
        if (!_parents.TryGetValue(spot.Directory, out var parent))
            _parents[spot.Directory] = parent = await AscendAsync(spot.Directory, []);
        return parent?.Child(spot.Name);
    }
}
