using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Lists one page of a bucket's unfinished uploads, ordered by id.</summary>
internal sealed class ListUploadsOperation(ListUploads request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    protected override async Task<IFinal> RunInBucketAsync()
    {
        var after = ObjectNames.Parts + request.After;
        var (reply, end) = await AskFolderAsync(Bucket, at => new DirectoryProtocol.ReadPage(
            at,
            Facts.NewOp(),
            after,
            EntryPages.MaxEntries
        ));
        if (reply is not DirectoryProtocol.Page page)
            return end ?? Refuse(reply, Bucket);
        if (Authorize(EntryAction.List, Bucket, page.Self) is { } denied)
            return Refuse(denied, Bucket);

        var entries = page.Entries.TakeWhile(one => one.Name.StartsWith(ObjectNames.Parts, StringComparison.Ordinal));
        var rows =
            from child in entries.OfType<ChildEntry>()
            let key = Uri.UnescapeDataString(child.Seed.Attributes.GetValueOrDefault(ObjectAttributes.Folder, ""))
            select new UploadRow(child.Name[ObjectNames.Parts.Length..], key, child.Seed.Owner, child.Seed.Times.Born);
        return new UploadListing(Op, [.. rows], page.More && entries.Count() == page.Entries.Length && rows.Any());
    }
}

/// <summary>Removes an upload's parts directory, bypassing the recycle bin and firing no events.</summary>
internal sealed class DropUploadOperation(DropUpload request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    /// <summary>The max number of passes. Inline parts can arrive between a pass and the directory's removal.</summary>
    private const int MaxPasses = 8;

    protected override async Task<IFinal> RunInBucketAsync()
    {
        var (reply, end) = await AskFolderAsync(Bucket, at => Lookup(at, request.At.PartsName));
        if (reply is not DirectoryProtocol.Found { Entry: ChildEntry parts } bucket)
            return end ?? Refuse(Errno.NoEntry, "no such upload");
        if (Authorize(EntryAction.DeleteDirectory, Folder, bucket.Self, parts) is { } denied)
            return Refuse(denied, Bucket);

        Learn(bucket.Directory, parts);
        for (var pass = 1; ; pass++)
        {
            if (await RemovePartsAsync(parts) is { } kept)
                return Refuse(kept);
            var left = await WithOwnIdAsync(call => RemoveDirectoryAsync($"{Folder}", bucket.Self, parts, call));
            if (left?.Why == Errno.NotEmpty && pass < MaxPasses)
                continue;

            // A part still being uploaded keeps the directory alive, and removes it on finding the upload aborted.
            return left is null or { Why: Errno.Busy or Errno.NotEmpty or Errno.NoEntry } ? new Done(Op) : Refuse(left);
        }
    }

    private async Task<Refusal?> RemovePartsAsync(ChildEntry parts)
    {
        while (
            await AskAsync(new DirectoryProtocol.ReadPage(parts.Id, Facts.NewOp(), "", EntryPages.MaxEntries))
                is DirectoryProtocol.Page { Entries.IsEmpty: false } page
        )
        {
            var replies = await ChangeEachAsync(page.Entries, (part, call) =>
                new DirectoryProtocol.RemoveFile(parts.Id, call, part.Name)
            );
            if (replies.Select(one => FailureOf(one, $"{Folder}")).OfType<Refusal>().FirstOrDefault() is { } kept)
                return kept;
        }
        return null;
    }
}
