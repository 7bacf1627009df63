using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>
/// Deletes replicas in stages: <c>ordered → (persisted) → deleting → deleted → reported → acknowledged → (persisted)
/// done</c>. After a crash, the process resumes at deleting.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DropRules
{
    /// <summary>The max number of files per deletion job, so that finished uploads do not wait long.</summary>
    public const int FilesPerJob = 100;

    public static FilesystemStep Order(FilesystemState s, FstProtocol.DropReplicas order, FilesystemFacts facts)
    {
        if (order.Fs != facts.Identity.Id)
            return FilesystemStep.To(s);
        var next = ReturnRules.Doubt(s, order);
        var sure = order.Files.Where(file => !next.Returns.Doubted.ContainsKey(file));
        return ReturnRules.Ask(Obey(next, order.Directory, sure, facts), facts);
    }

    /// <summary>Orders the deletion of replicas that a sweep found. They are counted until deleted.</summary>
    public static FilesystemStep OnUnwanted(FilesystemState s, Unwanted x, FilesystemFacts facts)
    {
        var uncounted = x.Uncounted.Count(file => !s.Memory.Drops.ContainsKey(file));
        return Order(s with { Replicas = s.Replicas + (ulong)uncounted }, x.Order, facts);
    }

    /// <summary>Adds files to the persisted deletion list, and starts deleting if booted.</summary>
    public static FilesystemStep Obey(
        FilesystemState s,
        DirectoryId directory,
        IEnumerable<FileId> files,
        FilesystemFacts facts
    )
    {
        var fresh = files.Where(file => !s.Memory.Drops.ContainsKey(file)).Distinct().ToImmutableArray();
        if (fresh.IsEmpty)
            return FilesystemStep.To(s);
        var ordered = new DropsOrdered(directory, fresh);
        var (next, deletions) = s.Booted ? Resume(s.Apply(ordered), facts) : (s.Apply(ordered), []);
        return new FilesystemStep(next, [ordered], deletions);
    }

    /// <summary>Starts deleting the listed files that are not in progress, up to the in-flight limit.</summary>
    public static (FilesystemState State, ImmutableArray<FilesystemEffect> Effects) Resume(
        FilesystemState s,
        FilesystemFacts facts
    )
    {
        var waiting = s
            .Memory.Drops.Where(drop => !s.Deleting.Contains(drop.Key))
            .Take(facts.Settings.DropsInFlight - s.Deleting.Count)
            .ToArray();
        if (waiting.Length == 0)
            return (s, []);
        var jobs = waiting
            .GroupBy(drop => drop.Value, drop => drop.Key)
            .SelectMany(group =>
                group.Chunk(FilesPerJob).Select(files => new FilesystemEffect.Delete(group.Key, [.. files]))
            );
        return (s with { Deleting = s.Deleting.Union(waiting.Select(drop => drop.Key)) }, [.. jobs]);
    }

    /// <summary>Notifies the directory of a deletion. A failed deletion is retried later.</summary>
    public static FilesystemStep OnDeleted(FilesystemState s, Deleted x, FilesystemFacts facts)
    {
        if (x.Refusal is { } refusal)
            return MountRules.OnDiskError(s with { Deleting = s.Deleting.Except(x.Files) }, refusal);
        var message = new FstProtocol.ReplicaDropped(
            x.Directory,
            new OpId(facts.Session, s.Begun + 1),
            facts.Identity.Id,
            x.Files
        );
        return FilesystemStep.To(
            DamageRules.WithoutBad(s, x.Files) with
            {
                Begun = s.Begun + 1,
                Replicas = s.Replicas - Math.Min(s.Replicas, (ulong)x.Replicas),
                Notices = s.Notices.Add(message.Op, new Notice(message, facts.Now)),
            },
            new FilesystemEffect.ToDirectory(message)
        );
    }

    /// <summary>Completes the deletion that a reply acknowledges. Ignores replies to abandoned opens.</summary>
    public static FilesystemStep OnNoted(FilesystemState s, FstProtocol.Noted x)
    {
        if (!s.Notices.TryGetValue(x.Op, out var notice))
            return FilesystemStep.To(s);
        var files = notice.Message.Files;
        return FilesystemStep.Store(
            s with
            {
                Notices = s.Notices.Remove(x.Op),
                Deleting = s.Deleting.Except(files),
            },
            new DropsEnded(files)
        );
    }

    /// <summary>Resends the deletion notices that were not acknowledged within the retry interval.</summary>
    public static (FilesystemState State, ImmutableArray<FilesystemEffect> Effects) Repeat(
        FilesystemState s,
        FilesystemFacts facts
    )
    {
        var late = s.Notices.Where(notice => facts.Now - notice.Value.Sent >= facts.Settings.RetryInterval).ToArray();
        return (
            s with
            {
                Notices = s.Notices.SetItems(
                    late.Select(notice => KeyValuePair.Create(notice.Key, notice.Value with { Sent = facts.Now }))
                ),
            },
            [.. late.Select(notice => new FilesystemEffect.ToDirectory(notice.Value.Message))]
        );
    }
}
