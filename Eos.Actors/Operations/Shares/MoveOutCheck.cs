using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Keeps a move out of a team or share from carrying off an entry that the mover cannot read. Its owner would lose it,
/// and find it in no bin. A private directory inside counts as outside. The lookups run as root, and all paths have
/// their symbolic links resolved.
/// <para>
/// Others can change a directory until it has left. So it is checked again at its new place, and moved back if that
/// check fails. A single file is checked again by its directory, in the decision that moves it.
/// </para>
/// </summary>
internal sealed class MoveOutCheck(DirectorySession mover)
    : DirectoryClient(new Head(mover.Facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, mover.Facts, mover.Context)
{
    /// <summary>Whether <see cref="RunAsync"/> has found that the move leaves a team or share.</summary>
    public bool IsMoveOut { get; private set; }

    /// <summary>Returns an error if the move must not happen.</summary>
    /// <param name="found">The lookup of the moved entry.</param>
    public async Task<Refusal?> RunAsync(EosPath source, DirectoryProtocol.Found found, EosPath target)
    {
        IsMoveOut = await LeavesAsync(source, found, target);
        return IsMoveOut ? await new UnreadableEntryFinder(mover, source, source).RunAsync(found.Self, found) : null;
    }

    /// <summary>Checks whether a move takes an entry out of a team or share.</summary>
    public async Task<bool> LeavesAsync(EosPath source, DirectoryProtocol.Found found, EosPath target)
    {
        var staysInDirectory = source.Parent.Names.AsSpan().SequenceEqual(target.Parent.Names.AsSpan());
        if (staysInDirectory || mover.Caller.IsRoot)
            return false;

        // Only its uploader can move a staged file.
        if (found.Entry is FileEntry && source.Role.IsUnfinished())
            return false;

        var leavesTeam = await LeavesTeamAsync(source, found.Self, target);
        return leavesTeam || await LeavesShareAsync(source, target);
    }

    /// <summary>Checks a directory that has moved, and moves it back if it fails. Returns the error, or null.</summary>
    /// <param name="order">The move that has taken place.</param>
    public async Task<Refusal?> ConfirmAsync(MoveOrder order, EosPath source, EosPath target)
    {
        if (!IsMoveOut)
            return null;
        var (before, tree) = (order.Seen!, (ChildEntry)order.Seen!.Entry!);
        if (await new UnreadableEntryFinder(mover, source, target).RunAsync(before.Self, before) is not { } error)
            return null;

        var failure = await MoveBackAsync(order, target, tree, order.Name);
        if (failure is { Why: Errno.Exists or Errno.NotADirectory })
            failure = await MoveBackAsync(order, target, tree, $"{order.Name}.{tree.Id.Value}");
        return failure is null ? error : CreateUndoError(error, failure);
    }

    /// <summary>
    /// Checks the versions of a file that has moved, to which none can be added any more. If the mover cannot read one
    /// of them, they stay behind.
    /// </summary>
    public async Task<bool> MayTakeVersionsAsync(EosPath source, DirectoryProtocol.Found found) =>
        !IsMoveOut
        || await new UnreadableEntryFinder(mover, source, source).SearchVersionsAsync(found.Self, found) is null;

    /// <summary>
    /// Returns the error for the retry of a move that was undone, or null. The source directory remembers such a move
    /// as done.
    /// </summary>
    /// <param name="targets">The paths that the entry may have been given, of which the first valid one counts.</param>
    public async Task<Refusal?> CheckRetryAsync(EosPath source, DirectoryProtocol.Found found, EosPath[] targets)
    {
        if (found.Entry is null)
            return null;
        foreach (var target in targets.Where(one => !one.IsRoot))
        {
            if (await LookUpInParentAsync(target) is (var (path, _), null))
                return await RunAsync(source, found, path);
        }

        return null;
    }

    /// <summary>Returns the error for a move that has failed its second check, and could not be undone.</summary>
    public static Refusal CreateUndoError(Refusal error, Refusal failure) =>
        new(Errno.InputOutput, $"{error.Text}; it has been moved already, and cannot be moved back: {failure.Text}");

    private async Task<Refusal?> MoveBackAsync(MoveOrder order, EosPath target, ChildEntry tree, string name)
    {
        var found = await AskAsync(Lookup(order.Target, order.NewName)) as DirectoryProtocol.Found;
        if ((found?.Entry as ChildEntry)?.Id != tree.Id)
            return new(Errno.NoEntry, $"{target}: was moved concurrently");

        var back = new MoveOrder(target, order.Target, order.NewName, order.Source, name, Overwrite: false)
        {
            Seen = found,
        };
        return (await WithOwnIdAsync(call => MoveEntryAsync(back, call)) as Refused)?.Refusal;
    }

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
}
