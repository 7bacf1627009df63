using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Publishes, removes or updates an S3 key, and prunes the directories that S3 no longer needs.</summary>
internal sealed class ChangeKeyOperation(ChangeKey request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    private const int MaxTries = 8;

    private bool _ownsBucket;

    private enum Outcome
    {
        Applied,
        NoDirectory,
    }

    private sealed record HardLink(string Name, SharedFiles.Home Target);

    private KeyChange Change { get; set; } = request.Change;

    /// <summary>Whether the change retains the current version, which must be immutable from then on.</summary>
    private bool RetainsCurrentVersion =>
        Change
            is { Versioning: not BucketVersioning.Off }
                and ({ Action: KeyAction.Publish or KeyAction.Describe } or { Action: KeyAction.Remove, Version: "" });

    private bool MayBeUnlink =>
        Change is { Action: KeyAction.Remove, Versioning: BucketVersioning.Off, Version: "", Expects: null }
        && request.At.Upload.Length == 0;

    protected override async Task<IFinal> RunInBucketAsync()
    {
        if (Change.Voucher.Length > 0 && !UploadVoucher.IsValid(Change.Voucher, Facts.SigningKeys()))
            return Refuse(Errno.NotPermitted, "the voucher of the upload is invalid");
        if (MayBeUnlink && await CreateRemover().RemoveAsync([request.At]) is not [])
            return Success();
        if (Change.BypassesGovernance || Change.Action is KeyAction.Publish or KeyAction.ReplaceMetadata)
        {
            var (bucket, end) = await GetEffectiveDirectoryAsync(Bucket);
            if (end is not null)
                return end;
            _ownsBucket = Authorize(EntryAction.Own, Bucket, bucket.Record) is null;
            Change = Change with { BypassesGovernance = Change.BypassesGovernance && _ownsBucket };
        }

        var (link, failure) = await AdaptToHardLinkAsync();
        if (failure is not null)
            return failure;

        var answer = Change.Action switch
        {
            KeyAction.Publish => await PublishAsync(),
            KeyAction.ReplaceMetadata => await ReplaceMetadataAsync(),
            KeyAction.Remove when Change.Versioning == BucketVersioning.Off => await RemoveFileAsync(),
            KeyAction.Remove => await RemoveVersionedAsync(),
            KeyAction.Describe when link is not null => await DescribeTargetAsync(link),
            _ => await ApplyAsync(),
        };
        var hasAddedMarker = RetainsCurrentVersion && answer is KeyFound { File: { } file } && file.IsDeleteMarker();
        if (Change.Action is KeyAction.Remove or KeyAction.Discard && request.At.Upload.Length == 0 && !hasAddedMarker)
            await PruneAsync();
        return answer;
    }

    private KeyFound Success(FileRecord? file = null) => new(Op, "", file);

    /// <summary>
    /// Checks the client's condition on a hard link's target, which is what the client sees. A link that is about to be
    /// retained is replaced by a copy.
    /// </summary>
    /// <returns>The link that the change must still take into account, if any.</returns>
    private async Task<Result<HardLink?>> AdaptToHardLinkAsync()
    {
        var noLink = default(HardLink);
        if (Change.Expects is null && Change.Action != KeyAction.Describe && !RetainsCurrentVersion)
            return noLink;

        var (found, _) = await LookUpAsync(Change.Version);
        if (found?.Entry is not FileEntry { File.IsHardLink: true } link)
            return noLink;
        if (await Shared.FindAsync(found.Directory, link.File.Link) is not { } target)
            return noLink;
        if (Change.Expects is { } expected && expected != target.File.File.Open)
            return Refuse(Errno.Stale, $"'{Name}' was changed concurrently");

        var isCopied = false;
        if (RetainsCurrentVersion && await GetEffectiveDirectoryAsync(Folder) is ({ } folder, null))
        {
            (isCopied, var end) = await UnshareAsync(folder, link);
            if (end is not null)
                return new(end);
        }

        Change = Change with { Expects = isCopied || Change.Expects is null ? null : link.File.Open };
        return isCopied ? noLink : new HardLink(link.Name, target);
    }

    private async Task<IFinal> DescribeTargetAsync(HardLink link)
    {
        if (Change.Attributes.Keys.Any(key => key is ObjectAttributes.Retention or ObjectAttributes.LegalHold))
            return Refuse(Errno.NotPermitted, $"'{Name}' is a hard link, which can't be locked");

        var path = Folder.Child(link.Name);
        var (_, unreachable) = await LookUpInParentAsync(path, follow: true);
        if (unreachable is not null)
            return unreachable;

        var change = Change with { Source = link.Target.File.Name };
        var reply = await AskAsync(new KeyCommands.AlterKey(link.Target.Directory, Call, Name, change, default));
        return reply is DirectoryProtocol.Done ? Success() : Refuse(reply, path);
    }

    /// <summary>Publishes a staged upload. Without S3 versioning, EOS versioning may still apply.</summary>
    private async Task<IFinal> PublishAsync()
    {
        var (folder, end) = await GetEffectiveDirectoryAsync(Folder);
        if (end is not null)
            return end;
        if (Change.Versioning == BucketVersioning.Enabled)
            await ApplyBucketRulesAsync();
        if (request.At.Upload.Length > 0)
            return await ApplyAsync(); // A part has neither versions nor workflows.

        DirectoryProtocol.Displacement? displaces = null;
        if (PlanRemoval(new Removal.ByUpload(folder.Record)) is EntryFate.Version version)
            displaces = new(await PrepareVersionAsync(version), null);

        return WorkflowEvents.For(request.Head, Who, null, Facts, Context) is { } events
            ? await PublishWithEventsAsync(folder, displaces, events)
            : await ApplyAsync(displaces);
    }

    /// <summary>Fires the upload's events with its final name, because none were fired for the staged file.</summary>
    private async Task<IFinal> PublishWithEventsAsync(
        KnownPlace folder,
        DirectoryProtocol.Displacement? displaces,
        WorkflowEvents events
    )
    {
        if (await FindStagedAsync(folder.Directory) is not { } staged)
            return await ApplyAsync(displaces);

        var path = Folder.Child(ObjectNames.FileOf(Name));
        if (await events.FireAsync(WorkflowNames.Create, path, folder.Record, staged, null) is { } refused)
            return refused;

        var answer = await ApplyAsync(displaces);
        if (answer is not KeyFound)
            return answer;

        var stored = await FindVersionAsync("");
        if (stored is null || stored.File.Id != staged)
            return answer;
        path = Folder.Child(stored.Name);
        return await events.FireAsync(WorkflowNames.CloseWrite, path, folder.Record, stored.File) ?? answer;
    }

    /// <summary>Returns the file to publish, or null if it is gone or an earlier attempt has published it.</summary>
    private async Task<FileId?> FindStagedAsync(DirectoryId directory) =>
        await AskAsync(Lookup(directory, Change.Source, Op)) switch
        {
            DirectoryProtocol.Found { Entry: FileEntry staged } => staged.File.Id,
            DirectoryProtocol.Found { Earlier: null } when Change.Voucher.Length > 0 => UploadVoucher
                .ToCommit(Change.Voucher)
                .File,
            _ => null,
        };

    private async Task<IFinal> ReplaceMetadataAsync()
    {
        var (folder, end) = await GetEffectiveDirectoryAsync(Folder);
        if (end is not null)
            return end;
        if (PlanRemoval(new Removal.ByUpload(folder.Record)) is EntryFate.Version)
            return Refuse(Errno.NotSupported, $"copying '{Name}' onto itself requires a new file");

        var answer = await ApplyAsync();
        if (answer is not KeyFound)
            return answer;

        var stored = await FindVersionAsync("");
        return stored is not null && stored.File.Open == Change.Expects ? Success(stored.File) : answer;
    }

    /// <summary>Gives a version without a retention period the bucket's default, starting now.</summary>
    private async Task ApplyBucketRulesAsync()
    {
        if (Change.Attributes.ContainsKey(ObjectAttributes.Retention))
            return;
        if (await AskAsync(Lookup(request.At.BucketId, "")) is not DirectoryProtocol.Found bucket)
            return;

        var retention = BucketRules.Of(bucket.Self, Facts.Now).Retention;
        if (retention.Length > 0)
            Change = Change with { Attributes = Change.Attributes.Add(ObjectAttributes.Retention, retention) };
    }

    private async Task<IFinal> RemoveVersionedAsync()
    {
        DirectoryProtocol.Found? latest = null;
        if (Change is { Versioning: BucketVersioning.Suspended, Version: "" })
            (latest, _) = await LookUpAsync("");

        return PlanRemoval(new Removal.OfKey(Folder, Change, latest)) switch
        {
            EntryFate.Unlink => await RemoveVersionAsync(),
            EntryFate.Recycle => await RecycleAndMarkAsync(latest!.Directory, (FileEntry)latest.Entry!),
            _ => await AddDeleteMarkerAsync(),
        };
    }

    /// <summary>Recycles the null version, which the delete marker would destroy, and then adds the marker.</summary>
    private async Task<IFinal> RecycleAndMarkAsync(DirectoryId directory, FileEntry entry)
    {
        var isFirstAttempt = await AskAsync(Lookup(directory, "", Op)) is DirectoryProtocol.Found { Earlier: null };
        if (!isFirstAttempt)
            return await AddDeleteMarkerAsync();

        var removed = await WithOwnIdAsync(call => RunRemovalAsync(HeadOf(call), entry, leavesNoMarker: true));
        if (removed is Refused { Why: not (Errno.NoEntry or Errno.Stale) } refused)
            return refused with { Op = Op };
        if (removed is Unknown unknown)
            return unknown with { Op = Op };
        if (removed is Done)
            Change = Change with { Expects = null };
        return await AddDeleteMarkerAsync();
    }

    private async Task<IFinal> AddDeleteMarkerAsync()
    {
        var marker = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        for (var retries = 0; ; retries++)
        {
            var (outcome, end) = await SendChangeAsync(marker);
            if (end is not null)
                return end;
            if (outcome == Outcome.Applied)
                break;
            if (retries == MaxTries)
                return Refuse(Errno.TryAgain, $"{Folder}: the directory keeps being removed concurrently");
            if (await MakeFoldersAsync() is { } failure)
                return failure;
        }

        // Look the marker up, because an earlier attempt may have created it with a different id.
        var version = Change.Versioning == BucketVersioning.Enabled ? ObjectAttributes.IdOf(marker) : "";
        var made = await FindVersionAsync(version);
        made ??= await FindVersionAsync("");
        return made is not null && made.File.IsDeleteMarker() ? Success(made.File) : Success();
    }

    private async Task<IFinal> RemoveVersionAsync()
    {
        var (found, end) = await FindRemovableAsync();
        if (found?.Entry is not FileEntry entry)
            return end ?? Success();

        (_, end) = await SendChangeAsync(); // If the directory is gone, so is the version.
        return end ?? Success(entry.File);
    }

    /// <summary>Removes the key's file like <c>rm</c>, and starts again if the file is replaced meanwhile.</summary>
    private async Task<IFinal> RemoveFileAsync()
    {
        FileRecord? first = null;
        for (var tries = 1; ; tries++)
        {
            var (found, end) = await FindRemovableAsync();
            if (found?.Entry is not FileEntry entry)
                return end ?? Success(first);
            if (Change.Expects is { } expected && expected != entry.File.Open)
                return Refuse(Errno.Stale, $"'{Name}' was changed concurrently");

            first ??= entry.File;
            var answer = await RunRemovalAsync(request.Head, entry, known: found);
            if (answer is Done or Refused { Why: Errno.NoEntry })
                return Success(first);

            var wasReplaced = answer is Refused { Why: Errno.Stale or Errno.IsADirectory };
            if (!wasReplaced || Change.Expects is not null || tries == MaxTries)
                return answer;
        }
    }

    private Task<IFinal> RunRemovalAsync(
        Head head,
        FileEntry entry,
        bool leavesNoMarker = false,
        DirectoryProtocol.Found? known = null
    )
    {
        var removal = new RemoveFile(head, $"{Folder.Child(entry.Name)}") { Only = entry.File.Id };
        return new RemoveFileOperation(removal, Who, Facts)
        {
            LeavesNoMarker = leavesNoMarker,
            Known = known is null ? null : (Folder.Child(entry.Name), known),
            IsOfKey = true,
        }.RunAsync(Context);
    }

    /// <summary>Looks up the version to remove. The caller needs write access even if it does not exist.</summary>
    private async Task<Result<DirectoryProtocol.Found?>> FindRemovableAsync()
    {
        var (found, end) = await LookUpAsync(Change.Version, Op);
        if (end is not null)
            return new(end);
        if (found is not null && Facts.AuthorizeWithoutPath(Caller, EntryAction.Create, found.Self) is { } denied)
            return Refuse(denied, Folder);
        return found;
    }

    private async Task<FileEntry?> FindVersionAsync(string version) =>
        (await LookUpAsync(version)).Value?.Entry as FileEntry;

    /// <summary>Applies the change in a directory that must exist.</summary>
    private async Task<IFinal> ApplyAsync(DirectoryProtocol.Displacement? displaces = null)
    {
        var (outcome, end) = await SendChangeAsync(displaces: displaces);
        if (end is not null)
            return end;
        return outcome == Outcome.Applied ? Success() : Refuse(Errno.NoEntry, $"{Folder}: no such directory");
    }

    private async Task<Result<Outcome>> SendChangeAsync(
        FileId marker = default,
        DirectoryProtocol.Displacement? displaces = null
    )
    {
        var (reply, end) = await AskFolderAsync(Folder, at => new KeyCommands.AlterKey(at, Call, Name, Change, marker)
        {
            Displaces = displaces,
            IsByBucketOwner = _ownsBucket,
        });
        if (end is not null)
            return new(end);
        return reply switch
        {
            null => Outcome.NoDirectory,
            DirectoryProtocol.Done => Outcome.Applied,
            _ => Refuse(reply, Folder.Child(Name)),
        };
    }

    private KeyRemover CreateRemover() => new(request.Head, Bucket, Who, Facts, Context);

    /// <summary>Removes empty parent directories that S3 created, unless their attributes were changed since.</summary>
    private Task PruneAsync() => CreateRemover().PruneAsync(Folder);
}
