using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Renames entries and removes directories; both take steps in several directories.</summary>
internal sealed class EntryMover(DirectorySession session)
{
    /// <summary>
    /// Renames an entry of any kind. The entry is in one of the two directories at all times, and lookups of the new
    /// name wait for the outcome. Both directories check permissions for the caller of <paramref name="call"/>. A retry
    /// with the same call takes effect once; to move many entries, use <c>WithOwnIdAsync</c> for each.
    /// </summary>
    /// <returns>Done or an error. EBUSY means that the move timed out and nothing changed.</returns>
    public async Task<IFinal> MoveEntryAsync(MoveOrder order, DirectoryProtocol.Call call)
    {
        var reply = order.Seen ?? await session.AskAsync(session.Lookup(order.Source, order.Name, call.Op));
        var to = new TreeName(order.Target, order.NewName);
        if (reply is DirectoryProtocol.Found { Earlier: DirectoryProtocol.Done })
            reply = new DirectoryProtocol.Done(order.Source, call.Op);
        else if (reply is DirectoryProtocol.Found { Entry: { } entry } found)
        {
            var border = new ExclusionBorder(entry, session.Facts, session.Context);
            var error = await TreeSnapshotMarker.PrepareArrivalAsync(session, found.Self, entry, to);
            error ??= (await border.PrepareAsync(found.Self, to))?.At(order.Path);
            if (error is null)
                reply = entry is ChildEntry child
                    ? await MoveDirectoryAsync(order, child, call)
                    : await MoveFileAsync(order, (FileEntry)entry, call);
            await border.FinishAsync();
            if (error is not null)
                return session.Refuse(error);
        }

        session.Facts.Cache.Forget(order.Source, order.Name);
        session.Facts.Cache.Forget(order.Source);
        session.Facts.Cache.Forget(order.Target, order.NewName);
        session.Facts.Cache.Forget(order.Target);
        return session.OutcomeOf(reply, order.Path);
    }

    /// <summary>
    /// Removes an empty directory: seals it, removes its entry, and marks it as gone. If interrupted, a retry or the
    /// directory itself completes or undoes the removal.
    /// </summary>
    /// <param name="endsRequest">Whether the response follows, and need not wait for the last step.</param>
    /// <returns>The error, or null on success.</returns>
    public async Task<Refusal?> RemoveDirectoryAsync(
        string path,
        DirectoryRecord parent,
        ChildEntry child,
        DirectoryProtocol.Call call,
        bool endsRequest = false
    )
    {
        var caller = session.Caller with { Shares = call.Caller.Shares };
        if (session.Facts.AuthorizeWithoutPath(caller, EntryAction.DeleteDirectory, parent, child) is { } denied)
            return denied.At(path);
        session.LearnSeed(child);
        var seal = new DirectoryProtocol.Seal(child.Id, call);
        var isSealed = await session.AskAsync(seal);
        if (
            isSealed is DirectoryProtocol.Refused { Why: Errno.NotEmpty }
            && await SharedFiles.Of(session).VacateAsync(child.Id)
        )
            isSealed = await session.AskAsync(seal);
        if (isSealed is not (DirectoryProtocol.Done or DirectoryProtocol.Gone))
            return DirectorySession.RefusalOf(isSealed, path);
        var isUnnamed = await session.AskAsync(
            new DirectoryProtocol.RemoveChild(parent.Id, call, child.Name, child.Id)
        );
        session.Facts.Cache.Forget(parent.Id, child.Name);
        session.Facts.Cache.Forget(child.Id);
        if (isUnnamed is not DirectoryProtocol.Done)
            return DirectorySession.RefusalOf(isUnnamed, path);

        // No path leads to the directory any more.
        var buried = session.AskAsync(new DirectoryProtocol.Bury(child.Id, call));
        await (endsRequest ? session.Context.FinishAfterResponseAsync(buried) : buried);
        return null;
    }

    /// <summary>Returns EROFS for the top of a read-only tree, whose name is in a writable directory.</summary>
    public static Refusal? CheckTreeTop(OperationFacts facts, DirectoryEntry entry) =>
        entry is ChildEntry child
        && facts.View().Configuration.Trees.GetValueOrDefault(child.Id) is { State: not TreeState.Writable }
            ? new(Errno.ReadOnly, "is the top of a mirror or a demoted tree, and can't be renamed")
            : null;

