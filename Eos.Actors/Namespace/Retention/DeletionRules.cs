using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Manages the deletion of unlinked replicas. A deletion order is resent until the filesystem confirms it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DeletionRules
{
    /// <summary>Returns the deletion orders for all replicas of a file that is being removed.</summary>
    public static IEnumerable<Effect> OrdersFor(DirectoryId directory, FileRecord file) =>
        file.Content.Holders.Select(fs => Order(fs, directory, file.Id));

    public static Effect Order(FsId fs, DirectoryId directory, params ImmutableArray<FileId> files) =>
        new Effect.DeleteReplicas(new FstProtocol.DropReplicas(fs, directory, files));

    /// <summary>Returns one order for each filesystem that has replicas to delete.</summary>
    public static ImmutableArray<Effect> Repeat(DirectoryState s, int filesPerOrder) =>
        s.Self is { } self ? [.. s.Unlinked.Select(u => Order(u.Key, self.Id, [.. u.Value.Take(filesPerOrder)]))] : [];

    /// <summary>
    /// Returns the deletion orders that must complete before these filesystems can store the file again. They are
    /// resent at once, because a filesystem that was offline has missed them.
    /// </summary>
    internal static ImmutableArray<Effect> BlockingOrders(
        DirectoryState s,
        FileId file,
        params IEnumerable<FsId> places
    ) => [.. s.UnlinkedOf(file).Intersect(places).Select(fs => Order(fs, s.Self!.Id, file))];

    /// <summary>Handles a filesystem's confirmation that it has deleted replicas.</summary>
    public static Decision ReplicaDropped(DirectoryState s, FstProtocol.ReplicaDropped c, Facts facts)
    {
        var noted = new FstProtocol.Noted(c.Op);
        var known = WaitingAmong(s, c.Fs, c.Files);
        return known.IsEmpty
            ? Decision.Answer(noted)
            : Decision.Accept(new ReplicasForgotten(new Stamp(c.Op, 0, facts.Now), c.Fs, known), noted);
    }

    /// <summary>Returns the given files whose replicas on the filesystem are waiting for deletion.</summary>
    public static ImmutableArray<FileId> WaitingAmong(DirectoryState s, FsId fs, ImmutableArray<FileId> files) =>
        s.Unlinked.TryGetValue(fs, out var waiting) ? [.. files.Where(waiting.Contains)] : [];

    /// <summary>
    /// Decides which of the replicas that a filesystem found to keep. Only replicas recorded as unlinked are dropped,
    /// so a lost journal never causes stored data to be deleted.
    /// </summary>
    public static Decision WhoOwns(DirectoryState s, FstProtocol.WhoOwns q) =>
        WhoOwns(s, q, DeletionPause.None, Instant.Epoch);

    internal static Decision WhoOwns(DirectoryState s, FstProtocol.WhoOwns q, DeletionPause pause, Instant now)
    {
        var unlinked = s.Unlinked.GetValueOrDefault(q.Fs) ?? [];
        var owned = s.Entries.WithReplicaOn(q.Fs, q.Replicas.Select(replica => replica.File));
        var leaving = s
            .Outbox.Values.Where(handover => handover.File.Content.Holders.Contains(q.Fs))
            .Select(handover => handover.File.Id)
            .ToHashSet();
        var wasCommitted = RepeatedCommitRules.OutcomeOf(s, q);
        return Decision.Answer(
            new FstProtocol.Owned(q.Asked, q.Directory, [.. q.Replicas.Select(Judge)])
            {
                IsDeletionPaused = !pause.Allows(DeletionKind.Cleanup),
                IsAfterRestore = pause.Check(DeletionKind.Cleanup) == PauseCause.Restore,
                WasNeverCommitted = wasCommitted == false,
            }
        );

        FstProtocol.Ownership Judge(FstProtocol.Held replica)
        {
            if (replica.IsUpdate)
                return wasCommitted == true ? FstProtocol.Ownership.Keep : OwnershipOfUpdate(s, q.Fs, replica);
            var file = replica.File;
            // A file in the outbox is not recorded in any other directory yet.
            if (owned.Contains(file) || leaving.Contains(file))
                return FstProtocol.Ownership.Keep;
            if (unlinked.Contains(file)) // A mount may still have the removed file open.
                return s.Kept.GetValueOrDefault(file) > now ? FstProtocol.Ownership.Keep : FstProtocol.Ownership.Drop;
            if (s.Away.Contains(file)) // The file has moved to another directory.
                return FstProtocol.Ownership.Keep;
            if (s.Life == Life.Unborn)
                return FstProtocol.Ownership.Stranger;
            // An expired open is valid until its end is stored, because another node's clock may allow the commit.
            return s.Opens.TryGetValue(replica.Open, out var open) && open.File == file
                ? FstProtocol.Ownership.Wait
                : FstProtocol.Ownership.Unknown;
        }
    }

    /// <summary>
    /// Keeps an update if it is the file's current data, or the last one of a stale copy that a fill relies on. A moved
    /// file's new directory decides.
    /// </summary>
    private static FstProtocol.Ownership OwnershipOfUpdate(DirectoryState s, FsId fs, FstProtocol.Held update)
    {
        if (s.Opens.ContainsKey(update.Open))
            return FstProtocol.Ownership.Wait;
        var file = s.Entries.FileOf(update.File)?.File
            ?? s.Outbox.Values.FirstOrDefault(handover => handover.File.Id == update.File)?.File;
        if (file is not null)
            return file.Open == update.Open || file.Content.StaleCopies.Contains(new StaleCopy(fs, update.Open))
                ? FstProtocol.Ownership.Keep
                : FstProtocol.Ownership.GivenUp;
        // A mount may still read the removed file, and a power cut can make its last update pending again.
        if (s.Kept.ContainsKey(update.File) && s.DetachedOf(update.File)?.File.Open == update.Open)
            return FstProtocol.Ownership.Keep;
        // The file was removed, and its deletion is waiting for this update to be resolved.
        var isHere =
            !s.Away.Contains(update.File) || s.Detached.Find(DirectoryState.DetachedKey(update.File)) is not null;
        if (isHere && !s.UnlinkedOf(update.File).IsEmpty)
            return FstProtocol.Ownership.GivenUp;
        return s.Life == Life.Unborn ? FstProtocol.Ownership.Stranger : FstProtocol.Ownership.Unknown;
    }
}
