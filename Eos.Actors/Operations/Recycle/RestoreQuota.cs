using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Checks that what returns from the recycle bin fits the quota at its original path.</summary>
internal sealed class RestoreQuota(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    /// <summary>Returns EDQUOT or null. Other errors of the path are left to the restore.</summary>
    /// <param name="path">The path of the entries, or one above all of them.</param>
    public async Task<Refused?> CheckAsync(EosPath path, IEnumerable<DirectoryEntry> entries, bool withVersions)
    {
        if (Who.IsRoot || await FindNearestAsync(path.Parent) is not { } place || !Quota.MayApply(place))
            return null;

        var load = await MeasureAsync([.. entries], withVersions);
        return await Quota.CheckArrivalAsync(place, load, from: null) is { } exceeded ? Refuse(exceeded, path) : null;
    }

    private static RecycleKey? VersionsOf(FileRecord file) =>
        RecycleKey.Parse(file.Attributes.GetValueOrDefault(RecycleNames.VersionKey, ""));

    /// <summary>Returns a directory or, if it has been removed too, the nearest one above it.</summary>
    private async Task<KnownPlace?> FindNearestAsync(EosPath directory)
    {
        for (var path = directory; !path.IsRoot; path = path.Parent)
        {
            var (place, end) = await GetEffectiveDirectoryAsync(path);
            if (end is not Refused { Why: Errno.NoEntry })
                return end is null ? place : null;
        }

        return null;
    }

    private async Task<ImmutableArray<OwnerUsage>> MeasureAsync(List<DirectoryEntry> entries, bool withVersions)
    {
        var trees = entries.OfType<ChildEntry>().Select(tree => tree.Id).ToList();
        var tables = new List<ImmutableArray<OwnerUsage>>();
        foreach (var file in entries.OfType<FileEntry>().Select(entry => entry.File))
        {
            tables.Add([new OwnerUsage(file.Owner, Usage.Measure(file))]);
            if (withVersions && VersionsOf(file) is { IsTree: true } versions)
                trees.Add(new DirectoryId(versions.Id));
        }

        // Versions that an earlier attempt has restored have lost their trace, and are charged already.
        var replies = await AskAllAsync(trees.Select(tree => new QuotaProtocol.ReadQuota(tree, Facts.NewOp())));
        foreach (var read in replies.OfType<QuotaProtocol.QuotaRead>())
            if (read.Self.Attributes.ContainsKey(RecycleNames.TraceKey))
                tables.Add(read.Usage);
        return UsageTable.Sum(tables);
    }
}
