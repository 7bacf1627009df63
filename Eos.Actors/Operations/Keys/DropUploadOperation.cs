using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Removes an upload with its parts, bypassing the recycle bin and firing no events.</summary>
internal sealed class DropUploadOperation(DropUpload request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    /// <summary>The max number of passes. Inline parts can arrive between a pass and the directory's removal.</summary>
    private const int MaxPasses = 8;

    /// <summary>The max number of decisions that an abort needs, with a staged part for each numbered one.</summary>
    private const int MaxDecisions = 2 * UploadNames.MaxParts / UploadRules.MaxRemovedParts;

    protected override Task<IFinal> RunInBucketAsync() =>
        request.At.HasPartsFolder ? RemoveFolderAsync() : AbortAsync();

    /// <summary>Each discard also removes the directories that S3 no longer needs.</summary>
    private async Task<IFinal> AbortAsync()
    {
        var at = request.At;
        if (at.Upload.Length == 0)
            return Refuse(UploadRules.EndedError);

        var answer = await DiscardAsync(request.Head, at);
        if (answer is Refused { Why: Errno.NoEntry } && await Uploads.FindAsync(at) is { } moved)
            answer = await DiscardAsync(request.Head, at = moved);
        if (answer is not KeyFound)
            return answer;

        for (var count = 0; count < MaxDecisions && answer is KeyFound; count++)
            answer = await WithOwnIdAsync(call => DiscardAsync(HeadOf(call), at));
        return answer switch
        {
            Refused { Why: not Errno.NoEntry } refused => refused with { Op = Op },
            Unknown unknown => unknown with { Op = Op },
            _ => new Done(Op),
        };
    }

    private Task<IFinal> DiscardAsync(Head head, KeyAddress at)
    {
        var change = new KeyChange(KeyAction.Discard, BucketVersioning.Off) { Ends = at.Upload };
        return new ChangeKeyOperation(new(head, at with { Upload = "" }, change), Who, Facts).RunAsync(Context);
    }

    private async Task<IFinal> RemoveFolderAsync()
    {
        var (reply, end) = await AskFolderAsync(Bucket, at => Lookup(at, request.At.PartsName));
        if (reply is not DirectoryProtocol.Found { Entry: ChildEntry parts } bucket)
            return end ?? Refuse(UploadRules.EndedError);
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
