using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Renames entries and removes directories, which takes steps in several directories.</summary>
internal sealed class EntryMover(DirectorySession session)
{
    /// <summary>
    /// Renames one entry, whatever it is and wherever it goes: it is in one of the two directories at any time, and
    /// whoever looks where it goes waits for the outcome. Permission is decided by both directories, for the caller of
    /// <paramref name="call"/>. Repeated with the same call, it happens once. An operation that moves many entries
    /// moves each by `WithOwnIdAsync`.
    /// </summary>
    /// <returns>Done or a refusal. EBUSY: it took too long and was given up, nothing has changed.</returns>
    public async Task<IFinal> MoveEntryAsync(MoveOrder order, DirectoryProtocol.Call call)
    {
        var reply = order.Seen ?? await session.AskAsync(session.Lookup(order.Source, order.Name, call.Op));
        if (reply is DirectoryProtocol.Found { Earlier: DirectoryProtocol.Done })
            reply = new DirectoryProtocol.Done(order.Source, call.Op);
        else if (reply is DirectoryProtocol.Found { Entry: FileEntry file })
            reply = await MoveFileAsync(order, file, call);
        else if (reply is DirectoryProtocol.Found { Entry: ChildEntry child })
            reply = await MoveDirectoryAsync(order, child, call);

        session.Facts.Cache.Forget(order.Source, order.Name);
        session.Facts.Cache.Forget(order.Source);
        session.Facts.Cache.Forget(order.Target, order.NewName);
        session.Facts.Cache.Forget(order.Target);
        return session.OutcomeOf(reply, order.Path);
    }

    /// <summary>
    /// Removes an empty directory in three steps: seals it, takes its name away, buries it. Cut short anywhere, a
    /// repetition or the directory itself completes or undoes it.
    /// </summary>
    /// <returns>Null: it is removed.</returns>
    public async Task<Refusal?> RemoveDirectoryAsync(
        string path,
        DirectoryRecord parent,
        ChildEntry child,
        DirectoryProtocol.Call call
    )
    {
        if (AccessRules.Check(session.Caller, parent, Intent.Delete, child) is { } denied)
            return denied with { Text = $"{path}: {denied.Text}" };
        session.Learn(parent.Id, child);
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
        await session.AskAsync(new DirectoryProtocol.Bury(child.Id, call));
        return null;
    }

    private async Task<DirectoryProtocol.IReply?> MoveFileAsync(
        MoveOrder order,
        FileEntry file,
        DirectoryProtocol.Call call
    )
    {
        if (order.Source == order.Target)
            return await RenameHereAsync(order, call);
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
        );
        if (file.File.IsHardLink)
            await SharedFiles.Of(session).GatherAsync(order.Source, file.File.Link);
        return moved;
    }

    /// <summary>
    /// A sub-directory: into another directory by the mover, which sees to it that none comes to lie below itself.
    /// </summary>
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
        if (found.Self.IsQuotaNode)
            return new DirectoryProtocol.Refused(
                child.Id,
                call.Op,
                Errno.AccessDenied,
                "is a quota node and can't be renamed"
            );
        if (order.Source == order.Target)
            return await RenameHereAsync(order, call);
        var moved = await session.Context.MoveDirectoryAsync(
            new MoverProtocol.MoveDirectory(
                call,
                new DirectoryMove(order.Source, order.Name, child.Id, order.Target, order.NewName)
            )
        );
        session.Facts.Cache.Forget(child.Id);
        return moved is MoverProtocol.NotMoved not
            ? new DirectoryProtocol.Refused(order.Source, call.Op, not.Why, not.Text)
            : new DirectoryProtocol.Done(order.Source, call.Op);
    }

    private Task<DirectoryProtocol.IReply?> RenameHereAsync(MoveOrder order, DirectoryProtocol.Call call) =>
        session.AskAsync(
            new DirectoryProtocol.Rename(order.Source, call, order.Name, order.NewName, order.Overwrite)
            {
                Displaces = order.Displaces,
            }
        );
}
