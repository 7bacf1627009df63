using System.Text.Json;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>One path of a stage request, with the reason it was rejected, or an empty error if accepted.</summary>
internal sealed record StagedPath(string Path, string Error);

/// <summary>
/// Stores the stage requests of the tape REST API. Each request is a directory below <c>proc</c>, with empty files that
/// hold the paths in an attribute.
/// </summary>
/// <param name="root">A client that acts as root.</param>
internal sealed class StageRequests(EosClient root, string instance)
{
    private const string PathsKey = "sys.stage.paths";

    /// <summary>The approximate number of JSON characters in one attribute.</summary>
    private const int PartSize = 30_000;

    public static string FolderOf(string instance) => $"/eos/{instance}/proc/tape-rest-api/bulkrequests/stage";

    public async Task SaveAsync(Guid id, IEnumerable<StagedPath> paths, CancellationToken cancel)
    {
        await root.MakeDirectoryAsync(PathOf(id), parents: true, cancel: cancel);
        var size = 0;
        var parts = paths
            .Select(path => JsonSerializer.Serialize(path))
            .GroupBy(json => (size += json.Length) / PartSize);
        foreach (var part in parts)
        {
            var file = $"{PathOf(id)}/{part.Key:d6}";
            await root.TouchAsync(file, cancel: cancel);
            await root.SetAttributesAsync(file, [new(PathsKey, $"[{string.Join(',', part)}]")], cancel: cancel);
        }
    }

    /// <exception cref="EosException">ENOENT if the request does not exist.</exception>
    public async Task<(Instant Created, List<StagedPath> Paths)> ReadAsync(Guid id, CancellationToken cancel)
    {
        var created = (await root.StatAsync(PathOf(id), cancel)).Attributes.Times.Born;
        var paths = new List<StagedPath>();
        await foreach (var part in root.ListAsync(PathOf(id), cancel: cancel))
            if ((await root.AttributesAsync($"{PathOf(id)}/{part.Name}", cancel)).TryGetValue(PathsKey, out var json))
                paths.AddRange(JsonSerializer.Deserialize<StagedPath[]>(json)!);
        return (created, paths);
    }

    public Task<TreeDone> RemoveAsync(Guid id, CancellationToken cancel) =>
        root.RemoveTreeAsync(PathOf(id), forced: true, cancel: cancel);

    private string PathOf(Guid id) => $"{FolderOf(instance)}/{id}";
}
