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

        var (rows, more) = await Uploads.ListAsync(request.Prefix, after);
        return new UploadListing(Op, [.. rows], more);
    }
}
