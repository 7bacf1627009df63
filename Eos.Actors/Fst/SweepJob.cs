namespace Eos.Fst;

/// <summary>What a sweep does on its disk, and what of a folder it leaves alone.</summary>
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
            case SweepEffect.Discard x:
                foreach (var held in x.Opens)
                    disk.Discard(held.File, held.Open);
                break;
            case SweepEffect.Keep x:
                foreach (var held in x.Opens)
                    disk.Keep(held.File, held.Open);
                break;
            default:
                throw new InvalidOperationException($"no hand for {effect.GetType().Name}");
        }
        return effect;
    }

    public static FilesystemProtocol.AskIdle AskIdle(FoundFolder folder) =>
        new([.. folder.Partial, .. folder.Complete.Concat(folder.Kept).Select(HeldOf)]);

    /// <summary>The folder without what transfers of now use.</summary>
    public static FoundFolder Only(FoundFolder folder, FilesystemProtocol.Idle answer)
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
