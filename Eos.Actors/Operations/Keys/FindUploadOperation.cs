using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.UploadProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Reads a multipart upload for a caller who may read its record.</summary>
internal sealed class FindUploadOperation(FindUpload request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    private UploadFound Missing => new(Op, "", null, [], More: false);

    protected override async Task<IFinal> RunInBucketAsync()
    {
        var at = request.At;
        var (parent, end) = await LookUpFolderAsync();
        if (end is not null)
            return end;

        var isThere = !at.Key.Contains('/') || parent?.Entry is ChildEntry;
        (var reply, end) = isThere ? await AskFolderAsync(Folder, CreateQuery) : default;
        if (end is not null)
            return end;

        var page = reply as UploadCommands.UploadPage;
        if (request.Bucket is { } cached && !await IsCurrentAsync(cached, parent?.Self ?? page?.Self))
            return Refuse(CachedBucket.StaleError);
        if (page?.Record is null && await Uploads.FindAsync(at) is { } moved)
        {
            var folder = EosPath.ParseUnchecked(moved.Bucket);
            (reply, end) = await AskFolderAsync(folder, CreateQuery);
            return end ?? await AnswerAsync(reply as UploadCommands.UploadPage, folder, moved);
        }

        return await AnswerAsync(page, Folder, movedTo: null);
    }

    private async Task<IFinal> AnswerAsync(UploadCommands.UploadPage? page, EosPath folder, KeyAddress? movedTo)
    {
        if (page is null)
            return Missing;

        await LearnLinkAsync(page.Self);
        if (page.Record is not { } record || UploadAttributes.KeyOf(record) != request.At.Key)
            return Authorize(EntryAction.Enter, folder, page.Self) is { } closed ? Refuse(closed, Folder) : Missing;

        var entry = new FileEntry(UploadNames.RecordOf(request.At.Upload), record);
        if (Authorize(EntryAction.Inspect, folder.Child(entry.Name), page.Self, entry) is { } denied)
            return Refuse(denied, Folder.Child(Name));

        // The object belongs to the user who completes it, and a policy converts a file only when it is closed.
        var owner = OwnershipRules.OwnerOfNew(Caller, page.Self);
        return new UploadFound(Op, $"{folder}", record, page.Parts, page.More)
        {
            MovedTo = movedTo,
            MustJoin = page.Parts.Any(part =>
                part.File.Owner != owner
                || PolicyConversions.Find(Facts, Scheduling.ConversionPolicy.Creation, part.File.Content) is not null
            ),
        };
    }

    /// <summary>Looks up the key's folder in its parent, since the cached one may have been renamed.</summary>
    /// <returns>Null if the key has no folder, or the parent does not exist.</returns>
    private async Task<Result<DirectoryProtocol.Found?>> LookUpFolderAsync()
    {
        var (reply, end) = request.At.Key.Contains('/')
            ? await AskFolderAsync(Folder.Parent, parent => Lookup(parent, Folder.Name))
            : default;
        if (reply is DirectoryProtocol.Found { Entry: ChildEntry child })
            Learn(reply.Directory, child);
        return new(reply as DirectoryProtocol.Found, end);
    }

    private UploadCommands.ReadUpload CreateQuery(DirectoryId directory) =>
        new(directory, Facts.NewOp(), request.At.Upload, request.First, request.Limit);

    /// <param name="read">A directory that this request has read, which may be the bucket.</param>
    private async Task<bool> IsCurrentAsync(CachedBucket cached, DirectoryRecord? read) =>
        read?.Id == request.At.BucketId
            ? CachedBucket.DigestOf(read) == cached.Digest
            : CachedBucketCheck.Matches(cached, await AskAsync(Lookup(request.At.BucketId, "")));
}
