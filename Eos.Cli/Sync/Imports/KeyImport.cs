using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Copies the versions of a bucket's keys under their ids. A version is stored together with its locks, and a failure
/// ends the work on its key, so that the next run can continue in order. Only an earlier version that the source
/// cannot deliver is passed over.
/// </summary>
internal sealed class KeyImport(
    ImportContext context,
    SourceKeys keys,
    BucketAccessMap access,
    TargetBucket target,
    CancellationToken cancel
)
{
    private readonly EosClient _client = context.Client;
    private readonly SurplusVersions _surplus = new(context, keys.Source, target, cancel);

    public async Task RunAsync()
    {
        await keys.ForEachAsync("", target.Relative, CopyAsync);
        await _surplus.FindOtherKeysAsync();
    }

    private async Task CopyAsync(List<SourceVersion> history)
    {
        var key = history[0].Key;
        _surplus.AddSourceKey(history);
        if (target.IsReserved(key))
        {
            context.Report.Drop(
                $"{target.Path}/{key}",
                new(TargetBucket.ReservedKeys, "is left out, because snapshots reserve the name .snap")
            );
            return;
        }

        var at = target.Record is null ? null : target.AddressOf(key);
        var copies = await _surplus.CompareAsync(history, await keys.ListCopiesAsync(at, history.Count));
        var plan = HistoryPlan.For(history, copies);
        if (plan.Conflict is { } conflict)
            throw new EosException(Errno.Exists, $"{target.Path}/{key}: {conflict}");
        if (
            plan.Appended.Exists(one => one.IsNull)
            && copies.Exists(one => one.IsNull)
            && await _surplus.HasUserWriteAsync(key)
        )
            throw new EosException(
                Errno.Exists,
                $"{target.Path}/{key}: a user has written the copy; delete it to copy the source again"
            );

        foreach (var version in plan.Skipped)
        {
            var kind = version.IsMarker ? Omissions.DeleteMarkers : Omissions.Versions;
            context.Report.Drop(PathOf(version), new(kind, "is missing, and cannot be inserted before newer versions"));
        }

        foreach (var version in plan.Present)
        {
            var isChanged = !version.IsMarker && await UpdateAsync(version, at!);
            context.Report.Record(isChanged ? SyncAction.Update : SyncAction.None, PathOf(version), 0);
            context.Quotas.Add(target.User, target.Path, version.Size, files: 1);
        }

        foreach (var version in plan.Appended)
        {
            if (version.Id == ObjectAttributes.OwnId || !ObjectAttributes.IsHeaderValue(version.Id))
                throw new EosException(Errno.Invalid, $"{PathOf(version)}: Eos cannot store this version id");
            if (!context.Options.IsDryRun)
            {
                if (!await TryAppendAsync(version, at!, isEarlier: version != history[^1]))
                    continue;
                context.Quotas.Add(target.User, target.Path, version.Size, files: 1);
            }

            context.Report.Record(SyncAction.Create, PathOf(version), version.Size);
        }
    }

    /// <summary>Returns false for an earlier version that a running source fails to deliver twice.</summary>
    private async Task<bool> TryAppendAsync(SourceVersion version, KeyAddress at, bool isEarlier)
    {
        try
        {
            await AppendAsync(version, at);
            return true;
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork && isEarlier && !version.IsMarker)
        {
            if (await CanReadAsync(version))
                throw;

            await keys.Source.Bucket.RequireAsync(cancel);
            context.Report.Drop(PathOf(version), new(Omissions.Versions, $"is left out: {failure.Message}"));
            return false;
        }
    }

    private async Task<bool> CanReadAsync(SourceVersion version)
    {
        var source = keys.Open(version);
        try
        {
            await context.Reader.ReadAsync(
                () => source.ReadAsync(cancel),
                (bytes, _) => bytes.CopyToAsync(Stream.Null, cancel)
            );
            return true;
        }
        catch (EosException)
        {
            return false;
        }
    }

    private async Task AppendAsync(SourceVersion version, KeyAddress at)
    {
        var versioning =
            !version.IsNull ? BucketVersioning.Enabled
            : version.IsMarker || BucketRules.HasVersioning(target.Record!) ? BucketVersioning.Suspended
            : BucketVersioning.Off;
        var attributes = version.IsNull ? NoOptions : NoOptions.Add(ObjectAttributes.Versioned, version.Id);
        attributes = attributes.Add(
            ImportMark.ObjectKey,
            ImportMark.ValueOf(keys.Source.Bucket.UrlOf(at.Key), version.Size, version.Modified)
        );
        if (version.IsMarker)
        {
            var change = new KeyChange(KeyAction.Remove, versioning)
            {
                Attributes = attributes,
                Modified = version.Modified,
            };
            await _client.ChangeKeyAsync(at, change, cancel);
            return;
        }

        // An empty retention keeps the bucket's default from locking a version that the source has not locked.
        if (keys.Source.ObjectLock is { Length: > 0 } setting && DefaultRetention.Parse(setting) is not null)
            attributes = attributes.Add(ObjectAttributes.Retention, "");
        attributes = attributes.SetItems(await FindProtectionAsync(version, copy: null));

        var file = new SyncEntry(
            at.Name,
            LocalKind.File,
            version.Size,
            version.Modified,
            BucketDirectory.ModeOfObject(target.Record!.IsOfTeam()),
            target.Owner
        );
        var options = new PutOptions(file.Size)
        {
            MayBuffer = _ => true,
            Import = new(file.Owner, file.Mode, file.Modified, NoOptions),
        };
        var source = keys.Open(version);
        await context.Reader.ReadAsync(
            () => source.ReadAsync(cancel),
            (bytes, metadata) =>
                BucketDirectory.StoreAsync(
                    new KeyUpload(_client, at, versioning),
                    options,
                    file with
                    {
                        ObjectMetadata = metadata.SetItems(attributes),
                    },
                    bytes,
                    cancel
                )
        );
    }

    /// <summary>Updates the tags, grants and locks of a copied version. Returns whether any differed.</summary>
    private async Task<bool> UpdateAsync(SourceVersion version, KeyAddress at)
    {
        var found = await _client.FindKeyAsync(at, version.Id, cancel);
        var copy = found.File
            ?? throw new EosException(Errno.NoEntry, $"{PathOf(version)}: was removed during the sync");
        var source = keys.Open(version);
        if (context.Options is { ComparesChecksums: true, Checks: false } && version.Size > 0)
            await VerifyAsync(version, source, found.Path);

        var changes = await FindProtectionAsync(version, copy);
        await context.Omissions.AskAsync("tags", async () =>
        {
            var tags = await source.ReadTagsAsync(cancel);
            if (tags != copy.Attributes.GetValueOrDefault(ObjectAttributes.Tags, ""))
                changes = changes.Add(ObjectAttributes.Tags, tags);
        });
        if (!changes.IsEmpty && !context.Options.IsDryRun)
        {
            var change = new KeyChange(KeyAction.Describe, ObjectAttributes.VersioningOf(target.Record!))
            {
                Version = version.Id,
                Expects = copy.Open,
                Attributes = changes,
                BypassesGovernance = true, // A retention only grows, but may change to compliance mode.
            };
            await _client.ChangeKeyAsync(at, change, cancel);
        }

        return !changes.IsEmpty;
    }

    private async Task VerifyAsync(SourceVersion version, ListedObject source, string stored)
    {
        if (
            !await context.Reader.AreEqualAsync(
                () => source.ReadAsync(cancel),
                async () => await _client.OpenReadAsync(stored, cancel),
                cancel
            )
        )
            throw new EosException(Errno.InputOutput, $"{PathOf(version)}: differs from its source, or cannot be read");
    }

    /// <summary>Returns the attributes that a copy lacks. No lock is ever lifted or shortened.</summary>
    private async Task<ImmutableSortedDictionary<string, string>> FindProtectionAsync(
        SourceVersion version,
        FileRecord? copy
    )
    {
        var (protection, changes) = (await keys.ReadProtectionAsync(version), NoOptions);
        if (protection.HasLongerRetentionThan(copy))
            changes = changes.Add(ObjectAttributes.Retention, protection.Retention!.Text);
        if (protection.HasHoldUnlike(copy))
            changes = changes.Add(ObjectAttributes.LegalHold, "ON");
        if (protection.Grants is not { } grants)
            return changes;

        var text = access.MapGrants(grants, keys.Source.OwnerId, target.Owner.Uid, omission =>
            context.Report.Drop(PathOf(version), omission)
        );
        return text == (copy?.Attributes.GetValueOrDefault(ObjectAttributes.Grants) ?? "")
            ? changes
            : changes.Add(ObjectAttributes.Grants, text);
    }

    private string PathOf(SourceVersion version) => target.PathOf(version.Key, version.Id);
}
