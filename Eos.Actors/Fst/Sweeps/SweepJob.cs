namespace Eos.Fst;

/// <summary>Runs a sweep's disk operations, and filters out data that is in use.</summary>
internal static class SweepJob
{
    public static SweepEffect Run(SweepEffect effect, IDisk disk)
    {
        switch (effect)
        {
            case SweepEffect.SetAside x:
                foreach (var path in x.Paths)
                    disk.SetAside(path);
                break;
            case SweepEffect.Keep x:
                foreach (var held in x.Opens)
                    disk.Keep(held.File, held.Open);
                break;
            default:
                throw new InvalidOperationException($"unhandled effect {effect.GetType().Name}");
        }
        return effect;
    }

    /// <summary>
    /// Returns the log message about unclaimed replicas, or null if there are none. Replicas that were deleted while
    /// the sweep queried their directory are not counted.
    /// </summary>
    public static string? DescribeUnclaimed(SweepState s, IDisk disk)
    {
        var left = s.Unclaimed.FindAll(found => IsThere(found.Suspect));
        var count = s.Counts.Unclaimed - (ulong)(s.Unclaimed.Count - left.Count);
        if (count == 0)
            return null;
        var advice = left.Exists(found => found.IsStranger)
            ? "Is it the right journal?"
            : "fsck lists them as orphans.";
        return $"{disk.Root}: {count} replicas belong to no file in their directories and are kept. {advice}";

        bool IsThere(Suspect one) =>
            disk.FindRecord(one.File)?.Open == one.Open || disk.IsUnsettled(one.File, one.Open);
    }

    public static FilesystemProtocol.AskIdle AskIdle(FoundFolder folder) =>
        new([.. folder.Partial, .. folder.Complete.Concat(folder.Kept).Select(HeldOf)]);

    /// <summary>Returns the folder's contents without the data that running transfers use.</summary>
    public static FoundFolder OnlyIdle(FoundFolder folder, FilesystemProtocol.Idle answer)
    {
        var idle = answer.Opens.ToHashSet();
        return folder with
        {
            Kept = [.. folder.Kept.Where(record => idle.Contains(HeldOf(record)))],
            Complete = [.. folder.Complete.Where(record => idle.Contains(HeldOf(record)))],
            Partial = [.. folder.Partial.Where(idle.Contains)],
        };
    }

    private static FstProtocol.Held HeldOf(ReplicaRecord record) => new(record.File, record.Open);
}
