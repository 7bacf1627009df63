using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Finds the lost files of a tree in the indexes that <c>eos health</c> reads, without a walk.</summary>
internal sealed class LostFileFinder(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>Returns the indexes that together list every lost file.</summary>
    public List<FileSource> Sources()
    {
        var places = Facts.Places;
        var dead = places
            .View.Configuration.Filesystems.Keys.Union(places.PossiblyUnavailable)
            .Where(fs => places.PresenceOf(fs) == Presence.Dead);
        return [.. DegradedFiles.Sources(dead).Where(source => source != FileSource.Crowded)];
    }

    /// <summary>Returns the tree's directories with a lost file in one page, and the next page's cursor.</summary>
    public async Task<(List<DirectoryId> Directories, byte[]? Next)> ReadAsync(
        DirectoryId tree,
        FileSource source,
        byte[] after
    )
    {
        var reader = new SourceReader(source, after, new Head(Facts.NewOp(), 0, Claim.Nobody), Facts);
        if (await reader.RunAsync(Context) is not SourcePage page)
            return ([], null);

        var found = new List<DirectoryId>();
        var lost = page.Items.Where(item =>
            DegradedFiles.HealthOf(null, item, Facts.Places) is { State: FileState.Lost }
        );
        foreach (var directory in lost.Select(item => item.Directory).Distinct())
            if ((await AskAsync(Lookup(directory, "")) as DirectoryProtocol.Found)?.Self.Tree == tree)
                found.Add(directory);
        return (found, page.Next);
    }
}
