using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Keeps a move out of a team or share from carrying off an entry that the mover cannot read. Its owner would lose it,
/// and find it in no bin. A private directory inside counts as outside. The lookups and the walk run as root.
/// </summary>
internal sealed class MoveOutCheck(DirectorySession mover)
    : DirectoryClient(new Head(mover.Facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, mover.Facts, mover.Context),
        ITreeVisitor
{
    /// <summary>The hard links that the walk has met, whose files it has yet to look up.</summary>
    private readonly Queue<(TreeNode Directory, FileEntry Link)> _hardLinks = [];

    private Refusal? _error;

    bool ITreeVisitor.HasEnough => _error is not null;

    /// <summary>Returns an error if the move must not happen. The paths have their symbolic links resolved.</summary>
    /// <param name="found">The lookup of the moved entry.</param>
    public async Task<Refusal?> RunAsync(EosPath source, DirectoryProtocol.Found found, EosPath target)
    {
        var staysInDirectory = source.Parent.Names.AsSpan().SequenceEqual(target.Parent.Names.AsSpan());
        if (staysInDirectory || mover.Caller.IsRoot || source.Role.IsUnfinished())
            return null;

        var leavesTeam = await LeavesTeamAsync(source, found.Self, target);
        if (!leavesTeam && !await LeavesShareAsync(source, target))
            return null;

        if (found.Entry is ChildEntry tree)
        {
            var walk = new TreeWalk(Context, this, () => Caller, Facts) { LearnAsync = mover.LearnLinkAsync };
            await walk.RunAsync([new TreeNode($"{source}", 0, tree.Id, null, tree)]);
            return _error;
        }

        var parent = new TreeNode($"{source.Parent}", 0, found.Directory, null, null) { Self = found.Self };
        VisitFile(parent, (FileEntry)found.Entry!);
        await CheckHardLinksAsync();
        return _error;
    }

    // Versions belong to their files, and unfinished uploads are not entries yet.
    TreeStep ITreeVisitor.Plan(TreeNode directory) =>
        EntryRoles.OfName(directory.Entry!.Name) is EntryRole.VersionDirectory or EntryRole.StagedUpload
            ? TreeStep.Skip
            : TreeStep.Descend;

    void ITreeVisitor.Enter(TreeNode directory) =>
        Require(EntryAction.List, directory, null, directory.Self!.Owner, directory.Path);

    void ITreeVisitor.File(TreeNode directory, FileEntry file) => VisitFile(directory, file);

    void ITreeVisitor.Leave(TreeNode directory) { }

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) => _error ??= why.At(directory.Path);

    Task ITreeVisitor.PauseAsync() => CheckHardLinksAsync();

    private async Task<bool> LeavesTeamAsync(EosPath source, DirectoryRecord parent, EosPath target)
    {
        var locator = new BinLocator(Facts, Context);
        if (await locator.FindBinAsync(source) is { IsOfTeam: true } team)
            return await locator.FindBinAsync(target) != new AccountBin(BinKind.Team, team.Id);

        // The directory of a removed team, or one that was moved out of a team, still has the team's permissions.
        return TeamDirectory.Is(parent);
    }

    private async Task<bool> LeavesShareAsync(EosPath source, EosPath target)
    {
        if (ShareTable.Of(Facts.Instance()).IsEmpty)
            return false;
        if (await FindSharesAboveAsync(source) is not { } before)
            return true;
        return before.Count > 0 && !before.IsSubsetOf(await FindSharesAboveAsync(target) ?? []);
    }

    /// <summary>Returns the ids of the shares that open a path's directory, or null if that cannot be read.</summary>
    private async Task<HashSet<string>?> FindSharesAboveAsync(EosPath path)
    {
        var ancestors = new List<DirectoryRecord>();
        for (var depth = 1; depth < path.Names.Length; depth++)
        {
            var (place, end) = await GetCachedDirectoryAsync(path.Above(depth));
            if (end is not null)
                return null;
            ancestors.Add(place.Record);
        }

        return [.. AccessSite.SharesOf(ancestors, null, Facts).Select(share => share.Id)];
    }

    private void VisitFile(TreeNode directory, FileEntry entry)
    {
        if (entry.File.IsHardLink)
            _hardLinks.Enqueue((directory, entry));
        else if (!entry.File.IsLink && !EntryRoles.OfName(entry.Name).IsUnfinished())
            RequireReadable(directory, entry);
    }

    /// <summary>Checks the file of each hard link, because the link may be its last name.</summary>
    private async Task CheckHardLinksAsync()
    {
        while (_hardLinks.TryDequeue(out var next))
        {
            var (directory, link) = next;
            var path = EosPath.ParseUnchecked(directory.PathOf(link.Name));
            var (found, end) = await StatEntryAsync(path, follow: true);
            if (found is FoundFile { Above: { } home } file)
                RequireReadable(directory, new FileEntry(link.Name, PosixRules.Leaving(home, file.Record)));
            else if (end is not Refused { Why: Errno.NoEntry })
                _error ??= new(Errno.Busy, $"{path}: its permissions cannot be read; try again");
        }
    }

    private void RequireReadable(TreeNode directory, FileEntry entry) =>
        Require(EntryAction.Read.WithoutLocks, directory, entry, entry.File.Owner, directory.PathOf(entry.Name));

    private void Require(EntryAction action, TreeNode directory, FileEntry? file, Owner owner, string path)
    {
        var caller = directory.CallerIn(mover.Caller);
        var isOwn = caller is { Token: null, IsLent: false } && caller.Uid == owner.Uid;
        if (!isOwn && Facts.AuthorizeWithoutPath(caller, action, directory.Self!, file) is not null)
            _error ??= new(
                Errno.NotPermitted,
                $"{path}: you cannot read it, so you cannot move it out of its team or share; "
                    + "ask its owner to open or move it"
            );
    }
}
