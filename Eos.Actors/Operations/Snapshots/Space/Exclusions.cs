using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Excludes a directory from snapshots, or includes it again. A directory is listed as long as any part of it is
/// excluded, and a repeated call completes an interrupted one.
/// </summary>
/// <param name="listed">The excluded directories at the start of the request.</param>
internal sealed class Exclusions(Head head, ExcludedDirectories listed, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, TreeSnapshotStore.Keeper, facts, context)
{
    private ExcludedDirectories _listed = listed;

    private ExclusionMarker Marker => new(_listed, Facts, Context);

    /// <summary>
    /// Returns a directory and its ancestors up to the top of a tree with snapshots, or nothing if it is in none.
    /// </summary>
    public async Task<List<DirectoryId>> ReadLineageAsync(DirectoryId directory) =>
        await Marker.ReadLineageAsync(directory) is [.., var top] lineage
        && Facts.Snapshots[Facts.Snapshots.MarkOf(top)] is not null
            ? lineage
            : [];

    /// <returns>The failure, or null.</returns>
    public async Task<IFinal?> ExcludeAsync(EosPath path, List<DirectoryId> lineage)
    {
        var revision = ExcludedDirectories.Add(Revision.None, lineage);
        if (_listed.Count >= ExcludedDirectories.MaxCount && !_listed.Contains(lineage[0]))
        {
            if (await FindRemovedAsync(lineage[^1]) is not { } removed)
                return Refuse(Errno.NoSpace, $"at most {ExcludedDirectories.MaxCount} directories can be excluded");
            revision = ExcludedDirectories.Remove(revision, removed);
        }

        if (await StoreAsync(revision, "exclude", path) is { } failure)
            return failure;
        return await Marker.AlignAsync(lineage[0]) is { } error ? Refuse(error, path) : null;
    }

    /// <returns>The failure, or null.</returns>
    public async Task<IFinal?> IncludeAsync(EosPath path, List<DirectoryId> lineage)
    {
        if (lineage.FindIndex(1, _listed.Contains) is > 0 and var levels)
            return Refuse(
                Errno.Invalid,
                $"{path}: is inside {path.Above(path.Names.Length - levels)}, which is excluded; include that first"
            );

        if (await Marker.IncludeAsync(lineage[0]) is { } error)
        {
            await Marker.AlignAsync(lineage[0]);
            return Refuse(error, path);
        }
        if (await StoreAsync(ExcludedDirectories.Remove(Revision.None, lineage[0]), "include", path) is { } failure)
            return failure;

        // A rename inside the directory may have moved a part of it past the first walk.
        return await Marker.AlignAsync(lineage[0]) is { } busy ? Refuse(busy, path) : null;
    }

    /// <summary>Excludes a directory that has got a tape workflow, as no snapshot can keep an evicted file.</summary>
    /// <returns>The warning for the administrator, which is empty if no snapshots cover the directory.</returns>
    public async Task<Result<string>> ExcludeForTapeAsync(EosPath path, DirectoryId directory)
    {
        var lineage = await ReadLineageAsync(directory);
        if (lineage.Count == 0 || lineage.Skip(1).Any(_listed.Contains))
            return "";
        if (lineage.Count == 1)
            return $"{path} is the top of a tree with snapshots, so its files cannot be evicted; set the workflow on "
                + $"a subdirectory, or run 'eos tree rm --snapshots {path}'";
        if (await ExcludeAsync(path, lineage) is { } failure)
            return new(failure);
        return $"new snapshots leave out the contents of {path}, because its files go to tape; "
            + $"'eos snapshot include {path}' ends that";
    }

    private async Task<DirectoryId?> FindRemovedAsync(DirectoryId top)
    {
        foreach (var directory in _listed.AtOrBelow(top))
            if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is null)
                return directory;
        return null;
    }

    /// <returns>The failure, or null.</returns>
    private async Task<IFinal?> StoreAsync(Revision revision, string verb, EosPath path)
    {
        var note = $"snapshot {verb} {PlainText.OneLine($"{path}")}";
        var reply = await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, _ => revision with { Note = note }));
        if (reply is InstanceProtocol.NotChanged rejected)
            return Refuse(rejected.Refusal);
        if (reply is InstanceProtocol.NotKnown unknown)
            return new Unknown(Op, unknown.Why);

        _listed = ExcludedDirectories.Of(((InstanceProtocol.Changed)reply).State);
        return null;
    }
}
