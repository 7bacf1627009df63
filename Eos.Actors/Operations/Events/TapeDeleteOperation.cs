using Eos.Api;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Delivers a <see cref="TapeNotice"/> as a <c>delete</c> event, under the file's original path.</summary>
internal sealed class TapeDeleteOperation(TapeNotice notice, Head head, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    /// <summary>The levels between the recycle bin and its entries: owner, year, month, day and index.</summary>
    private const int BinLevels = 5;

    private readonly Head _head = head;

    protected override async Task<IFinal> RunAsync()
    {
        if (WorkflowEvents.For(_head, Who, null, Facts, Context) is not { } events)
            return new Done(Op);

        var stored = await AscendAsync(notice.Directory.Id, new([notice.Name])) ?? EosPath.Root.Child(notice.Name);
        var bin = RecycleBin.Root(Facts.Settings.Instance);
        var depthInBin = RecycleBin.IsInside(stored, bin) ? stored.Names.Length - bin.Names.Length - BinLevels : 0;
        var original = depthInBin > 0 ? PathBeforeBin(stored, depthInBin) : stored;
        var isVersion = EntryRoles.OfName(original.Parent.Name) == EntryRole.VersionDirectory;
        var named = isVersion ? original.Parent : original;
        var path = named.Parent.Child(EntryRoles.VisibleName(named.Name));

        // A recycle bin directory has no workflows of its own, and a version directory may predate them.
        var usesOriginal =
            depthInBin == 1
            || (isVersion && !await events.HasTapeAsync(Workflows.WorkflowNames.Delete, notice.Directory));
        var directory = usesOriginal ? await FindNearestAsync(path.Parent) : notice.Directory;
        return await events.FireTapeDeleteAsync(path, directory, notice.File) ?? (IFinal)new Done(Op);
    }

    /// <param name="depth">The depth in the recycle bin; 1 if the file itself is an entry of the bin.</param>
    private EosPath PathBeforeBin(EosPath stored, int depth)
    {
        var top = depth == 1 ? notice.File.Attributes.GetValueOrDefault(RecycleNames.PathKey) : null;
        top ??= RecycleNames.Parse(stored.Names[^depth])?.Path;
        return top is null
            ? stored
            : stored.Names.TakeLast(depth - 1).Aggregate(EosPath.ParseUnchecked(top), (path, name) => path.Child(name));
    }

    /// <summary>Returns the directory at the path, or its nearest existing ancestor.</summary>
    private async Task<DirectoryRecord> FindNearestAsync(EosPath path)
    {
        for (var depth = path.Names.Length; depth > 0; depth--)
        {
            if (await GetCachedDirectoryAsync(path.Above(depth)) is (var found, null))
                return found.Record;
        }

        return notice.Directory;
    }
}
