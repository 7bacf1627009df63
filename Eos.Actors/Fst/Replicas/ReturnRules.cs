using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Tracks files restored, moved or converted to a filesystem that may have had them before.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Returns
{
    public static readonly Returns None = new();

    /// <summary>The time at which <see cref="Recent"/> was last reset.</summary>
    public Instant Since { get; init; }

    public ImmutableHashSet<FileId> Recent { get; init; } = [];

    /// <summary>The files that arrived in the period before <see cref="Since"/>.</summary>
    public ImmutableHashSet<FileId> Earlier { get; init; } = [];

    /// <summary>The files whose deletion order may be stale, with the directory that must confirm each.</summary>
    public ImmutableDictionary<FileId, DirectoryId> Doubted { get; init; } =
        ImmutableDictionary<FileId, DirectoryId>.Empty;

    /// <summary>The outstanding query about some of the <see cref="Doubted"/> files, or null.</summary>
    public FstProtocol.WhoOwns? Question { get; init; }
}

/// <summary>
/// Protects new replicas from stale deletion orders. An order names only a file and is retried, so it may arrive during
/// or after the creation of a newer replica. Such an order waits until the new data is kept or discarded, and runs only
/// if the directory confirms it. No other replica of the file starts before that reply.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ReturnRules
{
    /// <summary>How long an arrived file is tracked at least, which far exceeds the delay of any order.</summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    /// <summary>Records that a restored or converted file has become a replica on this filesystem.</summary>
    public static Returns OnKept(Returns returns, Capability c) =>
        c.MayReturn ? returns with { Recent = returns.Recent.Add(c.File) } : returns;

    /// <summary>Records that a file arrives on this filesystem as a fill, whose log holds acknowledged data.</summary>
    internal static Returns OnBegun(Returns returns, Capability c, FsId fs) =>
        c.Fill?.Target == fs ? returns with { Recent = returns.Recent.Add(c.File) } : returns;

    /// <summary>Defers the deletion of those files for which the order may be stale.</summary>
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

    /// <summary>Adds the next confirmation query to a step, unless one is outstanding.</summary>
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

    /// <summary>Handles the reply to <see cref="Returns.Question"/>. Unconfirmed orders are dropped.</summary>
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

    /// <summary>Sends or resends the confirmation query, and stops tracking old arrivals.</summary>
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
