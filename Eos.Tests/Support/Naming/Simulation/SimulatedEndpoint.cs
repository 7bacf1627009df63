using Akka.Actor;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// Sends a node's gateway the requests into which S3, WebDAV and root:// translate a call, and commits uploads as a
/// filesystem would. Create and use it in the node's process.
/// </summary>
/// <param name="buckets">The ids of the buckets by name.</param>
internal sealed class SimulatedEndpoint(SimulatedNode node, IReadOnlyDictionary<string, DirectoryId> buckets)
{
    private const int MaxUploadAttempts = 16;

    private static readonly TimeSpan CommitRetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly EosClient _client = new SimulatedTransport(node.Cluster, node.Number, failsOver: false).Connect(
        SimulatedSite.User
    );
    private readonly OpSource _ops = OpSource.Fresh();

    /// <returns>What the call has read.</returns>
    public async Task<string> CallAsync(NameProtocol protocol, NameRequest request)
    {
        var path = PathOf(request.Path);
        switch (request.Kind, protocol)
        {
            case (CallKind.Read or CallKind.Stat, NameProtocol.S3):
                var file = (await _client.FindKeyAsync(KeyOf(request.Path), "", default)).File
                    ?? throw new EosException(Errno.NoEntry, "no such key");
                return request.Kind == CallKind.Read ? SimulatedSite.ContentsOf(file.Times.Modified) : "";
            case (CallKind.List, NameProtocol.S3):
                var rows = await _client.ListKeysAsync(
                    KeyOf($"{request.Path}/"),
                    "/",
                    new("", "", 1000, false),
                    default
                );
                return string.Join(
                    ' ',
                    rows.Where(row => row.File is not null).Select(row => NameTree.NameOf(row.Key))
                );
            case (CallKind.Read, _):
                return SimulatedSite.ContentsOf((await _client.StatAsync(path)).Attributes.Times.Modified);
            case (CallKind.List, _):
                var entries = await _client.ListAsync(path, detailed: true).ToListAsync();
                return string.Join(
                    ' ',
                    entries
                        .Where(entry => entry.Kind == EntryKind.File && entry.Name[0] != '.')
                        .Select(entry => entry.Name)
                );
            default:
                await (protocol == NameProtocol.S3 ? ChangeKeysAsync(request) : SendAsync(protocol, request, path));
                return "";
        }
    }

    private static string PathOf(string path) => $"{INameSite.Buckets}/{path}";

    private KeyAddress KeyOf(string path)
    {
        var parts = path.Split('/', 2);
        return new(PathOf(parts[0]), buckets[parts[0]], parts[1]);
    }

    private Task SendAsync(NameProtocol protocol, NameRequest request, string path) =>
        request.Kind switch
        {
            CallKind.Stat => _client.StatAsync(path),
            CallKind.Upload or CallKind.Write => UploadAsync(
                () => Task.FromResult(path),
                request.Argument,
                isKey: false
            ),
            CallKind.Update => _client.AskAsync<Done>(
                head => new MountProtocol.ChangeTimes(head, path, null, SimulatedSite.TimeOf(request.Argument)),
                default
            ),
            CallKind.Remove => _client.RemoveAsync(path),
            CallKind.MakeFolder => _client.MakeDirectoryAsync(path),
            CallKind.RemoveFolder => _client.RemoveDirectoryAsync(path),
            CallKind.RemoveTree => RemoveTreeAsync(path),
            _ when request.Replaces || protocol == NameProtocol.Root => _client.RenameOverAsync(
                path,
                PathOf(request.Argument),
                default
            ),
            _ => _client.RenameAsync(path, PathOf(request.Argument)),
        };

    private async Task RemoveTreeAsync(string path)
    {
        var failures = new List<string>();
        await _client.RemoveVisibleTreeAsync(
            path,
            part => failures.AddRange(part.Faults.Select(one => $"{one.Why}")),
            default
        );
        if (failures is [var first, ..])
            throw new EosException(Errno.InputOutput, $"some entries stay: {first}");
    }

    private async Task ChangeKeysAsync(NameRequest request)
    {
        var key = KeyOf(request.Path);
        if (request.Kind == CallKind.Upload)
        {
            await UploadAsync(
                async () => $"{await _client.PrepareKeyAsync(key, null, default)}/{key.Name}",
                request.Argument,
                isKey: true
            );
            return;
        }

        List<string> keys = [key.Key, .. request.OtherKeys.Select(other => KeyOf(other).Key)];
        var removed = keys.Count > 1 ? await _client.RemoveKeysAsync(key with { Key = "" }, keys, default) : [];
        foreach (var left in keys.Except(removed))
            await _client.ChangeKeyAsync(key with { Key = left }, new(KeyAction.Remove, BucketVersioning.Off), default);
    }

    /// <param name="prepare">Returns the path of the file. It creates the folders of a key.</param>
    private async Task UploadAsync(Func<Task<string>> prepare, string contents, bool isKey)
    {
        for (var attempt = 0; attempt < MaxUploadAttempts; attempt++)
        {
            try
            {
                var redirect = await _client.OpenWriteAsync(await prepare(), new PutOptions(Size: 0));
                if (await CommitAsync(SignedCapability.Peek(redirect.Capability)!, contents) is FstProtocol.Committed)
                    return;
            }
            catch (EosException pruned) when (isKey && pruned.Why == Errno.NoEntry)
            {
                // Another request has removed the folder as empty.
            }
        }

        throw new EosException(Errno.Busy, "the upload was refused again and again");
    }

    private async Task<object> CommitAsync(Capability open, string contents)
    {
        var checksum = new Checksum(ChecksumType.Adler32, "00000001");
        var modified = SimulatedSite.TimeOf(contents);
        var commit = new FstProtocol.CommitFile(
            open.Directory,
            _ops.Next(),
            open.Open,
            open.File,
            0,
            checksum,
            open.Locations,
            modified
        )
        {
            Receipt = open.Receipt,
        };
        var response = new TaskCompletionSource<object>();
        var replies = SimulatedRef.Of(reply =>
            _ = reply is not DirectoryProtocol.Unknown && response.TrySetResult(reply)
        );
        while (!response.Task.IsCompleted)
        {
            node.Region.Tell(commit, replies);
            await Task.WhenAny(response.Task, Ambient.DelayAsync(CommitRetryInterval));
        }

        return await response.Task;
    }
}
