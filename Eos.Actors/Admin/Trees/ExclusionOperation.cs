using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>snapshot exclude</c> and <c>include</c>.</summary>
internal sealed class ExclusionOperation(AdminFacts admin, bool excludes, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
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

        var exclusions = new Exclusions(admin.Request.Head, ExcludedDirectories.Of(admin.Instance), Facts, Context);
        var lineage = await exclusions.ReadLineageAsync(directory.Id);
        if (lineage.Count < 2)
            return Refuse(
                Errno.Invalid,
                $"{path}: is not below the top of a tree with snapshots; see 'eos snapshot ls'"
            );
        if (excludes)
            return await exclusions.ExcludeAsync(found.Path, lineage)
                ?? new Report(Op, [], [$"success: new snapshots leave out the contents of {found.Path}"]);
        return await exclusions.IncludeAsync(found.Path, lineage)
            ?? new Report(Op, [], [$"success: new snapshots include {found.Path}"]);
    }
}
