using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Replicas that no file has any more. Their filesystem is ordered to delete them, again and again until it says that
/// it has.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DeletionRules
{
    /// <summary>The orders that go out with the event that takes the file's name away.</summary>
    public static IEnumerable<Effect> OrdersFor(DirectoryId directory, FileRecord file) =>
        file.Content.Locations.Select(fs => Order(fs, directory, file.Id));

    public static Effect Order(FsId fs, DirectoryId directory, params ImmutableArray<FileId> files) =>
        new Effect.DeleteReplicas(new FstProtocol.DropReplicas(fs, directory, files));

    /// <summary>One order for each filesystem that has replicas to delete.</summary>
    public static ImmutableArray<Effect> Repeat(DirectoryState s, int filesPerOrder) =>
        s.Self is { } self ? [.. s.Unlinked.Select(u => Order(u.Key, self.Id, [.. u.Value.Take(filesPerOrder)]))] : [];

    /// <summary>
    /// The orders that have to be obeyed before the file can come to these filesystems again. Who waits for that has
    /// them repeated at once: a filesystem that was away has missed them.
    /// </summary>
    internal static ImmutableArray<Effect> InTheWay(DirectoryState s, FileId file, params IEnumerable<FsId> places) =>
        [.. s.UnlinkedOf(file).Intersect(places).Select(fs => Order(fs, s.Self!.Id, file))];

    /// <summary>A filesystem has deleted replicas.</summary>
    public static Decision ReplicaDropped(DirectoryState s, FstProtocol.ReplicaDropped c, Facts facts)
    {
        var noted = new FstProtocol.Noted(c.Op);
        var known = WaitingAmong(s, c.Fs, c.Files);
        return known.IsEmpty
            ? Decision.Answer(noted)
            : Decision.Accept(new ReplicasForgotten(new Stamp(c.Op, 0, facts.Now), c.Fs, known), noted);
    }

    /// <summary>Those of the files whose replicas on the filesystem wait to be deleted.</summary>
    public static ImmutableArray<FileId> WaitingAmong(DirectoryState s, FsId fs, ImmutableArray<FileId> files) =>
        s.Unlinked.TryGetValue(fs, out var waiting) ? [.. files.Where(waiting.Contains)] : [];

    /// <summary>
    /// What may stay of the replicas that a filesystem found. Only what this directory remembers to have given away may
    /// go: one whose journal was lost knows nothing, and ignorance deletes no stored bytes.
    /// </summary>
    public static Decision WhoOwns(DirectoryState s, FstProtocol.WhoOwns q) => WhoOwns(s, q, DeletionPause.None);

    internal static Decision WhoOwns(DirectoryState s, FstProtocol.WhoOwns q, DeletionPause pause)
    {
        var unlinked = s.Unlinked.GetValueOrDefault(q.Fs) ?? [];
        var owned = s.Entries.WithReplicaOn(q.Fs, q.Replicas.Select(replica => replica.File));
        var leaving = s
            .Outbox.Values.Where(handover => handover.File.Content.Locations.Contains(q.Fs))
            .Select(handover => handover.File.Id)
            .ToHashSet();
        return Decision.Answer(
            new FstProtocol.Owned(q.Asked, q.Directory, [.. q.Replicas.Select(Judge)])
            {
                IsDeletionPaused = pause.StopsCleanup,
                IsAfterRestore = pause.IsAfterRestore,
            }
        );

        FstProtocol.Ownership Judge(FstProtocol.Held replica)
        {
            if (replica.IsUpdate)
                return JudgeUpdate(s, replica);
            var file = replica.File;
            // a file on its way is nowhere else yet
            if (owned.Contains(file) || leaving.Contains(file) || s.Kept.ContainsKey(file))
                return FstProtocol.Ownership.Keep;
            if (unlinked.Contains(file))
                return FstProtocol.Ownership.Drop;
            if (s.Away.Contains(file)) // it lives on elsewhere
                return FstProtocol.Ownership.Keep;
            if (s.Life == Life.Unborn)
                return FstProtocol.Ownership.Stranger;
            // an open that is out of time counts until its end is stored: another node's clock may allow its commit
            return s.Opens.TryGetValue(replica.Open, out var open) && open.File == file
                ? FstProtocol.Ownership.Wait
                : FstProtocol.Ownership.Unknown;
        }
    }

    /// <summary>Changes count when the file's bytes are theirs. Where the file is away, its directory knows.</summary>
    private static FstProtocol.Ownership JudgeUpdate(DirectoryState s, FstProtocol.Held update)
    {
        if (s.Opens.ContainsKey(update.Open))
            return FstProtocol.Ownership.Wait;
        var file = s.Entries.FileOf(update.File)?.File
            ?? s.Outbox.Values.FirstOrDefault(handover => handover.File.Id == update.File)?.File;
        if (file is not null)
            return file.Open == update.Open ? FstProtocol.Ownership.Keep : FstProtocol.Ownership.GivenUp;
        // the file is removed, and its deletion waits for these bytes to be settled
        var isHere =
            !s.Away.Contains(update.File) || s.Detached.Find(DirectoryState.DetachedKey(update.File)) is not null;
        if (isHere && !s.UnlinkedOf(update.File).IsEmpty)
            return FstProtocol.Ownership.GivenUp;
        return s.Life == Life.Unborn ? FstProtocol.Ownership.Stranger : FstProtocol.Ownership.Unknown;
    }
}
