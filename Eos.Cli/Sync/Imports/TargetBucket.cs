using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Client;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>The copy of a bucket.</summary>
/// <param name="Record">The bucket's directory, or null if a dry run did not create it.</param>
internal sealed record TargetBucket(string Path, Owner Owner, DirectoryRecord? Record)
{
    public const string ReservedKeys = "snapshot keys";

    private const int PageSize = 1000;

    /// <summary>The bucket's path for <c>--exclude</c>.</summary>
    public required string Relative { get; init; }

    /// <summary>Whether the bucket is in a tree with snapshots, which reserves the name <c>.snap</c>.</summary>
    public bool HasSnapshots { get; init; }

    /// <summary>The ids of the owner, or of somebody who has only the rights of the team.</summary>
    public Owner User => Owner is { Uid: 0, Gid: not 0 } ? Owner with { Uid = TeamBuckets.GuestUid } : Owner;

    public static async Task<bool> HasSnapshotsAsync(ImportContext context, string path, CancellationToken cancel) =>
        await context.FindAsync($"{path}/{TreeSnapshotSettings.DirectoryName}", cancel) is DirectoryInformation found
        && TreeSnapshotIds.IsVirtual(found.Directory.Id.Value);

    public bool IsReserved(string key) => HasSnapshots && key.Split('/').Contains(TreeSnapshotSettings.DirectoryName);

    public KeyAddress AddressOf(string key) => new(Path, Record!.Id, key);

    public string PathOf(string key, string version) =>
        $"{Path}/{key}{(version is ObjectAttributes.NullVersion or "" ? "" : $"?versionId={version}")}";

    /// <summary>Lists all versions in the order of their keys, and the newest of each key first.</summary>
    public async IAsyncEnumerable<KeyRow> ListAsync(EosClient client, [EnumeratorCancellation] CancellationToken cancel)
    {
        for (var next = new KeyRange("", "", PageSize, WithVersions: true); next is not null; )
        {
            var range = next with { Limit = PageSize };
            var page = await client.AskAsync<KeyListing>(head => new ListKeys(head, AddressOf(""), "", range), cancel);
            foreach (var row in page.Rows.Where(row => row.File is not null))
                yield return row;
            next = page.Next;
        }
    }
}
