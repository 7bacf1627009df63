using Eos.Api;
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

    private int _removals;

    private KeyChange Change { get; set; } = request.Change;

    /// <summary>Whether the change retains the current version, which must be immutable from then on.</summary>
    private bool RetainsCurrentVersion =>
        Change
            is { Versioning: not BucketVersioning.Off }
                and ({ Action: KeyAction.Publish or KeyAction.Describe } or { Action: KeyAction.Remove, Version: "" });

    protected override async Task<IFinal> RunInBucketAsync()
    {
        if (Change.BypassesGovernance)
        {
            var (bucket, end) = await KnowEffectiveAsync(Bucket);
            if (end is not null)
                return end;
            Change = Change with { BypassesGovernance = Authorize(EntryAction.Own, Bucket, bucket.Record) is null };
        }

        if (
            (Change.Expects is not null || Change.Action == KeyAction.Describe || RetainsCurrentVersion)
            && await FollowHardLinkAsync() is { } followed
        )
            return followed;

        var answer = Change switch
        {
            { Action: KeyAction.Publish } => await PublishAsync(),
            { Action: KeyAction.ReplaceMetadata } => await ReplaceMetadataAsync(),
            { Action: KeyAction.Remove, Version: "", Versioning: not BucketVersioning.Off } =>
                await AddDeleteMarkerAsync(),
            { Action: KeyAction.Remove } => await RemoveAsync(),
            _ => await AlterAsync(default, null) ?? Refuse(Errno.NoEntry, $"{Folder}: no such directory"),
        };
        if (Change.Action is KeyAction.Remove or KeyAction.Discard && request.At.Upload.Length == 0)
            await PruneAsync();
        return answer;
    }

    /// <summary>Adapts a change to a hard link, whose target the client sees. Returns null to proceed.</summary>
    private async Task<IFinal?> FollowHardLinkAsync()
    {
        if (
            await LookUpAsync(Change.Version) is not ({ Entry: FileEntry { File.IsHardLink: true } link } found, null)
            || await Shared.FindAsync(found.Directory, link.File.Link) is not { } home
        )
            return null;
        if (Change.Expects is { } expected && expected != home.File.File.Open)
            return Refuse(Errno.Stale, $"'{Name}' was changed concurrently");

        var (isUnshared, failed) =
            RetainsCurrentVersion && await KnowEffectiveAsync(Folder) is ({ } folder, null)
                ? await UnshareAsync(folder, link)
                : default;
        Change = Change with { Expects = isUnshared || Change.Expects is null ? null : link.File.Open };
        if (isUnshared || failed is not null || Change.Action != KeyAction.Describe)
            return failed;
        if (Change.Attributes.Keys.Any(key => key is ObjectAttributes.Retention or ObjectAttributes.LegalHold))
            return Refuse(Errno.NotPermitted, $"'{Name}' is a hard link, which can't be locked");

        var path = Folder.Child(link.Name);
        if ((await LookAtAsync(path, follow: true)).End is { } closed)
            return closed;
        var reply = await AskAsync(
            new KeyCommands.AlterKey(home.Directory, Call, Name, Change with { Source = home.File.Name }, default)
        );
        return reply is DirectoryProtocol.Done ? new KeyFound(Op, "", null) : Refuse(reply, path);
    }

    /// <summary>Publishes a staged upload. Without S3 versioning, EOS versioning may still apply.</summary>
    private async Task<IFinal> PublishAsync()
    {
        var (folder, end) = await KnowEffectiveAsync(Folder);
        if (end is not null)
            return end;
        DirectoryProtocol.Displacement? displaces = null;
        if (request.At.Upload.Length == 0 && VersionRules.Wanted(folder.Record.Attributes) is var keep and > 0)
        {
            var versions = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
            displaces = new(new DirectoryProtocol.VersionPlan(versions, keep), null);
        }

        if (Change.Versioning == BucketVersioning.Enabled)
            await ApplyBucketRulesAsync();

        // No workflow events were fired for the staged file. Fire the upload events now, with the final name.
        var events = request.At.Upload.Length == 0 ? WorkflowEvents.For(request.Head, Who, null, Facts, Context) : null;
        var staged =
            events is not null
            && await AskAsync(Lookup(folder.Directory, Change.Source))
                is DirectoryProtocol.Found { Entry: FileEntry upload }
                ? upload.File.Id
                : default(FileId?);
        var path = Folder.Child(ObjectNames.IsPlain(Name) ? Name : ObjectNames.EscapedFile + Name);
        if (
            staged is { } id
            && await events!.FireAsync(WorkflowNames.Create, path, folder.Record, id, null) is { } refused
        )
            return refused;

        var answer = await AlterAsync(default, displaces) ?? Refuse(Errno.NoEntry, $"{Folder}: no such directory");
        return
            answer is KeyFound
            && staged is not null
            && await LookUpAsync("") is ({ Entry: FileEntry stored }, null)
            && stored.File.Id == staged
            ? await events!.FireAsync(WorkflowNames.CloseWrite, Folder.Child(stored.Name), folder.Record, stored.File)
                ?? answer
            : answer;
    }

    private async Task<IFinal> ReplaceMetadataAsync()
    {
        var (folder, end) = await KnowEffectiveAsync(Folder);
        if (end is not null)
            return end;
        if (Facts.Format < Levels.ServerCopiesFormat || VersionRules.Wanted(folder.Record.Attributes) > 0)
            return Refuse(Errno.NotSupported, $"copying '{Name}' onto itself requires a new file");

        var answer = await AlterAsync(default, null) ?? Refuse(Errno.NoEntry, $"{Folder}: no such directory");
        return
            answer is KeyFound
            && await LookUpAsync("") is ({ Entry: FileEntry { File: var file } }, null)
            && file.Open == Change.Expects
            ? new KeyFound(Op, "", file)
            : answer;
    }

    /// <summary>Gives a version without a retention period the bucket's default, starting now.</summary>
    private async Task ApplyBucketRulesAsync()
    {
        if (Facts.Format < Levels.EntryRolesFormat)
            Change = Change with { Attributes = Change.Attributes.Remove(ObjectAttributes.Versioned) };
        if (
            !Change.Attributes.ContainsKey(ObjectAttributes.Retention)
            && await AskAsync(Lookup(request.At.BucketId, "")) is DirectoryProtocol.Found { Self: var bucket }
            && BucketRules.Of(bucket, Facts.Now) is { Retention: { Length: > 0 } retention }
        )
            Change = Change with { Attributes = Change.Attributes.Add(ObjectAttributes.Retention, retention) };
    }

    /// <summary>Recycles the null version that a delete marker would destroy. Returns null to proceed.</summary>
    private async Task<IFinal?> RecycleNullVersionAsync()
    {
        if (
            await LookUpAsync("") is not ({ Entry: FileEntry entry } found, null)
            || !entry.File.IsNullVersion()
            || entry.File.IsDeleteMarker()
            || (Change.Expects ?? entry.File.Open) != entry.File.Open
            || !RecycleBin
                .Takes(
                    RecycleBin.PolicyOf(Facts.Instance()),
                    RecycleBin.Root(Facts.Settings.Instance),
                    Folder.Child(entry.Name),
                    found.Self
                )
                .Takes
            || await AskAsync(Lookup(found.Directory, "", Op)) is not DirectoryProtocol.Found { Earlier: null }
        )
            return null;

        var removed = await WithOwnIdAsync(call =>
            new RemoveFileOperation(
                new RemoveFile(HeadOf(call), $"{Folder.Child(entry.Name)}") { Only = entry.File.Id },
                Who,
                Facts
            )
            {
                LeavesNoMarker = true,
            }.RunAsync(Context)
        );
        if (removed is Done)
            Change = Change with { Expects = null };
        return removed is Refused { Why: not (Errno.NoEntry or Errno.Stale) } refused ? refused with { Op = Op } : null;
    }

    private async Task<IFinal> AddDeleteMarkerAsync()
    {
        if (Change.Versioning == BucketVersioning.Suspended && await RecycleNullVersionAsync() is { } failed)
            return failed;

        var marker = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var answer = await AlterAsync(marker, null);
        for (var left = MaxTries; answer is null; left--)
        {
            if (
                (
                    left == 0
                        ? Refuse(Errno.TryAgain, $"{Folder}: the directory keeps being removed concurrently")
                        : await MakeFoldersAsync()
                ) is
                { } end
            )
                return end;
            answer = await AlterAsync(marker, null);
        }

        if (answer is not KeyFound)
            return answer;
        var version = Change.Versioning == BucketVersioning.Enabled ? ObjectAttributes.IdOf(marker) : "";
        // Look the marker up, because an earlier attempt may have created it with a different id.
        var made = (await LookUpAsync(version)).Value?.Entry ?? (await LookUpAsync("")).Value?.Entry;
        return new KeyFound(Op, "", made is FileEntry { File: var file } && file.IsDeleteMarker() ? file : null);
    }

    private async Task<IFinal> RemoveAsync()
    {
        var (found, end) = await LookUpAsync(Change.Version);
        if (end is not null)
            return end;
        if (found is not null && Facts.Authorize(Caller, EntryAction.Create, found.Self) is { } denied)
            return Refuse(denied, Folder);
        if (found?.Entry is not FileEntry entry)
            return new KeyFound(Op, "", null);
        var answer =
            Change.Versioning == BucketVersioning.Off ? await RemoveFileAsync(entry) : await AlterAsync(default, null);
        return answer is null or KeyFound ? new KeyFound(Op, "", entry.File) : answer;
    }

    /// <summary>Removes a file like <c>rm</c>, with recycling and events. Returns null on success.</summary>
    private async Task<IFinal?> RemoveFileAsync(FileEntry entry)
    {
        if (Change.Expects is { } expected && expected != entry.File.Open)
            return Refuse(Errno.Stale, $"'{Name}' was changed concurrently");
        var removal = new RemoveFile(request.Head, $"{Folder.Child(entry.Name)}") { Only = entry.File.Id };
        return await new RemoveFileOperation(removal, Who, Facts).RunAsync(Context) switch
        {
            Done or Refused { Why: Errno.NoEntry } => null,
            Refused { Why: Errno.Stale or Errno.IsADirectory } when Change.Expects is null && ++_removals < MaxTries =>
                await RemoveAsync(),
            var other => other,
        };
    }

    /// <returns>The response, or null if the directory does not exist.</returns>
    private async Task<IFinal?> AlterAsync(FileId marker, DirectoryProtocol.Displacement? displaces)
    {
        var (reply, end) = await AskFolderAsync(Folder, at => new KeyCommands.AlterKey(at, Call, Name, Change, marker)
        {
            Displaces = displaces,
        });
        if (reply is null)
            return end;
        return reply is DirectoryProtocol.Done ? new KeyFound(Op, "", null) : Refuse(reply, Folder.Child(Name));
    }

    /// <summary>Removes empty parent directories that S3 created, unless their attributes were changed since.</summary>
    private async Task PruneAsync()
    {
        for (var path = Folder; path.Names.Length > Bucket.Names.Length; path = path.Parent)
        {
            var (reply, _) = await AskFolderAsync(path, at => Lookup(at, ""));
            if (reply is null && Change.Action == KeyAction.Discard)
                continue; // The failed upload may have created only the upper directories.
            if (reply is not DirectoryProtocol.Found { Counts: { Files: 0, Directories: 0 }, Self: var folder })
                return;
            if (
                await AskAsync(Lookup(folder.Parent, path.Name))
                    is not DirectoryProtocol.Found { Entry: ChildEntry child } parent
                || child.Id != folder.Id
                || !IsUnmodifiedS3Directory(folder, parent.Self, child)
                || await WithOwnIdAsync(call => RemoveDirectoryAsync($"{path}", parent.Self, child, call)) is not null
            )
                return;
        }
    }

    private static bool IsUnmodifiedS3Directory(DirectoryRecord folder, DirectoryRecord parent, ChildEntry entry) =>
        folder.Attributes.ContainsKey(ObjectAttributes.Folder)
        && !folder.IsQuotaNode
        && folder.Mode == parent.Mode
        && folder.Attributes.Count == entry.Seed.Attributes.Count
        && !folder.Attributes.Except(entry.Seed.Attributes).Any();
}
