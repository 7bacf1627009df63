using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Files that came to a filesystem which may have had them before: restored, moved or converted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Returns
{
    public static readonly Returns None = new();

    /// <summary>When <see cref="Recent"/> was begun.</summary>
    public Instant Since { get; init; }

    public ImmutableHashSet<FileId> Recent { get; init; } = [];

    /// <summary>What was recent before.</summary>
    public ImmutableHashSet<FileId> Earlier { get; init; } = [];

    /// <summary>Orders to delete such files, and the directory that is to confirm each.</summary>
    public ImmutableDictionary<FileId, DirectoryId> Doubted { get; init; } =
        ImmutableDictionary<FileId, DirectoryId>.Empty;

    /// <summary>About some of the doubted; null: none is on its way.</summary>
    public FstProtocol.WhoOwns? Question { get; init; }
}

/// <summary>
/// An order to delete names a file only, and is repeated: one that meant an earlier replica may come while a new one is
/// made, or after it. Such an order waits until the new bytes are kept or discarded, and is obeyed only if its
/// directory then still wants it. Until the answer no further replica of the file is begun, so the answer stays true.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReturnRules
{
    /// <summary>A file is remembered at least this long, far longer than an order is on its way.</summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    /// <summary>The bytes of a transfer are a replica now.</summary>
    public static Returns OnKept(Returns returns, Capability c) =>
        c.MayReturn ? returns with { Recent = returns.Recent.Add(c.File) } : returns;

    /// <summary>Sets aside those files of an order for which it may be out of date.</summary>
    public static FilesystemState Doubt(FilesystemState s, FstProtocol.DropReplicas order)
    {
        var returns = s.Returns;
        var arriving = Arriving(s);
        var doubted = order
            .Files.Where(file =>
                arriving.Contains(file) || returns.Recent.Contains(file) || returns.Earlier.Contains(file)
            )
            .Where(file => !s.Memory.Drops.ContainsKey(file))
            .Select(file => KeyValuePair.Create(file, order.Directory));
        return s with { Returns = returns with { Doubted = returns.Doubted.SetItems(doubted) } };
    }

    /// <summary>Adds the next question to a step, unless one is on its way.</summary>
    public static FilesystemStep Ask(FilesystemStep step, FilesystemFacts facts)
    {
        var s = step.State;
        if (s.Returns.Question is not null || s.Returns.Doubted.IsEmpty)
            return step;
        var arriving = Arriving(s);
        var files = s
            .Returns.Doubted.Where(order => !arriving.Contains(order.Key))
            .Take(DropRules.FilesPerJob)
            .GroupBy(order => order.Value, order => new FstProtocol.Held(order.Key, default))
            .FirstOrDefault();
        if (files is null)
            return step;
        var question = new FstProtocol.WhoOwns(
            files.Key,
            new OpId(facts.Session, s.Begun + 1),
            facts.Identity.Id,
            [.. files]
        );
        return step with
        {
            State = s with { Begun = s.Begun + 1, Returns = s.Returns with { Question = question } },
            Effects = step.Effects.Add(new FilesystemEffect.ToDirectory(question)),
        };
    }

    /// <summary>The answer to <see cref="Returns.Question"/>. An order that is not confirmed is forgotten.</summary>
    public static FilesystemStep OnOwned(FilesystemState s, FstProtocol.Owned answer, FilesystemFacts facts)
    {
        var question = s.Returns.Question!;
        var files = question.Replicas.Select(replica => replica.File).ToList();
        var confirmed = files
            .Zip(answer.Verdicts)
            .Where(judged => judged.Second == FstProtocol.Ownership.Drop)
            .Select(judged => judged.First);
        var returns = s.Returns with { Doubted = s.Returns.Doubted.RemoveRange(files), Question = null };
        return Ask(DropRules.Obey(s with { Returns = returns }, question.Directory, confirmed, facts), facts);
    }

    /// <summary>Time has passed: asks (again), and forgets what came long ago.</summary>
    public static FilesystemStep Repeat(FilesystemState s, FilesystemFacts facts)
    {
        if (facts.Now - s.Returns.Since >= Remembered)
            s = s with { Returns = s.Returns with { Since = facts.Now, Recent = [], Earlier = s.Returns.Recent } };
        return s.Returns.Question is { } question
            ? FilesystemStep.To(s, new FilesystemEffect.ToDirectory(question))
            : Ask(FilesystemStep.To(s), facts);
    }

    private static HashSet<FileId> Arriving(FilesystemState s) =>
        [.. s.Transfers.Values.Select(transfer => transfer.Capability).Where(c => c.MayReturn).Select(c => c.File)];
}
