using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Implements <c>RENAME_EXCHANGE</c>, which must pass the checks of a rename in each direction.</summary>
internal sealed class ExchangeOperation(Head head, Rename request, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (one, end) = await FindAsync(request.From);
        var (other, otherEnd) = await FindAsync(request.To);
        if ((end ?? otherEnd) is { } failed)
            return failed;
        if (one.Found.Earlier is DirectoryProtocol.Done)
            return await FinishEarlierAsync(one, other);
        var trial = request with { IsExchange = false, IsTrial = true, IsExact = true, Overwrite = true };
        foreach (var rename in (Rename[])[trial, trial with { From = request.To, To = request.From }])
            if (await new RenameOperation(rename, Who, Facts).RunAsync(Context) is not Done and var refused)
                return refused;

        var done =
            one.Found.Directory == other.Found.Directory
                ? await ChangeAtAsync(one.Path.Parent, one.Path, at => new PosixProtocol.Exchange(
                    at,
                    Call,
                    one.Path.Name,
                    other.Path.Name
                ))
                : await ExchangeAcrossAsync(one, other);
        foreach (var (path, found) in (Side[])[one, other])
        {
            Facts.Cache.Forget(found.Directory, path.Name);
            Facts.Cache.Forget(found.Directory, HiddenNames.VersionsOf(path.Name));
            Facts.Cache.Forget(found.Directory);
        }

        return done;
    }

    private async Task<IFinal> FinishEarlierAsync(Side one, Side other)
    {
        var check = new MoveOutCheck(Session);
        var undone = await check.CheckRetryAsync(one.Path, one.Found, [other.Path])
            ?? await check.CheckRetryAsync(other.Path, other.Found, [one.Path]);
        return undone is null ? new Done(Op) : Refuse(undone);
    }

    private async Task<Result<Side>> FindAsync(string text)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        var ((real, found), missing) = await LookUpInParentAsync(path, Op);
        var (directory, gone) = missing is null ? await GetCachedDirectoryAsync(real.Parent) : new(missing);
        if (gone is not null)
            return new(gone);
        return BucketRulesOf(directory) is not null || !EntryRoles.OfName(real.Name).IsListed()
            ? Refuse(Errno.Invalid, $"{path}: hidden names and keys of a bucket with versions cannot be exchanged")
            : new Side(real, found);
    }

    private async Task<IFinal> ExchangeAcrossAsync(Side one, Side other)
    {
        foreach (var (path, found) in (Side[])[one, other])
        {
            if (
                await AskAsync(Lookup(found.Directory, HiddenNames.VersionsOf(path.Name))) is DirectoryProtocol.Found
                {
                    Entry: not null
                }
            )
                return Refuse(
                    Errno.Invalid,
                    $"{path}: a file with versions can only be exchanged within its directory"
                );
            if (
                found.Entry is FileEntry { File.IsHardLink: true }
                && await Shared.ValidateSpreadingAsync() is { } error
            )
                return Refuse(error, path);
        }

        var check = new MoveOutCheck(Session);
        var leaves = await check.LeavesAsync(one.Path, one.Found, other.Path);
        var otherLeaves = await check.LeavesAsync(other.Path, other.Found, one.Path);
        if (await MoveAsync(one, other, Call) is { } refusal)
            return Refuse(refusal, one.Path);

        var unreadable = leaves ? await FindUnreadableAsync(one, other) : null;
        unreadable ??= otherLeaves ? await FindUnreadableAsync(other, one) : null;
        if (unreadable is not null)
            return Refuse(
                await UndoAsync(one, other) is { } failure
                    ? MoveOutCheck.CreateUndoError(unreadable, failure)
                    : unreadable
            );

        var warnings = (string?[])[await AfterMoveAsync(one, other), await AfterMoveAsync(other, one)];
        foreach (var (from, to) in ((Side, Side)[])[(one, other), (other, one)])
        {
            await new TeamMoves(new(Facts, Context), Who, Facts).LogAsync(from.Path, to.Path);
            await new TreeOpener(request.Head, Who, Facts, Context).AfterMoveAsync(
                to.Path,
                from.Found.Self,
                to.Found.Self
            );
        }

        return new Done(Op) { Warning = warnings[0] ?? warnings[1] ?? "" };
    }

    /// <summary>Checks an entry again after it has left a team or share, like <see cref="MoveOutCheck"/>.</summary>
    private async Task<Refusal?> FindUnreadableAsync(Side from, Side to) =>
        await LookUpAgainAsync(to) is { } now
            ? await new UnreadableEntryFinder(Session, from.Path, to.Path).RunAsync(from.Found.Self, now.Found)
            : null;

    /// <returns>The error, or null.</returns>
    private async Task<Refusal?> UndoAsync(Side one, Side other)
    {
        var first = await LookUpAgainAsync(one);
        var second = await LookUpAgainAsync(other);
        if (first is null || second is null || (first.Child, second.Child) != (other.Child, one.Child))
            return new(Errno.NoEntry, "one of the entries was moved concurrently");
        return await Facts.OwnIds.UseAsync(Caller.Root, call => MoveAsync(first, second, call));
    }

    /// <returns>Null if the name's directory no longer exists.</returns>
    private async Task<Side?> LookUpAgainAsync(Side side)
    {
        Facts.Cache.Forget(side.Found.Directory, side.Path.Name);
        return await AskAsync(Lookup(side.Found.Directory, side.Path.Name)) is DirectoryProtocol.Found found
            ? new(side.Path, found)
            : null;
    }

    /// <returns>The error, or null.</returns>
    private async Task<Refusal?> MoveAsync(Side one, Side other, DirectoryProtocol.Call call)
    {
        if (one.Found.Entry is not { } leaving || other.Found.Entry is not { } arriving)
            return new(Errno.NoEntry, "no such file or directory");

        var move = new DirectoryMove(
            one.Found.Directory,
            one.Path.Name,
            one.Child,
            other.Found.Directory,
            other.Path.Name
        )
        {
            Exchanges = new(other.Child, one.Path.Name),
        };
        var forth = new ExclusionBorder(leaving, Facts, Context);
        var back = new ExclusionBorder(arriving, Facts, Context);
        var error = await forth.PrepareAsync(one.Found.Self, new(other.Found.Directory, other.Path.Name));
        error ??= await back.PrepareAsync(other.Found.Self, new(one.Found.Directory, one.Path.Name));
        if (error is null && await Context.MoveDirectoryAsync(new(call, move)) is MoverProtocol.NotMoved refused)
            error = new(refused.Why, refused.Text);
        await forth.FinishAsync();
        await back.FinishAsync();
        return error;
    }

    /// <summary>Performs the follow-up work for an entry that moved to another directory.</summary>
    /// <returns>A warning, or null.</returns>
    private async Task<string?> AfterMoveAsync(Side from, Side to)
    {
        Facts.Cache.Forget(to.Found.Directory, to.Path.Name);
        if (from.Found.Entry is not FileEntry { File: var file })
        {
            Facts.Cache.Forget(from.Child);
            await new MovedTree(Facts, Context).AdaptAsync(
                to.Path,
                from.Child,
                from.Found.Self,
                to.Found.Self,
                Caller.Uid
            );
            return null;
        }

        if (file.IsHardLink)
            await Shared.RelocateStrandedAsync(from.Found.Directory, file.Link);
        return
            !file.IsLink
            && WorkflowEvents.For(request.Head, Who, null, Facts, Context) is { } events
            && await events.IsNewToTapeAsync(file, from.Found.Self, to.Found.Self)
            ? (await events.FireAsync(WorkflowNames.CloseWrite, to.Path, to.Found.Self, file))?.Text
            : null;
    }

    /// <param name="Path">The path with links resolved.</param>
    private sealed record Side(EosPath Path, DirectoryProtocol.Found Found)
    {
        public DirectoryId Child => (Found.Entry as ChildEntry)?.Id ?? default;
    }
}
