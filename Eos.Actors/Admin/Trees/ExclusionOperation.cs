using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>snapshot exclude</c> and <c>include</c>. A directory is listed as long as any part of it is excluded,
/// and a repeated command completes an interrupted one.
/// </summary>
internal sealed class ExclusionOperation(AdminFacts admin, bool excludes, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private ExcludedDirectories _listed = ExcludedDirectories.Of(admin.Instance);

    private ExclusionMarker Marker => new(_listed, Facts, Context);

    protected override async Task<IFinal> RunAsync()
    {
        var (path, invalid) = await ParseAsync(admin.Word(0));
        if (invalid is not null)
            return invalid;

        // A user could point a link at data that must stay protected.
        var (found, missing) = await StatEntryAsync(path, follow: false);
        if (missing is not null)
            return missing;
        if (found is not FoundDirectory { Record: var directory })
            return Refuse(Errno.NotADirectory, $"{path}: is not a directory");
        if (directory.InSnapshot is not null)
            return Refuse(Authorization.SnapshotError, path);

        var lineage = await Marker.ReadLineageAsync(directory.Id);
        if (lineage is not [_, .., var top] || Facts.Snapshots[Facts.Snapshots.MarkOf(top)] is null)
            return Refuse(
                Errno.Invalid,
                $"{path}: is not below the top of a tree with snapshots; see 'eos snapshot ls'"
            );
        return excludes ? await ExcludeAsync(found.Path, lineage) : await IncludeAsync(found.Path, lineage);
    }

    private async Task<IFinal> ExcludeAsync(EosPath path, List<DirectoryId> lineage)
    {
        var revision = ExcludedDirectories.Add(Revision.None, lineage);
        if (_listed.Count >= ExcludedDirectories.MaxCount && !_listed.Contains(lineage[0]))
        {
            if (await FindRemovedAsync(lineage[^1]) is not { } removed)
                return Refuse(Errno.NoSpace, $"at most {ExcludedDirectories.MaxCount} directories can be excluded");
            revision = ExcludedDirectories.Remove(revision, removed);
        }

        if (await StoreAsync(revision, path) is { } failure)
            return failure;
        return await Marker.AlignAsync(lineage[0]) is { } error
            ? Refuse(error, path)
            : new Report(Op, [], [$"success: new snapshots leave out the contents of {path}"]);
    }

    private async Task<IFinal> IncludeAsync(EosPath path, List<DirectoryId> lineage)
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
        if (await StoreAsync(ExcludedDirectories.Remove(Revision.None, lineage[0]), path) is { } failure)
            return failure;

        // A rename inside the directory may have moved a part of it past the first walk.
        return await Marker.AlignAsync(lineage[0]) is { } busy
            ? Refuse(busy, path)
            : new Report(Op, [], [$"success: new snapshots include {path}"]);
    }

    private async Task<DirectoryId?> FindRemovedAsync(DirectoryId top)
    {
        foreach (var directory in _listed.AtOrBelow(top))
            if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is null)
                return directory;
        return null;
    }

    /// <returns>The failure, or null.</returns>
    private async Task<IFinal?> StoreAsync(Revision revision, EosPath path)
    {
        var note = $"snapshot {admin.Request.Verb} {PlainText.OneLine($"{path}")}";
        var reply = await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, _ => revision with { Note = note }));
        if (reply is InstanceProtocol.NotChanged rejected)
            return Refuse(rejected.Refusal);
        if (reply is InstanceProtocol.NotKnown unknown)
            return new Unknown(Op, unknown.Why);

        _listed = ExcludedDirectories.Of(((InstanceProtocol.Changed)reply).State);
        return null;
    }
}
