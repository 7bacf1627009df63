using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Removes a user or team, then hands its files to a successor or archives them. Every step can be repeated, and the
/// directories move last, so repeating an interrupted command finds what is left to do.
/// </summary>
/// <param name="successor">The user who gets the files, or null to archive them.</param>
/// <param name="remove">The removal of the account itself.</param>
internal sealed class AccountRemovalOperation(
    AdminFacts admin,
    FormerAccount former,
    Account? successor,
    AdminVerdict remove,
    OperationFacts facts
) : Operation(admin.Request.Head, RecycleBin.Keeper, facts)
{
    private static readonly uint PrivateMode = Modes.Parse("700");

    /// <summary>A directory of the account.</summary>
    /// <param name="Path">The path with symbolic links resolved.</param>
    private sealed record Tree(EosPath Path, DirectoryRecord Parent, ChildEntry Entry, DirectoryRecord Self);

    private readonly List<string> _lines = [];

    /// <summary>The old and new paths of the directories that move.</summary>
    private readonly List<(EosPath From, EosPath To)> _moves = [];

    private OwnershipTransfer? Transfer =>
        successor is null ? null : field ??= new OwnershipTransfer(former, successor, Facts, Context);

    private EosPath Buckets => EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance));

    protected override async Task<IFinal> RunAsync()
    {
        var (target, end) = successor is null
            ? await MakeArchiveAsync()
            : await GetCachedDirectoryAsync(EosPath.ParseUnchecked(successor.Home));
        if (end is not null)
            return end;

        var stored = EosPath.ParseUnchecked(former.Directory);
        var source = (await ResolveDirectoryIdAsync(stored.Parent)).Value?.Path.Child(stored.Name) ?? stored;
        _moves.Add((source, target.Path.Child(successor is null ? "files" : $"from-{former.Name}")));
        var top = await FindTopAsync(source);
        (var buckets, end) = await FindBucketsAsync(source);
        if (end is not null)
            return end;
        if (successor is null)
            _moves.AddRange(buckets.Select(bucket => (bucket.Path, target.Path.Child($"s3-{bucket.Path.Name}"))));

        List<Tree> moved = successor is null ? [.. buckets] : [];
        if (top is not null)
            moved.Add(top);
        foreach (var tree in moved)
            if (await CheckMoveAsync(tree, target) is { } obstacle)
                return Refuse(obstacle);

        if (
            top is { Self.IsQuotaNode: true }
            && !await new QuotaNodeFinder(Facts, Context).NoteRemovalAsync(top.Entry.Id)
        )
            return new Unknown(Op, "the metadata store does not respond");

        var removed = await new AdminOperation(admin.Request, remove, admin.Who, Facts).RunAsync(Context);
        if (removed is not Report report)
            return removed;

        _lines.Add($"success: removed {admin.Request.Noun} {former.Name}");
        _lines.AddRange(report.Lines.Where(AffectedKeys.IsNote));
        if (top is null)
            _lines.Add($"{source} was already moved or deleted");

        // The entries that the successor gets must not fall under a notice from before their arrival.
        if (successor is not null)
            await new BinNoticeRows(Facts, Context).WriteAsync(AccountBin.OfUser(successor.Uid), BinNotices.None);
        var failure = await TransferBinAsync() ?? await HandOverAsync(top, buckets);
        foreach (var tree in moved)
            failure ??= await MoveAsync(tree, target);

        var shares = ShareTable
            .Of(admin.Instance)
            .OwnedBy(former.Bin.Id)
            .Where(share => !former.Bin.IsOfTeam && !share.HasExpired(Facts.Now));
        _lines.AddRange(ShareRemoval.Describe([.. shares], admin.Users));
        return failure switch
        {
            null => AdminOperation.Part(admin, Facts, [], [.. _lines]),
            Refused refused => Refuse(
                refused.Why,
                $"{refused.Text}; {former.Name} is removed, repeat the command to finish moving the files"
            ),
            _ => new Unknown(Op, "a directory does not respond"),
        };
    }

    /// <summary>Creates the account's directory in the archive, which only root can enter.</summary>
    private async Task<Result<KnownPlace>> MakeArchiveAsync()
    {
        var archive = EosPath.Root.Child("eos").Child(Facts.Settings.Instance).Child("archive");
        var path = archive.Child($"{former.Name}-{former.Bin.Id}");
        var request = new MakeDirectory(admin.Request.Head, $"{path}", Parents: true, PrivateMode);
        var made = await WithOwnIdAsync(call =>
            new MakeDirectoryOperation(request with { Head = HeadOf(call) }, Who, Facts)
            {
                WaitsForChild = true,
            }.RunAsync(Context)
        );
        if (made is Refused refused)
            return Refuse(refused.Refusal);

        foreach (var directory in new[] { archive, path })
            if (await GetCachedDirectoryAsync(directory) is ({ Record.Owner.Uid: not 0 and var uid }, null))
                return Refuse(Errno.Exists, $"{directory}: belongs to uid {uid} instead of root; rename it first");
        return await GetCachedDirectoryAsync(path);
    }

    /// <summary>Returns the directories of all other users and teams.</summary>
    private IEnumerable<string> OtherDirectories() =>
        from account in admin
            .Users.Accounts.Users.Select(user => (Bin: AccountBin.OfUser(user.Uid), Path: user.Home))
            .Concat(
                admin.Users.Accounts.Teams.Select(team =>
                    (Bin: new AccountBin(BinKind.Team, team.Gid), Path: team.Directory)
                )
            )
        where account.Bin != former.Bin
        select account.Path;

    /// <summary>Returns the home or team directory, or null if it is gone or its path has been reused.</summary>
    private async Task<Tree?> FindTopAsync(EosPath path)
    {
        if (OtherDirectories().Contains(former.Directory))
            return null;
        if (await LookUpInParentAsync(path) is not ((_, { Entry: ChildEntry entry } found), null))
            return null;

        var top = await ReadTreeAsync(path, found.Self, entry);
        return top is { Self.Owner: var owner } && (former.Owns(owner) || owner.Uid == successor?.Uid) ? top : null;
    }

    private async Task<Result<List<Tree>>> FindBucketsAsync(EosPath home)
    {
        var found = new List<Tree>();
        if (former.IsTeam || await GetCachedDirectoryAsync(Buckets) is not ({ } parent, null))
            return found;

        var (entries, end) = await new BucketFinder(Facts, Context).ReadAsync(parent.Directory);
        if (end is Refused unread)
            return Refuse(unread.Refusal);
        foreach (var entry in entries)
        {
            Context.NoteProgress();
            if (
                entry is ChildEntry child
                && await ReadTreeAsync(parent.Path.Child(child.Name), parent.Record, child) is { } bucket
                && former.Owns(bucket.Self.Owner)
                && $"{bucket.Path}" != $"{home}"
            )
                found.Add(bucket);
        }

        return found;
    }

    private async Task<Tree?> ReadTreeAsync(EosPath path, DirectoryRecord parent, ChildEntry entry)
    {
        Learn(parent.Id, entry);
        return await AskAsync(Lookup(entry.Id, "")) is DirectoryProtocol.Found found
            ? new Tree(path, parent, entry, found.Self)
            : null;
    }

    /// <summary>Returns the new path of an entry, or null if it is in no directory that moves.</summary>
    private string? NewPathOf(string path) =>
        _moves
            .Where(move => Scopes.IsWithin(path, $"{move.From}"))
            .Select(move => $"{move.To}{path[$"{move.From}".Length..]}")
            .FirstOrDefault();

    private EosPath TargetOf(Tree tree) => EosPath.ParseUnchecked(NewPathOf($"{tree.Path}")!);

    /// <summary>Finds what would stop a move, before the account is removed.</summary>
    private async Task<Refusal?> CheckMoveAsync(Tree tree, KnownPlace target)
    {
        var path = TargetOf(tree);
        if (await LookUpInParentAsync(path) is ((_, { Entry: not null }), null))
            return new(Errno.Exists, $"{path}: already exists; rename it first");
        if (OtherDirectories().FirstOrDefault(other => Scopes.IsWithin(other, $"{tree.Path}")) is { } inner)
            return new(Errno.Busy, $"{tree.Path}: contains {inner}, whose user or team must be removed first");
        return EntryMover.CheckTreeTop(Facts, tree.Entry)?.At(tree.Path)
            ?? CheckTreeBoundary(tree.Path, tree.Parent, target.Record)
            ?? await new MovedTree(Facts, Context).CheckObjectLockAsync(tree.Path);
    }

    private async Task<IFinal?> TransferBinAsync() =>
        await RecycleTransfer.SortAsync(uid => former.IsTeam || uid == former.Bin.Id, Facts, Context)
        ?? await new RecycleTransfer(
            bin => bin.Id == former.Bin.Id && bin.IsOfTeam == former.IsTeam,
            PrepareAsync,
            Facts,
            Context
        ).TransferAsync();

    /// <summary>Makes a recycled entry return to its directory's new path. Returns the bin that it moves to.</summary>
    private async Task<Result<AccountBin?>> PrepareAsync(RecycleItem item)
    {
        var path = NewPathOf(item.Path) ?? item.Path;

        // A team's bin keeps the private entries, and those of an earlier team with the same gid.
        var isHandedOver =
            Transfer is not null
            && item.Origin.Bin == former.Bin
            && (!former.IsTeam || Scopes.IsWithin(path, $"{_moves[0].To}"));

        // The owner changes first, because the new path alone would assign the entry to the successor's bin.
        if (isHandedOver && await Transfer!.TransferAsync(item.Path, item.Parent, item.Entry) is { } error)
            return Refuse(error);
        if (path != item.Path && await SetPathAsync(item, path) is { } unchanged)
            return Refuse(unchanged);
        return new(isHandedOver ? AccountBin.OfUser(successor!.Uid) : null, null);
    }

    private async Task<Refusal?> SetPathAsync(RecycleItem item, string path)
    {
        var (directory, name) = item.Entry is ChildEntry tree ? (tree.Id, "") : (item.Parent.Id, item.Entry.Name);
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.SetAttributes(
            directory,
            call,
            name,
            NoOptions.Add(RecycleNames.PathKey, path),
            [],
            OnlyNew: false
        ));
        return FailureOf(reply, item.Path);
    }

    /// <summary>Gives the buckets and the directory to the successor, if there is one.</summary>
    private async Task<IFinal?> HandOverAsync(Tree? top, List<Tree> buckets)
    {
        if (Transfer is null)
            return null;

        foreach (var tree in top is null ? buckets : buckets.Append(top))
        {
            if (await Transfer.TransferAsync($"{tree.Path}", tree.Parent, tree.Entry) is { } error)
                return Refuse(error);
            _lines.Add($"{tree.Path} now belongs to {successor!.Name}");
        }

        if (top is null)
            return null;

        // More users may be able to reach the new location than the old one.
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.ChangeMode(
            top.Self.Id,
            call,
            "",
            PrivateMode
        ));
        return (FailureOf(reply, $"{top.Path}") ?? await RelinkBucketsAsync()) is { } failure ? Refuse(failure) : null;
    }

    /// <summary>Updates the links that expose directories of the account as buckets.</summary>
    private async Task<Refusal?> RelinkBucketsAsync()
    {
        if (await GetCachedDirectoryAsync(Buckets) is not ({ Directory: var parent }, null))
            return null;

        var (entries, end) = await new BucketFinder(Facts, Context).ReadAsync(parent);
        if (end is Refused unread)
            return unread.Refusal;
        foreach (var entry in entries)
        {
            if (
                entry is not FileEntry { File: { IsLink: true, IsHardLink: false } link }
                || (link.Owner.Uid != 0 && AccountBin.OfUser(link.Owner.Uid) != former.Bin)
                || NewPathOf(link.Link) is not { } target
            )
                continue;

            var id = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
            var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.MakeLink(
                parent,
                call,
                entry.Name,
                id,
                target,
                Replace: true
            ));
            if (reply is DirectoryProtocol.Done && link.Owner.Uid != 0)
                reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.ChangeOwner(
                    parent,
                    call,
                    entry.Name,
                    successor!.Uid,
                    successor.Gid
                ));
            Facts.Cache.Forget(parent, entry.Name);
            if (FailureOf(reply, $"{Buckets.Child(entry.Name)}") is { } error)
                return error;
        }

        return null;
    }

    /// <summary>Moves a directory without its quota, so that it is charged to the quota at the new location.</summary>
    private async Task<IFinal?> MoveAsync(Tree tree, KnownPlace target)
    {
        Context.NoteProgress();
        if (
            tree.Self.IsQuotaNode
            && await ChangeWithOwnIdAsync(call => new QuotaProtocol.EndQuotaNode(tree.Self.Id, call)) is var reply
            && FailureOf(reply, $"{tree.Path}") is { } error
        )
            return Refuse(error);

        var path = TargetOf(tree);
        var order = new MoveOrder(
            tree.Path,
            tree.Parent.Id,
            tree.Entry.Name,
            target.Directory,
            path.Name,
            Overwrite: false
        );
        var moved = await WithOwnIdAsync(call => MoveEntryAsync(order, MoveRules.ForQuotaNode(call)));
        if (moved is not Done)
            return moved;

        _lines.Add($"moved {tree.Path} to {path}");
        return null;
    }
}
