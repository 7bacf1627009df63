using System.Globalization;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>The outcome of deleting a bucket.</summary>
internal enum BucketRemoval
{
    Removed,
    NotEmpty,

    /// <summary>The bucket is a link to a directory that was not created as a bucket.</summary>
    IsLink,
}

/// <summary>Creates, lists and deletes buckets, which are the directories in <c>/eos/INSTANCE/s3</c>.</summary>
internal static class Buckets
{
    public const string NotEmpty = "the bucket has objects, versions, or files that S3 does not show";

    private static readonly uint OwnerOnlyMode = Modes.Parse("700");

    private const int MaxListed = 10_000;

    public static async Task ListAsync(S3Call call)
    {
        var (prefix, after) = (call.Request.Query("prefix") ?? "", call.Request.Query("continuation-token") ?? "");
        var max = Math.Max(1, call.Request.Limit("max-buckets", MaxListed));
        var found = (await FindListedAsync(call))
            .Where(one => one.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(one => NameOrder.Instance.Compare(one.Name, after) > 0)
            .Where(one => call.ShowsBucket(one.Name))
            .ToList();
        var rows = found
            .Take(max)
            .Select(one => new XElement(
                "Bucket",
                new XElement("Name", one.Name),
                new XElement("CreationDate", S3Xml.Date(one.Created))
            ));
        await call.AnswerAsync(
            "ListAllMyBucketsResult",
            call.UserXml("Owner", call.Uid ?? VirtualIdentity.NobodyId),
            new XElement("Buckets", rows),
            S3Xml.Optional("ContinuationToken", found.Count > max ? found[max - 1].Name : null),
            S3Xml.Optional("Prefix", call.Request.Query("prefix"))
        );
    }

    /// <summary>Returns the caller's buckets, or the one to which the access key is limited.</summary>
    private static async Task<IEnumerable<(string Name, DateTimeOffset Created)>> FindListedAsync(S3Call call)
    {
        if (call.Signer?.Key.Scope.Bucket is { Length: > 0 } only)
        {
            var bucket = await Bucket.FindAsync(call.Dependencies, only, call.Cancel);
            return bucket is null ? [] : [(only, bucket.Record.Times.Born.ToDateTimeOffset())];
        }

        var report = await call.Client.AdministerAsync("s3", "bucket", ["ls"], cancel: call.Cancel);
        return report.Records.Select(one =>
            (one["name"]!, DateTimeOffset.Parse(one["created"]!, CultureInfo.InvariantCulture))
        );
    }

    public static async Task HeadAsync(S3Call call)
    {
        await RequireReadingAsync(call);
        call.SetHeader(
            "x-amz-bucket-region",
            call.Bucket[BucketSettings.RegionKey] is { } region ? ObjectHeaders.Encode(region) : "us-east-1"
        );
    }

    /// <summary>Rejects a caller who may not list the bucket.</summary>
    public static Task RequireReadingAsync(S3Call call) =>
        call.Owns(call.Bucket.Owner)
            ? call.RequireOwnerAsync()
            : call.ClientFor(S3Right.READ)
                .ListKeysAsync(call.Bucket.At(""), "/", new KeyRange("", "", 1, false), call.Cancel);

    /// <summary>Creates a bucket. The request is idempotent for the bucket's owner.</summary>
    public static async Task CreateAsync(S3Call call)
    {
        var name = call.Request.Bucket;
        if (call.Uid is not { } uid)
            throw S3Error.Denied("creating a bucket requires an access key");
        if (call.RequestedBucket is null && !BucketNames.IsValid(name))
            throw new S3Error(400, "InvalidBucketName", BucketNames.Rule);
        if (call is { RequestedBucket: null, Team: { } team })
            throw S3Error.Denied($"a team's key cannot create buckets; use 'eos s3 bucket add --team {team.Name}'");
        var wanted = await AttributesAsync(call, uid);
        if (
            call.RequestedBucket is null
            && await TryMakeAsync(
                call.Dependencies.RootClient,
                call.Client,
                $"{call.Dependencies.Settings.Buckets}/{name}",
                call.Cancel
            )
        )
        {
            if (wanted.Count > 0)
                await ConfigureAsync(call.Client, $"{call.Dependencies.Settings.Buckets}/{name}", wanted);
        }
        else
        {
            var there = call.RequestedBucket ?? await Bucket.FindAsync(call.Dependencies, name, call.Cancel);
            var gids = call.Team is { } own ? [own.Gid] : call.Users.GroupsOf(uid);
            if (there is null || !there.Record.IsOwnedBy(uid, gids))
                throw new S3Error(409, "BucketAlreadyExists", "the bucket name belongs to another user");
            if (wanted.Any(one => there[one.Key] != one.Value))
                throw new S3Error(409, "BucketAlreadyOwnedByYou", "the bucket already exists with different settings");
        }

        call.SetHeader("Location", $"/{Uri.EscapeDataString(name)}");
    }

    /// <summary>Stores the settings of a new bucket, and removes the bucket again if they are denied.</summary>
    private static async Task ConfigureAsync(EosClient client, string path, Dictionary<string, string> settings)
    {
        try
        {
            await client.SetAttributesAsync(path, settings, cancel: CancellationToken.None);
        }
        catch (EosException denied) when (denied.Why == Errno.AccessDenied)
        {
            await client.RemoveDirectoryAsync(path, CancellationToken.None);
            throw;
        }
    }

    public static async Task DeleteAsync(S3Call call)
    {
        await call.RequireOwnerAsync();
        switch (await TryRemoveAsync(call.Bucket, call.Client, call.Dependencies.RootClient, call.Cancel))
        {
            case BucketRemoval.NotEmpty:
                throw new S3Error(409, "BucketNotEmpty", NotEmpty);
            case BucketRemoval.IsLink:
                throw S3Error.Denied("the bucket is a link; remove it with 'eos rm'");
        }

        call.AnswerNoContent();
    }

    /// <summary>Deletes a bucket with its incomplete uploads and empty directories, but never an object.</summary>
    /// <param name="owner">A client of a caller who is known to own the bucket.</param>
    public static async Task<BucketRemoval> TryRemoveAsync(
        Bucket bucket,
        EosClient owner,
        EosClient root,
        CancellationToken cancel
    )
    {
        var keys = await owner.ListKeysAsync(bucket.At(""), "", new KeyRange("", "", 1, WithVersions: true), cancel);
        if (keys.Count > 0)
            return BucketRemoval.NotEmpty;
        if (bucket.IsLink && !bucket.Record.IsOfTeam())
            return BucketRemoval.IsLink;
        await foreach (var page in owner.ListUploadsAsync(bucket.At(""), prefix: "", cancel))
        {
            foreach (var upload in page.Rows)
                await owner.DropUploadAsync(bucket.At(upload.Key) with { Upload = upload.Id }, cancel);
        }

        try
        {
            await RemoveDirectoriesAsync(owner, bucket.Link ?? bucket.Path, cancel);
        }
        catch (EosException kept) when (kept.Why is Errno.NotEmpty or Errno.Busy)
        {
            return BucketRemoval.NotEmpty;
        }

        if (bucket.IsLink)
            await root.RemoveAsync(bucket.Path, cancel: CancellationToken.None);
        return BucketRemoval.Removed;
    }

    private static async Task RemoveDirectoriesAsync(EosClient client, string path, CancellationToken cancel)
    {
        await foreach (var entry in client.ListAsync(path, cancel: cancel))
        {
            if (entry.Kind == EntryKind.Directory)
                await RemoveDirectoriesAsync(client, $"{path}/{entry.Name}", cancel);
            else if (EntryRoles.OfName(entry.Name).IsUnfinished())
                await client.RemoveAsync($"{path}/{entry.Name}", cancel: cancel);
        }

        await client.RemoveDirectoryAsync(path, cancel);
    }

    private static async Task<Dictionary<string, string>> AttributesAsync(S3Call call, uint uid)
    {
        var body = await S3Xml.ReadOptionalAsync(call, "CreateBucketConfiguration");
        if (
            body?.Elements().FirstOrDefault(part => part.Name.LocalName is not ("LocationConstraint" or "Tags")) is
            { } other
        )
            throw S3Error.NotImplemented(other.Name.LocalName);
        var isLocked = call.Request.IsSet("x-amz-bucket-object-lock-enabled");
        var all = new Dictionary<string, string>
        {
            [BucketSettings.RegionKey] = body.Text("LocationConstraint") ?? "",
            [BucketSettings.GrantsKey] = GrantList.FromHeaders(call.Request.Headers, uid, uid)?.TextFor(uid) ?? "",
            [ObjectAttributes.Tags] = TagList.Of(body?.Element("Tags"), TagList.MaxPerBucket),
            [ObjectAttributes.Versioning] = isLocked ? nameof(BucketVersioning.Enabled) : "",
            [ObjectLock.Key] = isLocked ? ObjectLock.Enabled : "",
        };
        return all.Where(one => one.Value.Length > 0).ToDictionary();
    }

    /// <summary>Creates a bucket's directory as the caller. Returns false if the name is taken.</summary>
    public static async Task<bool> TryMakeAsync(EosClient root, EosClient caller, string path, CancellationToken cancel)
    {
        await root.CreateBucketsDirectoryAsync(path[..path.LastIndexOf('/')], cancel);
        try
        {
            await caller.MakeDirectoryAsync(path, mode: OwnerOnlyMode, cancel: cancel);
            return true;
        }
        catch (EosException taken) when (taken.Why == Errno.Exists)
        {
            return false;
        }
    }
}
