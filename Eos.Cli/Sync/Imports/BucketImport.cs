using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Imports a bucket: first its settings, so that they protect each object, and then its keys.</summary>
/// <param name="path">The target, which for a full import is a bucket.</param>
internal sealed class BucketImport(ImportContext context, S3Bucket bucket, string path, CancellationToken cancel)
{
    /// <summary>
    /// The prefix of the attributes that hold a digest of each setting as it was last imported. They tell a change in
    /// the source, which is copied, from a change in the copy, which stays.
    /// </summary>
    private const string ImportedPrefix = ObjectAttributes.System + "imported.";

    /// <summary>The attribute with a digest of the URL of the server from which the bucket was imported.</summary>
    private const string ServerKey = ImportedPrefix + "server";

    private readonly EosClient _client = context.Client;
    private readonly SourceBucket _source = new(bucket, context.Omissions, cancel);
    private readonly BucketAccessMap _access = new(context.Options.Owners, context.Options.Widens);

    /// <summary>Checks whether a bucket was last imported from the server of a source.</summary>
    public static bool IsFrom(S3Bucket source, DirectoryRecord copy) =>
        copy.Attributes.GetValueOrDefault(ServerKey) == DigestOf(source.Client.Config.ServiceURL);

    /// <summary>Counts what the source has below a prefix, and what an ordinary sync has not copied.</summary>
    public async Task SurveyAsync(string prefix)
    {
        await _source.ReadAsync();
        var top = EosTree.BucketsOf(await _client.VersionAsync(cancel));
        var real = RemotePath.IsWithin(path, top) ? path : await EosTree.FindRealPathAsync(_client, path, cancel);
        var names = RemotePath.IsWithin(real, top)
            ? real[top.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries)
            : [];
        var copy = names is [var name, ..] ? await FindAsync($"{top}/{name}") : null;
        (string Kind, string Key, int Count)[] settings =
        [
            .. _source.Settings.Select(one => (one.Kind, one.Key, one.Value.Length > 0 ? 1 : 0)),
            ("policies", BucketPolicy.Key, _source.Policy?.Length > 0 ? 1 : 0),
            ("lifecycle rules", ObjectAttributes.Lifecycle, _source.Lifecycle?.Count ?? 0),
            ("bucket grants", GrantRules.BucketKey, _source.Grants.Count),
        ];
        foreach (var setting in settings)
        {
            if (copy?.Directory.Attributes.ContainsKey(setting.Key) != true)
                context.Omissions.Add(setting.Kind, setting.Count);
        }

        if (_source is { Versioning.Length: > 0 } or { OwnerId.Length: > 0 })
        {
            var target = copy is null
                ? null
                : new KeyAddress(
                    $"{top}/{names[0]}",
                    copy.Directory.Id,
                    string.Concat(names[1..].Select(one => $"{one}/"))
                );
            await new KeySurvey(context, new(context, _source, cancel), target, cancel).RunAsync(prefix);
        }
    }

    /// <param name="relative">The bucket's path for <c>--exclude</c>.</param>
    public async Task CopyAsync(S3Probe probe, string relative)
    {
        if (!BucketNames.IsValid(RemotePath.Name(path)))
            throw new EosException(Errno.Invalid, $"{path}: skipped because {BucketNames.Rule}");

        // This fails for a bucket that is missing or closed, before its copy is created.
        var (_, headers) = await ResponseHeaders.CaptureAsync(() => bucket.RequireAsync(cancel));
        if (await FindAsync(path) is { } existing)
            RejectWrongSource(existing.Directory, headers.GetValueOrDefault(ObjectNames.FingerprintHeader));
        await _source.ReadAsync();
        if (_source.Versioning is null)
            throw new EosException(
                Errno.AccessDenied,
                $"{bucket.UrlOf("")}: skipped because its versioning is unknown"
            );

        var owner = context.Options.Owners.FindBucketOwner(bucket.Name) ?? context.DefaultOwner;
        var isMinio = _access.IsForAnonymous = await probe.IsMinioAsync(bucket.Name);
        var target = new TargetBucket(path, owner, await CopySettingsAsync(owner))
        {
            Relative = relative,
            HasSnapshots = await TargetBucket.HasSnapshotsAsync(context, path, cancel),
        };
        if (target.Record is not null)
            context.Quotas.Add(target.User, path, bytes: 0, files: 0);
        await new KeyImport(context, new(context, _source, cancel), _access, target, cancel).RunAsync();
        if (isMinio)
            await new MinioSettings(context, probe, bucket, cancel).ReportAsync(target);
    }

