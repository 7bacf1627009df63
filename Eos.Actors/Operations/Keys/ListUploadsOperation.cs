using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Lists one page of a bucket's unfinished uploads.</summary>
internal sealed class ListUploadsOperation(ListUploads request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    private readonly Dictionary<string, bool> _listable = [];

    protected override async Task<IFinal> RunInBucketAsync()
    {
        var (reply, end) = await AskFolderAsync(Bucket, at => Lookup(at, ""));
        if (reply is not DirectoryProtocol.Found bucket)
            return end ?? Refuse(reply, Bucket);
        if (Authorize(EntryAction.List, Bucket, bucket.Self) is { } denied)
            return Refuse(denied, Bucket);

        var after = UploadNames.IsId(request.After) ? request.After : "";
        if (after.Length == 0)
        {
            if (await FolderUploadListing.ReadAsync(Session, bucket.Directory, request.After) is not { } earlier)
                return Refuse(Errno.TryAgain, $"{Bucket}: the directory cannot be read");
            if (!earlier.IsEmpty)
                return new UploadListing(Op, earlier, More: true);
        }

        var showsAll = !await HidesClosedFoldersAsync();
        var (rows, more) = await Uploads.ListAsync(request.Prefix, after, async folder =>
            showsAll || await MayListAsync(folder)
        );
        return new UploadListing(Op, [.. rows], more);
    }

    /// <summary>Checks whether the caller may list a folder and those between it and the bucket.</summary>
    private async Task<bool> MayListAsync(EosPath folder)
    {
        if (folder.Names.Length <= Bucket.Names.Length)
            return true;
        if (_listable.TryGetValue($"{folder}", out var known))
            return known;

        var (reply, _) = await AskFolderAsync(folder, at => Lookup(at, ""));
        var isReadable =
            reply is DirectoryProtocol.Found found && Authorize(EntryAction.List, folder, found.Self) is null;
        return _listable[$"{folder}"] = isReadable && await MayListAsync(folder.Parent);
    }
}
