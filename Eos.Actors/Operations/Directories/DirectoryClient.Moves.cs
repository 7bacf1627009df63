using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Renaming, within a directory and into another.</summary>
public partial class DirectoryClient
{
    /// <summary>An entry and where it goes.</summary>
    /// <param name="Path">What refusals name.</param>
    /// <param name="Overwrite">A file that has the new name is replaced, else EEXIST.</param>
    protected sealed record MoveOrder(
        EosPath Path,
        DirectoryId Source,
        string Name,
        DirectoryId Target,
        string NewName,
        bool Overwrite
    )
    {
        /// <summary>What becomes of the file that is replaced; null: it is removed.</summary>
        public DirectoryProtocol.Displacement? Displaces { get; init; }

        /// <summary>What the source has just said of the name and of this call; null: it is asked.</summary>
        public DirectoryProtocol.Found? Seen { get; init; }
    }

    /// <summary>
    /// Renames one entry, whatever it is and wherever it goes: it is in one of the two directories at any time, and
    /// whoever looks where it goes waits for the outcome. Permission is decided by both directories, for the caller of
    /// <paramref name="call"/>. Repeated with the same call, it happens once. An operation that moves many entries
    /// moves each by <see cref="WithOwnIdAsync"/>.
    /// </summary>
    /// <returns>Done or a refusal. EBUSY: it took too long and was given up, nothing has changed.</returns>
    protected async Task<IFinal> MoveEntryAsync(MoveOrder order, DirectoryProtocol.Call call)
    {
        var reply = order.Seen ?? await AskAsync(Lookup(order.Source, order.Name, call.Op));
        if (reply is DirectoryProtocol.Found { Earlier: DirectoryProtocol.Done })
            reply = new DirectoryProtocol.Done(order.Source, call.Op);
        else if (reply is DirectoryProtocol.Found { Entry: FileEntry file })
            reply = await MoveFileAsync(order, file, call);
        else if (reply is DirectoryProtocol.Found { Entry: ChildEntry child })
            reply = await MoveDirectoryAsync(order, child, call);

        Facts.Cache.Forget(order.Source, order.Name);
        Facts.Cache.Forget(order.Source);
        Facts.Cache.Forget(order.Target, order.NewName);
        Facts.Cache.Forget(order.Target);
        return OutcomeOf(reply, order.Path);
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
        if (isOfLinks && await Shared.ValidateSpreadingAsync() is { } error)
            return new DirectoryProtocol.Refused(order.Source, call.Op, error.Why, error.Text);

        var moved = await MoveAcrossAsync(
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
            await Shared.GatherAsync(order.Source, file.File.Link);
        return moved;
    }

    /// <summary>
    /// Into another directory in three steps: the target holds the name, the source gives the file away, the target
    /// takes it or frees the name.
    /// </summary>
    private protected async Task<DirectoryProtocol.IReply?> MoveAcrossAsync(
        DirectoryProtocol.PrepareMove prepare,
        DirectoryProtocol.IMove commit
    )
    {
        var prepared = await AskAsync(prepare);
        if (prepared is not DirectoryProtocol.Done)
            return prepared;
        var committed = await AskAsync(commit);
        if (committed is not (DirectoryProtocol.MoveCommitted or DirectoryProtocol.MoveRefused))
            return committed;
        var entry = (committed as DirectoryProtocol.MoveCommitted)?.Entry;
        var finished = await AskAsync(
            new DirectoryProtocol.FinishMove(prepare.Directory, prepare.Call, prepare.Name, prepare.Source, entry)
        );
        return committed is DirectoryProtocol.MoveCommitted ? finished : committed;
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
        _seeds[child.Id] = child.Seed;
        var reply = await AskAsync(Lookup(child.Id, ""));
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
        var moved = await Context.MoveDirectoryAsync(
            new MoverProtocol.MoveDirectory(
                call,
                new DirectoryMove(order.Source, order.Name, child.Id, order.Target, order.NewName)
            )
        );
        Facts.Cache.Forget(child.Id);
        return moved is MoverProtocol.NotMoved not
            ? new DirectoryProtocol.Refused(order.Source, call.Op, not.Why, not.Text)
            : new DirectoryProtocol.Done(order.Source, call.Op);
    }

    private Task<DirectoryProtocol.IReply?> RenameHereAsync(MoveOrder order, DirectoryProtocol.Call call) =>
        AskAsync(
            new DirectoryProtocol.Rename(order.Source, call, order.Name, order.NewName, order.Overwrite)
            {
                Displaces = order.Displaces,
            }
        );
}