    /// <summary>Throws if the endpoint leads to the copy itself, or perhaps to another bucket of that name.</summary>
    private void RejectWrongSource(DirectoryRecord copy, string? fingerprint)
    {
        if (fingerprint == ObjectNames.FingerprintOf(copy))
            throw new EosException(
                Errno.Invalid,
                $"{bucket.UrlOf("")}: skipped because it is {path} itself; check the endpoint"
            );
        if (context.Options.Deletes && copy.Attributes.ContainsKey(ServerKey) && !IsFrom(bucket, copy))
            throw new EosException(
                Errno.NotPermitted,
                $"{path}: skipped because it was imported from another endpoint; if both are the same server, run once without --delete"
            );
    }

    /// <summary>Creates the copy with its settings. Returns null if a dry run did not create it.</summary>
    private async Task<DirectoryRecord?> CopySettingsAsync(Owner owner)
    {
        var settings = Translate(owner);
        var stored = await PrepareAsync(owner);
        var copy = stored is null ? null : UserStatements.Without(stored);
        var changes = FindChanges(settings, copy?.Attributes ?? NoOptions);

        // The denials of a policy that is not stored would no longer limit the grants.
        if (
            settings.Find(one => one.Key == BucketPolicy.Key) is { Value.Length: > 0 } policy
            && !IsStored(policy, copy, changes)
        )
        {
            _access.IsClosed = true;
            changes.RemoveAll(one => one is { Key: GrantRules.BucketKey, Value.Length: > 0 });
        }

        if (copy is not null)
            RejectWidening(copy, settings, changes);
        if (!context.Options.IsDryRun && (changes.Count > 0 || !IsFrom(bucket, stored!)))
            stored = await ApplyAsync(changes, stored!);
        context.Report.Record(changes.Count > 0 ? SyncAction.Update : SyncAction.None, path, 0);
        return stored;
    }

