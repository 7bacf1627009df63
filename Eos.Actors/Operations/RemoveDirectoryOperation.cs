using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Implements <c>rmdir</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RemoveDirectoryOperation(RemoveDirectory request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    /// <summary>Whether the removal is one step of another operation, which goes on only when it is complete.</summary>
    internal bool IsStep { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (path.IsRoot)
            return Refuse(Errno.Busy, "/: the root directory can't be removed");
        var ((real, found), end) = await LookUpInParentAsync(path, Op);
        if (end is not null)
            return end;
        if (Authorize(EntryAction.DeleteDirectory, real) is { } denied)
            return Refuse(denied, path);
        if (found.Earlier is DirectoryProtocol.Done)
            return new Done(Op);
        if (found.Entry is FileEntry)
            return Refuse(Errno.NotADirectory, $"{path}: is not a directory");
        if (found.Entry is not ChildEntry child)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        Learn(found.Directory, child);
        if (await Saves.AnnounceAsync(found.Directory, real, child) is { } failed)
            return failed;

        var fate = PlanRemoval(new Removal.OfEmptyDirectory(real, found.Self, request.IsRecycled));
        return fate is EntryFate.Recycle
            ? await RecycleAsync(path, real, found.Self, child)
            : await UnlinkAsync(path, found.Self, child);
    }

    /// <summary>Removes the directory, and puts an empty copy with its permissions into the bin.</summary>
    private async Task<IFinal> RecycleAsync(EosPath path, EosPath real, DirectoryRecord parent, ChildEntry child)
    {
        var before = await AskAsync(Lookup(child.Id, ""));
        var answer = await UnlinkAsync(path, parent, child);
        if (answer is Done && before is DirectoryProtocol.Found removed)
            await new RecycleBinClient(Facts, Context).RecordRemovedDirectoryAsync(real, removed.Self, Who);
        return answer;
    }

    private async Task<IFinal> UnlinkAsync(EosPath path, DirectoryRecord parent, ChildEntry child)
    {
        var error = await TryRemoveAsync();
        if (error is { Why: Errno.NotEmpty } && await new UploadMover(Facts, Context).VacateAsync(path, child.Id))
            error = await TryRemoveAsync();
        if (error is { Why: Errno.NotEmpty } && await RemoveFolderMarkerAsync(child.Id))
            error = await TryRemoveAsync();
        return error is null ? new Done(Op) : Refuse(error);

        Task<Refusal?> TryRemoveAsync() =>
            new EntryMover(Session).RemoveDirectoryAsync($"{path}", parent, child, Call, endsRequest: !IsStep);
    }

    /// <summary>Removes the S3 folder marker that represents a directory, unless it is a retained version.</summary>
    /// <returns>True if the marker was the only entry and was removed.</returns>
    private async Task<bool> RemoveFolderMarkerAsync(DirectoryId directory)
    {
        var page = await AskAsync(new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), "", 2));
        if (page is not DirectoryProtocol.Page { Entries: [FileEntry only] })
            return false;
        if (EntryRoles.OfName(only.Name) != EntryRole.FolderMarker || !only.File.IsNullVersion())
            return false;

        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.RemoveFile(directory, call, only.Name));
        return reply is DirectoryProtocol.Done;
    }
}
