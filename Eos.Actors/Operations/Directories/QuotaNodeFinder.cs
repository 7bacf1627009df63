using System.Globalization;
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
/// Nearly all nodes are homes and team directories that concern only their own account. From format 8 on, the others
/// are <i>common</i> nodes and have a row in the metadata store. A row of a former node is harmless.
/// </remarks>
internal sealed class QuotaNodeFinder(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    public const string Rows = "quota-node/";

    /// <summary>The row that is written once the nodes of earlier formats have their rows.</summary>
    private const string CompleteRow = Rows + "complete";

    private const int PageSize = 1000;

    private readonly Dictionary<DirectoryId, EosPath?> _parents = [];

    private AccountTable Accounts => Facts.Users().Accounts;

    private bool KeepsRows => Facts.Format >= Levels.QuotaNodeRowsFormat;

    /// <summary>Returns the error for an instance whose nodes cannot be listed.</summary>
    public static Refusal NoIndexes => new(Errno.NotSupported, "this instance has no indexes; specify a path with -p");

    /// <summary>Gives a node its row if it is common. Call it after a change of limits.</summary>
    /// <returns>False if the metadata store does not respond.</returns>
    public async Task<bool> NoteChangeAsync(DirectoryId directory)
    {
        if (!KeepsRows)
            return true;
        var node = await ReadAsync(directory, _ => true);
        return !IsCommon(node) || await StoreAsync([RowOf(node)]);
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

    /// <summary>Returns the common nodes and those of a user's home and teams, or null without indexes.</summary>
    public async Task<List<FoundQuotaNode>?> FindForAsync(VirtualIdentity user)
    {
        var reply = KeepsRows ? await Context.AskInstanceAsync(new InstanceProtocol.ReadRows(Rows)) : null;
        if (reply is not InstanceProtocol.Rows { Values: var rows } || !rows.ContainsKey(CompleteRow))
            return await FindByVisitingAllAsync(user, storesRows: reply is InstanceProtocol.Rows);

        var directories = rows.Keys.Where(key => key != CompleteRow).Select(DirectoryOf).ToHashSet();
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

    private static string RowOf(FoundQuotaNode node) => $"{Rows}{node.Id.Value}";

    private static DirectoryId DirectoryOf(string row) =>
        new(ulong.Parse(row[Rows.Length..], CultureInfo.InvariantCulture));

    /// <summary>A failed write is not an error, because the next request visits all nodes again.</summary>
    private async Task<List<FoundQuotaNode>?> FindByVisitingAllAsync(VirtualIdentity user, bool storesRows)
    {
        if (await FindAllAsync() is not { } all)
            return null;
        if (storesRows)
            await StoreAsync([.. all.Where(IsCommon).Select(RowOf), CompleteRow]);

        var own = DirectoriesOf(user).ToHashSet();
        return all.FindAll(node => IsCommon(node) || own.Contains(node.Path!));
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

        QuotaSubject? own = null;
        if (Accounts.UserOfHome(path) is { } user)
            own = new(QuotaKind.User, user.Uid);
        else if (Accounts.TeamOfDirectory(path) is { } team)
            own = new(QuotaKind.Group, team.Gid);
        return own is null
            || book.Limits.Keys.Concat(book.Corrections.Keys).Any(one => one != own && one != QuotaSubject.Project);
    }

    /// <summary>Stores rows in their order, and stops at the first failure.</summary>
    private async Task<bool> StoreAsync(List<string> keys)
    {
        foreach (var some in keys.Chunk(PageSize))
        {
            var rows = some.Aggregate(Revision.None, (revision, key) => revision.AndRow(key, "1")).Rows;
            if (await Context.AskInstanceAsync(new InstanceProtocol.WriteRows(rows)) is not InstanceProtocol.RowWritten)
                return false;
        }

        return true;
    }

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