    private static string DigestOf(string value) =>
        value.Length == 0 ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)));

    private static string MarkerOf(BucketSetting setting) =>
        ImportedPrefix + setting.Key[ObjectAttributes.User.Length..];

    /// <summary>Checks whether the copy has a setting as it is wanted, or is about to get it.</summary>
    private static bool IsStored(BucketSetting setting, DirectoryRecord? copy, List<BucketSetting> changes) =>
        changes.Contains(setting) || copy?.Attributes.GetValueOrDefault(setting.Key) == setting.Value;

    /// <summary>Returns the known settings as the copy should have them.</summary>
    private List<BucketSetting> Translate(Owner owner)
    {
        _access.IsClosed = _source.Policy is null;
        var settings = new List<BucketSetting>(_source.Settings);
        var policy = _source.Policy is { Length: > 0 } json
            ? _access.MapPolicy(json, bucket.Name, RemotePath.Name(path), Drop)
            : "";
        if (_source.Policy is not null)
            settings.Add(new("policies", BucketPolicy.Key, policy));
        if (_source.OwnerId.Length > 0)
            settings.Add(
                new(
                    "bucket grants",
                    GrantRules.BucketKey,
                    _access.MapGrants(_source.Grants, _source.OwnerId, owner.Uid, Drop)
                )
            );
        if (_source.Lifecycle is { } rules)
            settings.Add(new("lifecycle rules", ObjectAttributes.Lifecycle, LifecycleXml.Convert(rules, Drop)));
        return settings;

        void Drop(Omission omission) => context.Report.Drop(bucket.UrlOf(""), omission);
    }

    /// <summary>Finds or creates the copy. Returns null if a dry run did not create it.</summary>
    private async Task<DirectoryRecord?> PrepareAsync(Owner owner)
    {
        var found = await FindAsync(path);
        if (found is null)
        {
            if (!context.Options.IsDryRun)
                await CreateAsync(owner);
            context.Report.Record(SyncAction.Create, path, 0);
            found = await FindAsync(path);
        }

        if (found is null)
            return null;

        // Any user can create a bucket, a team's bucket or a link, and so could receive another's objects.
        var (isLink, (uid, gid)) = (await CheckLinkAsync(found.Directory), found.Directory.Owner);
        if (uid == owner.Uid && (gid == owner.Gid || !found.Directory.IsOfTeam()))
            return found.Directory;
        if (uid != 0 || isLink || found.Files + found.Directories > 0)
            throw new EosException(
                Errno.NotPermitted,
                $"{path}: skipped because it belongs to another user; to use it, add 'bucket {bucket.Name} {uid}:{gid}' to --map"
            );
        if (!context.Options.IsDryRun)
            await _client.ChangeOwnerAsync(path, $"{owner.Uid}", $"{owner.Gid}", false, cancel);
        return found.Directory;
    }

    private Task CreateAsync(Owner owner) =>
        context.Options.Owners.Accounts.TeamOf(owner) is { } team
            ? _client.AdministerAsync("s3", "bucket", ["add", RemotePath.Name(path)], [new("team", team)], cancel)
            : _client.MakeDirectoryAsync(path, mode: BucketDirectory.OwnerOnly, cancel: cancel);

    /// <summary>Returns whether the target is a link. Throws if it is one that S3 does not serve.</summary>
    private async Task<bool> CheckLinkAsync(DirectoryRecord target)
    {
        if (await context.FindAsync(path, cancel) is not FileInformation { File: var link })
            return false;
        var real = await EosTree.FindRealPathAsync(_client, $"{path}/", cancel);
        if (!BucketLinks.IsServed(link.Owner, link.Link, target.Owner, real))
            throw new EosException(Errno.NotPermitted, $"{path}: skipped because {BucketLinks.Rule}");
        return true;
    }

    /// <summary>Returns the settings to store or mark. Names those that were changed in the copy.</summary>
    private List<BucketSetting> FindChanges(
        List<BucketSetting> settings,
        ImmutableSortedDictionary<string, string> stored
    )
    {
        var changes = new List<BucketSetting>();
        foreach (var setting in settings)
        {
            var (current, imported) = (
                stored.GetValueOrDefault(setting.Key, ""),
                stored.GetValueOrDefault(MarkerOf(setting), "")
            );
            var isNew = DigestOf(setting.Value) != imported;
            if (isNew && (current == setting.Value || DigestOf(current) == imported))
                changes.Add(setting);
            else if (setting.Value.Length > 0 && (isNew || current.Length == 0))
                context.Report.Drop(
                    path,
                    new(setting.Kind, $"keeps its own {setting.Kind}, which differ from the source's")
                );
        }

        return changes;
    }

    /// <summary>Throws if the copy has readers that do not come from the source.</summary>
    private void RejectWidening(DirectoryRecord copy, List<BucketSetting> settings, List<BucketSetting> changes)
    {
        var imported = settings.Where(one => IsStored(one, copy, changes));
        var own = new EosRules(copy.Attributes.RemoveRange(imported.Select(one => one.Key)), copy.Owner);
        var readers = copy.IsOfTeam() ? Modes.OthersRead : Modes.GroupAndOthersRead; // The map has named the team.
        if (!context.Options.Widens && (own.GrantRead || (copy.Mode & readers) != 0))
            throw new EosException(
                Errno.NotPermitted,
                $"{bucket.UrlOf("")}: skipped because {path} lets other users read its objects; use --widen to copy it"
            );
    }

    /// <summary>
    /// Removes settings, and then stores the others with all markers at once. An interrupted run leaves each setting
    /// either as it was imported or as it is wanted, and the next run accepts both.
    /// </summary>
    private async Task<DirectoryRecord> ApplyAsync(List<BucketSetting> changes, DirectoryRecord copy)
    {
        var set = NoOptions.SetItems(changes.Select(one => KeyValuePair.Create(MarkerOf(one), DigestOf(one.Value))));
        set = set.Add(ServerKey, DigestOf(bucket.Client.Config.ServiceURL));
        changes = changes.ConvertAll(one =>
            one.Key == BucketPolicy.Key ? one with { Value = UserStatements.AddTo(one.Value, copy) } : one
        );
        set = set.SetItems(
            changes.Where(one => one.Value.Length > 0).Select(one => KeyValuePair.Create(one.Key, one.Value))
        );

        // Grants go before the policy, whose denials limit them.
        foreach (
            var gone in changes.Where(one => one.Value.Length == 0 && copy.Attributes.ContainsKey(one.Key)).Reverse()
        )
            await ChangeAsync(NoOptions, gone.Key);
        await ChangeAsync(set, "");
        return (await FindAsync(path))?.Directory
            ?? throw new EosException(Errno.NoEntry, $"{path}: was removed during the sync");

        Task ChangeAsync(ImmutableSortedDictionary<string, string> attributes, string removed) =>
            _client.AskAsync<Done>(
                head => new ChangeAttributes(head, path, attributes, removed, OnlyNew: false) { IsImport = true },
                cancel
            );
    }

    private async Task<DirectoryInformation?> FindAsync(string directory) =>
        await context.FindAsync($"{directory}/", cancel) as DirectoryInformation;
}