    private async Task<DirectoryProtocol.IReply?> MoveFileAsync(
        MoveOrder order,
        FileEntry file,
        DirectoryProtocol.Call call
    )
    {
        if (order.Source == order.Target)
            return await RenameInPlaceAsync(order, call);
        var isOfLinks = file.File.IsHardLink || HardLinkRules.IsShared(file);
        if (isOfLinks && await SharedFiles.Of(session).ValidateSpreadingAsync() is { } error)
            return new DirectoryProtocol.Refused(order.Source, call.Op, error.Why, error.Text);

        var moved = await session.MoveAcrossAsync(
            new DirectoryProtocol.PrepareMove(
                order.Target,
                call,
                order.NewName,
                order.Source,
                IsDirectory: false,
                order.Overwrite
            )
            {
                Displaces = order.Displaces,
            },
            new DirectoryProtocol.CommitMove(order.Source, call, order.Name, order.Target, order.NewName, default)
            {
                IsMoveOut = order.IsMoveOut,
            }
        );
        if (file.File.IsHardLink)
            await SharedFiles.Of(session).RelocateStrandedAsync(order.Source, file.File.Link);
        return moved;
    }

    /// <summary>Moves a subdirectory. Moves to another parent go through the mover, which prevents cycles.</summary>
    private async Task<DirectoryProtocol.IReply?> MoveDirectoryAsync(
        MoveOrder order,
        ChildEntry child,
        DirectoryProtocol.Call call
    )
    {
        session.LearnSeed(child);
        var reply = await session.AskAsync(session.Lookup(child.Id, ""));
        if (reply is not DirectoryProtocol.Found found)
            return reply;
        if (CheckTreeTop(session.Facts, child) is { } readOnly)
            return new DirectoryProtocol.Refused(child.Id, call.Op, readOnly.Why, readOnly.Text);
        if (!found.Self.IsQuotaNode || TreeRules.IsMirror(call.Caller))
            return await MoveCheckedDirectoryAsync(order, child, call);
        if (!session.Who.IsRoot || !IsOfRemovedAccount($"{order.Path}", found.Self.Owner))
            return new DirectoryProtocol.Refused(
                child.Id,
                call.Op,
                Errno.AccessDenied,
                "is a quota node and can't be renamed"
                    + (session.Who.IsRoot ? "; remove the quota first with 'eos quota rmnode'" : "")
            );

        reply = await MoveCheckedDirectoryAsync(order, child, MoveRules.ForQuotaNode(call));
        if (reply is DirectoryProtocol.Done)
            await session.ChangeWithOwnIdAsync(own => new QuotaProtocol.EndQuotaNode(child.Id, own));
        session.Facts.Cache.Forget(child.Id);
        return reply;
    }

    /// <summary>Checks for the home of a removed user or the directory of a removed team, whose quota can go.</summary>
    private bool IsOfRemovedAccount(string path, Owner owner)
    {
        var accounts = AccountTable.Of(session.Facts.Instance());
        return (accounts.User(owner.Uid) is { IsRemoved: true } user && user.Home == path)
            || (accounts.Team(owner.Gid) is { IsRemoved: true } team && team.Directory == path);
    }

    private async Task<DirectoryProtocol.IReply?> MoveCheckedDirectoryAsync(
        MoveOrder order,
        ChildEntry child,
        DirectoryProtocol.Call call
    )
    {
        if (order.Source == order.Target)
            return await RenameInPlaceAsync(order, call);
        await session.InitializeAsync(order.Target); // The mover has no seed for a new target that restarts.
        var stored = call.Caller.WithoutRoles() with { PrincipalUid = null }; // Keeps the mover's journal format.
        var moved = await session.Context.MoveDirectoryAsync(
            new MoverProtocol.MoveDirectory(
                call with
                {
                    Caller = stored,
                },
                new DirectoryMove(order.Source, order.Name, child.Id, order.Target, order.NewName)
            )
        );
        session.Facts.Cache.Forget(child.Id);
        return moved is MoverProtocol.NotMoved not
            ? new DirectoryProtocol.Refused(order.Source, call.Op, not.Why, not.Text)
            : new DirectoryProtocol.Done(order.Source, call.Op);
    }

    private Task<DirectoryProtocol.IReply?> RenameInPlaceAsync(MoveOrder order, DirectoryProtocol.Call call) =>
        session.AskAsync(
            new DirectoryProtocol.Rename(order.Source, call, order.Name, order.NewName, order.Overwrite)
            {
                Displaces = order.Displaces,
            }
        );
}
