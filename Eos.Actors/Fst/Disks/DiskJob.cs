using Eos.Api;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>The disk operation that carries out a filesystem effect.</summary>
/// <param name="Run">Runs the operation and returns the result message.</param>
/// <param name="Failed">Creates the result message for a disk error.</param>
internal sealed record DiskJob(Func<object> Run, Func<Refusal, object> Failed)
{
    /// <param name="system">Measures the resource usage of the process.</param>
    public static DiskJob For(
        FilesystemEffect effect,
        IDisk disk,
        FilesystemFacts facts,
        Func<FstProtocol.FsSystem> system
    ) =>
        effect switch
        {
            FilesystemEffect.Attach x => new(() => Attach(disk, facts, x), no => new Attached(default, no)),
            FilesystemEffect.Measure => new(
                () => Measure(disk, facts) with { System = system() },
                no => new Measured(default, no)
            ),
            FilesystemEffect.Keep x => new(() => Keep(disk, x), no => new Kept(x.Transfer, no)),
            FilesystemEffect.Discard x => new(() => Discard(disk, x), no => new Discarded(no) { Order = x }),
            FilesystemEffect.List(var x, var replicas) => new(
                () => ListRecords(disk, x) with { Replicas = replicas },
                no => OrderResult.Of(x, no.Why, no.Text)
            ),
            _ => throw new InvalidOperationException($"unhandled effect {effect.GetType().Name}"),
        };

    /// <summary>Creates a deletion job, whose result is an array of <see cref="Deleted"/>.</summary>
    public static DiskJob For(DeletionBatch round, IDisk disk) =>
        new(() => round.Run(disk), no => round.Results(0, no));

    private static Attached Attach(IDisk disk, FilesystemFacts facts, FilesystemEffect.Attach x)
    {
        // An unencrypted directory without a label may be the mount point of a disk that is still locked.
        if (
            facts.RequiresEncryption
            && !x.Labelled
            && !disk.Volume.Exists(Path.Combine(disk.Root, FolderLabel.UuidLabel))
            && !SpaceOf(disk, facts).Encryption.MayBeEncrypted()
        )
            throw new DiskFault(
                Errno.NoDevice,
                $"{disk.Root} is not encrypted, but the instance requires encryption; is its disk unlocked and mounted?"
            );

        disk.Attach(facts.Identity.Id, facts.Identity.Uuid, x.Labelled);
        var space = SpaceOf(disk, facts);
        return new Attached(space, null) { Replicas = space.IsReadOnly ? null : disk.TakeCleanStop() };
    }

    private static Measured Measure(IDisk disk, FilesystemFacts facts)
    {
        disk.CheckLabel();
        disk.DropInterrupted(facts.DeletionPause.ExpiryTime(facts.Now) + -facts.Settings.InterruptedLife);
        var space = SpaceOf(disk, facts);
        if (!space.IsReadOnly)
            disk.TakeCleanStop(); // The disk may have been read-only when it was attached.
        return new Measured(space, null) { Replicas = disk.CountReplicas() };
    }

    private static DiskSpace SpaceOf(IDisk disk, FilesystemFacts facts)
    {
        var space = disk.Space();
        return space with { Encryption = facts.Encryption.WithDeclarations(space.Encryption, disk.Root) };
    }

    private static OrderResult ListRecords(IDisk disk, ReplicaOrder order)
    {
        var kept = disk.ListRecords(order.File).Take((int)order.Limit).ToList();
        var pending = order.ListsPending ? kept.Select(record => disk.FindPendingUpdate(record.File)) : [];
        return OrderResult.Of(order) with { Listed = [.. kept], PendingUpdates = [.. pending.OfType<PendingUpdate>()] };
    }

    private static Kept Keep(IDisk disk, FilesystemEffect.Keep x)
    {
        disk.Keep(x.File, x.Open);
        return new Kept(x.Transfer, null);
    }

    private static Discarded Discard(IDisk disk, FilesystemEffect.Discard x)
    {
        disk.Discard(x.File, x.Open);
        return new Discarded(null) { Order = x };
    }
}
