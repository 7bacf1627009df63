using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Detects that the other side of a sync is the same instance, reached by a mount, S3 or XRootD.</summary>
internal static class Overlap
{
    /// <summary>Throws if a sync would copy its own target, check it as its source, or remove its source.</summary>
    /// <param name="local">The path of the local tree, or null if the source is a server.</param>
    public static async Task RejectAsync(
        EosClient client,
        string remote,
        ISyncSource source,
        string? local,
        SyncOptions options,
        CancellationToken cancel
    )
    {
        var real = await EosTree.FindRealPathAsync(client, remote, cancel);
        var others = source switch
        {
            S3Directory bucket => await FindAsync(client, bucket, cancel),
            XRootDDirectory directory => await FindAsync(client, directory, cancel),
            _ => await FindMountedAsync(client, local!, options.Excludes, cancel),
        };
        foreach (var other in others)
        {
            var path = await EosTree.FindRealPathAsync(client, RemotePath.Resolve("/", other), cancel);
            var (from, to) = source is EosDirectory ? (real, path) : (path, real);
            var isNested =
                to != from
                && RemotePath.IsWithin(to, from)
                && !options.Excludes.Matches(to[from.TrimEnd('/').Length..], isDirectory: true);
            var isSelfCheck = options.Checks && source is XRootDDirectory && from == to;
            if (isNested || isSelfCheck || (options.Deletes && RemotePath.IsWithin(from, to)))
                throw new EosException(
                    Errno.Invalid,
                    $"the source and the target overlap: they reach {from} and {to} of the same instance"
                );
        }
    }

    private static async Task<List<string>> FindAsync(EosClient client, S3Directory source, CancellationToken cancel)
    {
        var buckets = EosTree.BucketsOf(await client.VersionAsync(cancel));
        var name = source.PathInBuckets.Split('/')[0];
        if (await FindDirectoryAsync(client, $"{buckets}/{name}", cancel) is not { } bucket)
            return [];
        var fingerprint = await source.ReadFingerprintAsync(cancel);
        return fingerprint == ObjectNames.FingerprintOf(bucket) ? [$"{buckets}/{source.PathInBuckets}"] : [];
    }

    private static async Task<List<string>> FindAsync(
        EosClient client,
        XRootDDirectory source,
        CancellationToken cancel
    )
    {
        if (await FindDirectoryAsync(client, source.Path, cancel) is not { } directory)
            return [];
        var identity = await source.IdentifyAsync(cancel);
        return identity == (directory.Id.Value, directory.Times.Modified.Seconds) ? [source.Path] : [];
    }

    /// <summary>
    /// Returns the paths of this instance that a local tree shows through mounts at, above or below it.
    /// </summary>
    private static async Task<List<string>> FindMountedAsync(
        EosClient client,
        string local,
        ExcludeList excludes,
        CancellationToken cancel
    )
    {
        local = Path.GetFullPath(local);
        local = Directory.Exists(local)
            ? LocalPath.Of(local).FindRealPath()
            : Path.Join(LocalPath.Of(Path.GetDirectoryName(local)!).FindRealPath(), Path.GetFileName(local));
        var paths = new List<string>();
        foreach (var line in await File.ReadAllLinesAsync("/proc/self/mountinfo", cancel))
        {
            if (
                line.Split(' ').Select(Unescape).ToArray()
                is not [_, _, _, var root, var point, .., "fuse.eos", var top, _]
            )
                continue;

            var isAbove = RemotePath.IsWithin(local, point);
            var isBelow =
                !isAbove
                && RemotePath.IsWithin(point, local)
                && !excludes.Matches(point[local.TrimEnd('/').Length..], true);

            // Two instances can have the same name and ids, but not the same change time.
            if (
                (isAbove || isBelow)
                && await FindDirectoryAsync(client, top + root, cancel) is { } directory
                && LocalPath.Of(point).Describe("")?.Changed == directory.Times.Changed
            )
                paths.Add($"{top}{root}/{(isAbove ? local[point.Length..] : "")}");
        }

        return paths;

        static string Unescape(string field) =>
            Regex.Replace(field, @"\\([0-7]{3})", found => $"{(char)Convert.ToInt32(found.Groups[1].Value, 8)}");
    }

    private static async Task<DirectoryRecord?> FindDirectoryAsync(
        EosClient client,
        string path,
        CancellationToken cancel
    )
    {
        try
        {
            return (
                await client.InfoAsync($"{path.TrimEnd('/')}/", cancel) as Gateway.GatewayProtocol.DirectoryInformation
            )?.Directory;
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            return null;
        }
    }
}
