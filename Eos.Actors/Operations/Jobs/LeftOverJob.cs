using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Removes the files or the parts directory of an unfinished upload that is no longer being changed.</summary>
/// <param name="oldest">The cutoff time; anything changed later is kept.</param>
internal sealed class LeftOverJob(SourceItem item, Instant oldest, JobStart start) : LruJob(start)
{
    /// <summary>The max number of parts that an upload can have, including parts that were sent twice.</summary>
    private const int MaxParts = 20_000;

    protected override async Task<IFinal> RunAsync()
    {
        var path = (await AscendAsync(item.Directory, new Stack<string>()))?.Child(item.Name);
        if (path is null || IsExempt(path, Facts.Settings.Instance))
            return new JobResult(Op, null);

        if (await IsPartOfUploadAsync())
            return new JobResult(Op, null); // The job for the upload's record decides.

        var failure = await AskAsync(Lookup(item.Directory, item.Name)) switch
        {
            DirectoryProtocol.Found { Entry: FileEntry record } when UploadNames.IdOfRecord(item.Name) is { } id =>
                await AbortUploadAsync(path.Parent, id, record.File),
            DirectoryProtocol.Found { Entry: FileEntry { File: { IsHardLink: false } file } }
                when file.Times.Changed <= oldest => await RemoveAsync(path, item.Directory, file),
            DirectoryProtocol.Found { Entry: ChildEntry } => await RemovePartsAsync(path),
            _ => null,
        };
        return new JobResult(Op, failure);
    }

    private async Task<bool> IsPartOfUploadAsync() =>
        UploadNames.IdOfPart(item.Name) is { } id
        && await AskAsync(Lookup(item.Directory, UploadNames.RecordOf(id)))
            is DirectoryProtocol.Found { Entry: FileEntry };

    /// <summary>Aborts a multipart upload unless its record or any of its parts is recent.</summary>
    private async Task<Refusal?> AbortUploadAsync(EosPath folder, string id, FileRecord record)
    {
        if (record.Times.Changed > oldest)
            return null;
        var parts = await new UploadParts(Session.Head, Who, Facts, Context).ReadAsync(item.Directory, id);
        if (parts is null || parts.Exists(part => part.Times.Changed > oldest))
            return null;
        if (!Facts.DeletionPause.Allows(DeletionKind.Expiry))
            return DeletionPause.Refusal;

        // Only an abort by the key removes the directories that were created for it, but they may have moved.
        var byKey = await FindAddressAsync(record);
        if (byKey is not null && await AbortAsync(byKey with { Upload = id }) is null)
            return null;
        var failure = await AbortAsync(new KeyAddress($"{folder}", item.Directory, "") { Upload = id });
        return failure?.Why is Errno.NoEntry or Errno.Stale ? null : failure;
    }

    /// <summary>Returns the key that the upload was begun for, or null if its bucket is gone.</summary>
    private async Task<KeyAddress?> FindAddressAsync(FileRecord record)
    {
        if (UploadAttributes.BucketOf(record) is not { } bucket || UploadAttributes.KeyOf(record) is not { } key)
            return null;
        return await AscendAsync(bucket, new Stack<string>()) is { } path ? new($"{path}", bucket, key) : null;
    }

    private async Task<Refusal?> AbortAsync(KeyAddress upload) =>
        JobResult
            .Of(
                await WithOwnIdAsync(call =>
                    new DropUploadOperation(new(HeadOf(call), upload), Who, Facts).RunAsync(Context)
                )
            )
            .Failure;

    /// <summary>
    /// Removes a parts directory: one that S3 created, or one that has its parent's mode and only its owner's numbered
    /// files. Others are kept, as a user may give this name to a directory they may not empty.
    /// </summary>
    private async Task<Refusal?> RemovePartsAsync(EosPath path)
    {
        if (
            await StatEntryAsync(path) is not (FoundDirectory { Record: var folder }, _)
            || folder.Times.Changed > oldest
        )
            return null;
        if (!folder.HoldsParts() && (await GetCachedDirectoryAsync(path.Parent)).Value?.Record.Mode != folder.Mode)
            return null;

        var parts = new List<FileEntry>();
        await foreach (var page in Context.PeekPagesAsync(Facts, folder.Id))
        {
            if (page is null)
                break;
            if (parts.Count > MaxParts || !page.Entries.All(entry => IsOldPart(entry, folder)))
                return null;

            parts.AddRange(page.Entries.OfType<FileEntry>());
        }

        foreach (var part in parts)
        {
            if (await RemoveAsync(path.Child(part.Name), folder.Id, part.File) is { } failure)
                return failure;
        }

        return await RemoveEmptyAsync(path);
    }

    private bool IsOldPart(DirectoryEntry entry, DirectoryRecord folder) =>
        entry is FileEntry { File: var file }
        && (folder.HoldsParts() || (entry.Name.All(char.IsAsciiDigit) && file.Owner.Uid == folder.Owner.Uid))
        && file.Times.Changed <= oldest;
}
