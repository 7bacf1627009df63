using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Represents the next action of a sweep.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record SweepEffect
{
    /// <summary>Reads the next folder of the mount.</summary>
    public sealed record ReadFolder : SweepEffect;

    public sealed record SetAside(ImmutableArray<string> Paths) : SweepEffect;

    /// <inheritdoc cref="Delete"/>
    public sealed record Discard(ImmutableArray<FstProtocol.Held> Opens) : SweepEffect;

    public sealed record Keep(ImmutableArray<FstProtocol.Held> Opens) : SweepEffect;

    /// <summary>Delegates a deletion to the filesystem actor, which tracks the files being recreated.</summary>
    public sealed record Delete(FilesystemProtocol.Unwanted Found) : SweepEffect;

    public sealed record Ask(FstProtocol.WhoOwns Question) : SweepEffect;

    /// <summary>Ends an open that has no writer left, instead of waiting for it to expire.</summary>
    public sealed record Abandon(FstProtocol.AbandonOpen Open) : SweepEffect;

    public sealed record Tell(FilesystemProtocol.Swept Message) : SweepEffect;

    public sealed record Stop : SweepEffect;
}

/// <summary>
/// Implements the startup sweep: reads each folder, removes interrupted uploads, and queries directories, with bounded
/// concurrency, about replicas that the index does not list for this filesystem. A replica is deleted only if its
/// directory confirms it. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SweepRules
{
    private const int MaxUnclaimed = 10_000;

    /// <summary>Handles a folder's contents, minus data in use. A null folder ends the scan.</summary>
    /// <param name="listed">
    /// The files that the index lists for this filesystem, which need no directory query. Empty if there is no index.
    /// </param>
    public static (SweepState State, ImmutableArray<SweepEffect> Effects) OnFolder(
        SweepState s,
        FoundFolder? folder,
        IReadOnlySet<FileId> listed,
        SweepSettings settings
    )
    {
        if (folder is null)
            return (s with { Read = true, Reading = false }, []);
        var unlisted = folder.Kept.Where(record => !listed.Contains(record.File));
        var versions = folder.Kept.Concat(folder.Complete).ToLookup(record => record.File, record => record.Open);
        var suspects = folder
            .Complete.Select(record => ToSuspect(record, complete: true))
            .Select(suspect => versions[suspect.File].Any(open => open != suspect.Open) ? ByVersion(suspect) : suspect)
            .Concat(unlisted.Select(record => ToSuspect(record, complete: false)));
        var questions = suspects
            .GroupBy(suspect => suspect.Directory)
            .SelectMany(group =>
                group.Chunk(settings.Batch).Select(batch => new Question(group.Key, [.. batch], default))
            );
        var next = s with
        {
            Reading = false,
            Waiting = questions.Aggregate(s.Waiting, (queue, question) => queue.Enqueue(question)),
            Counts = s.Counts with
            {
                Replicas = s.Counts.Replicas + (ulong)folder.Kept.Count,
                Partial = s.Counts.Partial + (ulong)folder.Partial.Count,
                Strange = s.Counts.Strange + (ulong)folder.Strange.Count,
                Unsummed = s.Counts.Unsummed + (ulong)folder.Kept.Count(record => record.Blocks is null),
            },
        };
        return (
            next,
            [
                .. folder.Partial.Count > 0
                    ? [new SweepEffect.Discard([.. folder.Partial])]
                    : ImmutableArray<SweepEffect>.Empty,
                .. folder.Strange.Count > 0
                    ? [new SweepEffect.SetAside([.. folder.Strange])]
                    : ImmutableArray<SweepEffect>.Empty,
            ]
        );
    }

    /// <summary>
    /// Handles a directory's reply, unless it does not match its query. An upload of an earlier run that could still be
    /// committed is abandoned, since it has no writer; the next query then shows whether an earlier commit was
    /// accepted. A file unknown to the directory may have been renamed, so its current directory is queried.
    /// </summary>
    /// <param name="found">
    /// The current directories of the <see cref="Unsure"/> files, from the index. Other files do not exist.
    /// </param>
    public static (SweepState State, ImmutableArray<SweepEffect> Effects) OnOwned(
        SweepState s,
        FstProtocol.Owned answer,
        FsId fs,
        Guid session,
        IReadOnlyDictionary<FileId, DirectoryId> found
    )
    {
        if (!s.Asked.TryGetValue(answer.Asked, out var question) || question.Suspects.Length != answer.Verdicts.Length)
            return (s, []);
        var all = question.Suspects.Zip(answer.Verdicts).ToArray();
        var known = all.Where(IsKnown).Select(j => j.First).ToArray();
        var moved = known
            .Where(suspect => !IsUnclaimed(suspect))
            .Select(suspect =>
                found[suspect.File] == answer.Directory
                    ? ByVersion(suspect)
                    : suspect with
                    {
                        Directory = found[suspect.File],
                    }
            )
            .GroupBy(suspect => suspect.Directory)
            .Select(group => new Question(group.Key, [.. group], default));
        var forgotten = all.Where(IsForgotten).Select(j => j.First).ToArray();
        var judged = all.Where(j => !IsKnown(j) && !IsForgotten(j))
            .Select(j => answer.IsDeletionPaused && IsUnwanted(j) ? j with { Second = FstProtocol.Ownership.Wait } : j)
            .ToArray();
        var keep = judged
            .Where(j => j.Second == FstProtocol.Ownership.Keep && j.First.Complete)
            .Select(j => j.First.Held)
            .Concat(forgotten.Select(suspect => suspect.Held))
            .ToImmutableArray();
        var notWanted = judged.Where(j => IsUnwanted(j)).Select(j => j.First).ToLookup(suspect => suspect.IsUpdate);
        var drop = notWanted[false].ToArray();
        var givenUp = notWanted[true].Select(suspect => suspect.Held).ToImmutableArray();
        var unclaimed = judged
            .Where(j =>
                j.Second == FstProtocol.Ownership.Stranger
                || (j.Second == FstProtocol.Ownership.Unknown && !j.First.Complete)
            )
            .Select(j => (j.First, j.Second == FstProtocol.Ownership.Stranger))
            .Concat(known.Where(IsUnclaimed).Concat(forgotten).Select(suspect => (suspect, false)))
            .ToArray();
        var later = judged.Where(j => j.Second == FstProtocol.Ownership.Wait).Select(j => j.First).ToArray();
        var abandoned = later
            .Where(suspect => suspect.Complete)
            .Select(
                (suspect, i) =>
                    new SweepEffect.Abandon(
                        new FstProtocol.AbandonOpen(
                            suspect.Directory,
                            new OpId(session, s.Operations + 1 + (ulong)i),
                            suspect.Open,
                            suspect.File
                        )
                    )
            );
        var next = s with
        {
            Asked = s.Asked.Remove(answer.Asked),
            Waiting = moved.Aggregate(s.Waiting, (queue, next) => queue.Enqueue(next)),
            Later = s.Later.AddRange(later),
            Unclaimed = s.Unclaimed.AddRange(unclaimed.Take(MaxUnclaimed - s.Unclaimed.Count)),
            Operations = s.Operations + (ulong)later.Length,
            Counts = s.Counts with
            {
                Finished = s.Counts.Finished + (ulong)keep.Count(held => !held.IsUpdate),
                Partial = s.Counts.Partial + (ulong)givenUp.Length,
                Dropped = s.Counts.Dropped + (ulong)drop.Length,
                Unclaimed = s.Counts.Unclaimed + (ulong)unclaimed.Length,
                Replicas = s.Counts.Replicas - (ulong)drop.Count(suspect => !suspect.Complete),
            },
        };
        return (
            next,
            [
                .. keep.Length > 0 ? [new SweepEffect.Keep(keep)] : ImmutableArray<SweepEffect>.Empty,
                .. givenUp.Length > 0 ? [new SweepEffect.Discard(givenUp)] : ImmutableArray<SweepEffect>.Empty,
                .. drop.Length > 0 ? [Deletion(fs, answer.Directory, drop)] : ImmutableArray<SweepEffect>.Empty,
                .. abandoned,
            ]
        );

        bool IsKnown((Suspect Suspect, FstProtocol.Ownership Verdict) judged) =>
            judged.Verdict == FstProtocol.Ownership.Unknown && found.ContainsKey(judged.Suspect.File);

        // A crash can leave an acknowledged upload's copies unfinalized, and a salvage lists only finalized ones.
        bool IsForgotten((Suspect Suspect, FstProtocol.Ownership Verdict) judged) =>
            answer.IsAfterRestore
            && judged
                is (
                    { Complete: true, IsUpdate: false },
                    FstProtocol.Ownership.Unknown
                        or FstProtocol.Ownership.Stranger
                )
            && !IsKnown(judged);

        bool IsUnclaimed(Suspect suspect) =>
            found[suspect.File] == answer.Directory && (!suspect.Complete || suspect.IsUpdate);
    }

    /// <summary>Returns the files that a directory has reported as unknown.</summary>
    public static ImmutableArray<FileId> Unsure(SweepState s, FstProtocol.Owned answer) =>
        s.Asked.TryGetValue(answer.Asked, out var question)
            ?
            [
                .. question
                    .Suspects.Zip(answer.Verdicts)
                    .Where(j => j.Second == FstProtocol.Ownership.Unknown)
                    .Select(j => j.First.File),
            ]
            : [];

    /// <summary>Sends queries up to the limit, reads the next folder if none wait, and reports the end.</summary>
    public static (SweepState State, ImmutableArray<SweepEffect> Effects) GoOn(
        SweepState s,
        FsId fs,
        Guid session,
        Instant now,
        SweepSettings settings
    )
    {
        var effects = ImmutableArray.CreateBuilder<SweepEffect>();
        while (s.Asked.Count < settings.QuestionsInFlight && !s.Waiting.IsEmpty)
        {
            var question = s.Waiting.Peek() with { Sent = now };
            var op = new OpId(session, s.Operations + 1);
            s = s with
            {
                Waiting = s.Waiting.Dequeue(),
                Asked = s.Asked.Add(op, question),
                Operations = s.Operations + 1,
            };
            effects.Add(new SweepEffect.Ask(CreateQuery(op, question, fs)));
        }

        if (s.Waiting.IsEmpty && !s.Reading && !s.Read)
        {
            s = s with { Reading = true };
            effects.Add(new SweepEffect.ReadFolder());
        }

        if (!s.Read || !s.Waiting.IsEmpty || !s.Asked.IsEmpty)
            return (s, effects.ToImmutable());
        if (!s.Told)
            effects.Add(new SweepEffect.Tell(new FilesystemProtocol.Swept(s.Counts) { HasMore = !s.Later.IsEmpty }));
        if (s.Later.IsEmpty)
            effects.Add(new SweepEffect.Stop());
        return (s with { Told = true }, effects.ToImmutable());
    }

    /// <summary>Resends unanswered queries and requeues the postponed ones.</summary>
    public static (SweepState State, ImmutableArray<SweepEffect> Effects) OnTick(
        SweepState s,
        FsId fs,
        Instant now,
        SweepSettings settings
    )
    {
        var late = s.Asked.Where(asked => now - asked.Value.Sent >= settings.RetryInterval).ToArray();
        var again = s
            .Later.GroupBy(suspect => suspect.Directory)
            .SelectMany(group =>
                group.Chunk(settings.Batch).Select(batch => new Question(group.Key, [.. batch], default))
            );
        return (
            s with
            {
                Asked = s.Asked.SetItems(
                    late.Select(asked => KeyValuePair.Create(asked.Key, asked.Value with { Sent = now }))
                ),
                Waiting = again.Aggregate(s.Waiting, (queue, question) => queue.Enqueue(question)),
                Later = [],
            },
            [.. late.Select(asked => new SweepEffect.Ask(CreateQuery(asked.Key, asked.Value, fs)))]
        );
    }

    private static bool IsUnwanted((Suspect Suspect, FstProtocol.Ownership Verdict) judged) =>
        judged.Verdict is FstProtocol.Ownership.Drop or FstProtocol.Ownership.GivenUp
        || (judged.Verdict == FstProtocol.Ownership.Unknown && judged.Suspect.Complete);

    private static SweepEffect.Delete Deletion(FsId fs, DirectoryId directory, Suspect[] suspects) =>
        new(
            new FilesystemProtocol.Unwanted(
                new FstProtocol.DropReplicas(fs, directory, [.. suspects.Select(suspect => suspect.File)]),
                [.. suspects.Where(suspect => !suspect.Complete).Select(suspect => suspect.File)]
            )
        );

    private static FstProtocol.WhoOwns CreateQuery(OpId op, Question question, FsId fs) =>
        new(question.Directory, op, fs, [.. question.Suspects.Select(suspect => suspect.Held)]);

    /// <summary>Treats a rejected copy as an update, which is kept only if it has the current data.</summary>
    private static Suspect ByVersion(Suspect suspect) => suspect with { IsUpdate = true };

    private static Suspect ToSuspect(ReplicaRecord record, bool complete) =>
        new(record.File, record.Open, record.Directory, complete)
        {
            IsUpdate = record.Update is not null || (complete && record.IsConversion),
        };
}
