using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Admin;

/// <summary>What holds the space of an instance, as file sizes in bytes. The figures lag by some seconds.</summary>
/// <param name="Snapshots">The changed and deleted files that only snapshots keep.</param>
internal sealed record SpaceHolders(ulong Files, ulong Bins, ulong Snapshots)
{
    public string Summary =>
        $"Files hold {ByteCount.Format(Files)}, recycle bins {ByteCount.Format(Bins)} and snapshots "
        + $"{ByteCount.Format(Snapshots)}, counting one copy of each file.";

    /// <summary>Returns null if a directory does not respond in time.</summary>
    public static async Task<SpaceHolders?> MeasureAsync(
        IOperationContext context,
        OperationFacts facts,
        TimeSpan timeout
    )
    {
        var all = await SizeOfAsync(EosPath.Root);
        var bins = all is null ? null : await SizeOfAsync(RecycleBin.Root(facts.Settings.Instance));
        var snapshots = bins is null ? null : await SizeOfAsync(TreeSnapshotStore.RootOf(facts.Settings.Instance));
        return (all, bins, snapshots) is ({ } total, { } inBins, { } kept)
            ? new(total - Math.Min(total, inBins + kept), inBins, kept)
            : null;

        async Task<ulong?> SizeOfAsync(EosPath path)
        {
            var directory = DirectoryId.Root;
            foreach (var name in path.Names)
            {
                var reply = await LookUpAsync(directory, name);
                if (reply is not Found { Entry: ChildEntry child })
                    return reply is null ? null : 0;
                directory = child.Id;
            }

            return (await LookUpAsync(directory, "") as Found)?.Tree.Bytes;
        }

        Task<IReply?> LookUpAsync(DirectoryId directory, string name) =>
            context.AskDirectoryAsync(new Lookup(directory, facts.NewOp(), name, null), timeout);
    }

    /// <summary>Returns a sentence for each step that frees space, and for the limits that snapshots set.</summary>
    public IEnumerable<string> Steps(OperationFacts facts)
    {
        var snapshots = facts.Snapshots.Trees.Values.SelectMany(tree => tree.Snapshots).ToList();
        if (Snapshots > 0 && snapshots.Exists(snapshot => snapshot.LockedUntil <= facts.ExpiryTime.Seconds))
            yield return "Remove old snapshots with 'eos snapshot rm'; 'eos snapshot ls' shows what each frees.";
        else if (Snapshots > 0 && snapshots.Count > 0)
            yield return "All snapshots are locked until "
                + $"{TreeSnapshotVerbs.TimeOf(snapshots.Min(snapshot => snapshot.LockedUntil))} or later.";

        if (Bins > 0)
            yield return snapshots.Count == 0
                ? "Empty the bins with 'eos recycle purge --all'."
                : "See how much emptying the bins would free with 'eos recycle purge --all --preview'.";
        if (Files > 0)
            yield return snapshots.Count == 0
                ? "A deleted file frees its space once it is in no bin."
                : "A deleted file frees its space only once it is in no bin and no snapshot.";
    }
}
