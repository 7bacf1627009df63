using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Checks that the copies of buckets serve as their source does. It reads the source only through
/// <see cref="S3Probe"/>, and takes the current objects from ListObjectsV2 and HEAD, so that a fault of the import
/// cannot hide itself.
/// </summary>
/// <param name="copies">Reads the copies from the instance's S3 port.</param>
internal sealed class ServerCheck(
    ImportContext context,
    S3Probe probe,
    S3Probe copies,
    bool hasOpaqueETags,
    CancellationToken cancel
)
{
    private const string Buckets = "buckets",
        Objects = "current objects";

    private readonly CheckReport _report = context.Check;
    private readonly InstanceAccessCheck _instance = new(context, cancel);

    /// <param name="bucket">The source's bucket, or empty for all.</param>
    /// <param name="target">The path of its copy, or of the directory of all buckets.</param>
    public async Task RunAsync(string bucket, string target)
    {
        _report.AddOutOfScope("hidden keys", "no request finds a key that the source leaves out of its listings");
        _report.AddOutOfScope(
            "users of the source",
            context.Options.Iam is null
                ? "S3 does not reveal them, or their own policies; for MinIO, add --iam"
                : "they are taken from the export, which lacks later changes"
        );
        if (context.Options.Iam is not null)
            _report.AddOutOfScope(
                "requests with the keys",
                "only their policies are compared; no key can set an ACL, and that of a team cannot create buckets"
            );
        if (bucket.Length > 0)
        {
            await _report.TryAsync(Buckets, () => CheckBucketAsync(bucket, target, relative: ""));
            return;
        }

        await _report.TryAsync(Buckets, async () =>
        {
            var names = await probe
                .ListAsync(new("", ""), [("continuation-token", "ContinuationToken")], cancel)
                .SelectMany(page => page.Descendants("Bucket").Elements("Name").Select(one => one.Value))
                .Where(name => !context.Options.Excludes.Matches($"/{name}", isDirectory: true))
                .ToListAsync(cancel);
            if (names.Count == 0)
                _report.AddUnknown(Buckets, "there is none to compare; check the endpoint and the key");
            foreach (var name in names)
                await _report.TryAsync(Buckets, () => CheckBucketAsync(name, $"{target}/{name}", $"/{name}"));
        });
    }

    private static string NameOf(string key, string version) => $"{version}\n{key}";

    private async Task CheckBucketAsync(string name, string path, string relative)
    {
        if (await context.FindAsync($"{path}/", cancel) is not DirectoryInformation { Directory: var record })
        {
            _report.AddDifference(CheckReport.Missing, path, "is missing");
            return;
        }

        var owner = context.Options.Owners.FindBucketOwner(name) ?? context.DefaultOwner;
        var copy = new TargetBucket(path, owner, record)
        {
            Relative = relative,
            HasSnapshots = await TargetBucket.HasSnapshotsAsync(context, path, cancel),
        };
        var bucket = new ProbeRequest(name, "");
        _report.AddEqual(Buckets);
        await new SettingsCheck(_report, probe, bucket, copy).RunAsync();
        var access = new BucketAccessCheck(context, probe, bucket, copy, cancel);
        await _report.TryAsync(CheckReport.Access, access.CheckBucketAsync);
        await _report.TryAsync(CheckReport.Access, () => _instance.CheckAsync(copy));

        var objects = new ObjectCheck(context, probe, copies, RemotePath.Name(path), hasOpaqueETags, cancel);
        var (keys, versions) = (new NameSet(), new NameSet());
        var listing = ListAsync(copy, bucket.With("list-type", "2"), [("continuation-token", "NextContinuationToken")]);
        await context.ForEachAsync(listing, row => _report.TryAsync(Objects, () => CheckCurrentAsync(row.Key)), cancel);

        var hasVersions = (await probe.FindXmlAsync(bucket.With("versioning")))?.Element("Status")?.Value.Length > 0;
        if (hasVersions)
        {
            (string, string)[] cursor = [("key-marker", "NextKeyMarker"), ("version-id-marker", "NextVersionIdMarker")];
            await context.ForEachAsync(ListAsync(copy, bucket.With("versions"), cursor), CheckVersionAsync, cancel);
        }

        await foreach (var row in copy.ListAsync(context.Client, cancel).Where(row => IsIncluded(copy, row.Key)))
            await CheckCopyAsync(row);

        // MinIO serves keys that it leaves out of its listings.
        async Task CheckCopyAsync(KeyRow row)
        {
            var (id, isMarker) = (row.File!.VersionId(), row.File!.IsDeleteMarker());
            var isCurrent = row.IsLatest && !isMarker;
            if (isCurrent ? keys.Contains(row.Key) : hasVersions && versions.Contains(NameOf(row.Key, id)))
                return;

            var asked = new ProbeRequest(name, row.Key).With("versionId", isCurrent ? null : id);
            if (isMarker || !(isCurrent || hasVersions) || !await probe.ExistsAsync(asked))
                _report.AddDifference(
                    CheckReport.Surplus,
                    copy.PathOf(row.Key, isCurrent ? "" : id),
                    "is not in the source"
                );
            else if (isCurrent)
                await _report.TryAsync(Objects, () => CheckCurrentAsync(row.Key));
            else
                await CheckVersionAsync(new(row.Key, id, IsMarker: false));
        }

        async Task CheckCurrentAsync(string key)
        {
            keys.Add(key);
            var found = await context.Client.FindKeyAsync(copy.AddressOf(key), "", cancel);
            if (found.File?.IsDeleteMarker() != false)
            {
                _report.AddDifference(
                    CheckReport.Missing,
                    copy.PathOf(key, ""),
                    "is missing, or is deleted in the copy"
                );
                return;
            }

            _report.AddEqual(Objects);
            if (await objects.CompareAsync(bucket with { Key = key }, found, copy.PathOf(key, "")) is { } id)
                versions.Add(NameOf(key, id));
            await _report.TryAsync(CheckReport.Access, () => access.CheckObjectAsync(key, found));
        }

        async Task CheckVersionAsync(ListedRow row)
        {
            if (!versions.Add(NameOf(row.Key, row.Version)))
                return;

            var (kind, at) = (
                row.IsMarker ? Omissions.DeleteMarkers : Omissions.Versions,
                copy.PathOf(row.Key, row.Version)
            );
            await _report.TryAsync(kind, async () =>
            {
                var found = await context.Client.FindKeyAsync(copy.AddressOf(row.Key), row.Version, cancel);
                if (found.File?.IsDeleteMarker() != row.IsMarker)
                {
                    _report.AddDifference(kind, at, "is missing");
                    return;
                }

                _report.AddEqual(kind);
                if (!row.IsMarker)
                    await objects.CompareAsync(new(name, row.Key, ("versionId", row.Version)), found, at);
            });
        }
    }

    private bool IsIncluded(TargetBucket copy, string key) =>
        !copy.IsReserved(key) && !context.Options.Excludes.Covers($"{copy.Relative}/{key}");

    private IAsyncEnumerable<ListedRow> ListAsync(TargetBucket copy, ProbeRequest request, (string, string)[] cursor) =>
        probe
            .ListAsync(request.With("encoding-type", "url"), cursor, cancel)
            .SelectMany(RowsOf)
            .Where(row => IsIncluded(copy, row.Key));

    private static IEnumerable<ListedRow> RowsOf(XElement page) =>
        from row in page.Elements()
        where row.Name.LocalName is "Contents" or "Version" or "DeleteMarker"
        select new ListedRow(
            S3Probe.TextOf(row, "Key", page) ?? "",
            S3Probe.TextOf(row, "VersionId", page) ?? ObjectAttributes.NullVersion,
            row.Name == "DeleteMarker"
        );

    private sealed record ListedRow(string Key, string Version, bool IsMarker);
}
