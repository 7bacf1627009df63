using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>A committed update whose blocks could not be merged into its replica.</summary>
/// <param name="Due">The time of the next retry, or null while a retry is running.</param>
internal sealed record FailedFold(FileId File, OpenId Open, int Tries, Instant? Due);

/// <summary>
/// Retries merging committed updates into their replicas, with exponential backoff. Until a merge succeeds, the new
/// blocks are read from the update, and take up space twice.
/// </summary>
internal static class FoldRules
{
    private const int MaxDoublings = 7;

    /// <summary>Handles the result of a merge. Only its first failure counts as a filesystem error.</summary>
    public static FilesystemStep OnKept(FilesystemState s, Kept x, FilesystemFacts facts)
    {
        var hasFailed = x.Refusal is { Why: not Errno.NoEntry };
        if (s.FailedFolds.TryGetValue(x.Transfer, out var fold))
            return FilesystemStep.To(
                hasFailed
                    ? Postpone(s, x.Transfer, fold, facts)
                    : s with
                    {
                        FailedFolds = s.FailedFolds.Remove(x.Transfer),
                    }
            );
        if (hasFailed && s.Transfers.GetValueOrDefault(x.Transfer)?.Capability is { Updates: not null } update)
            s = Postpone(s, x.Transfer, new FailedFold(update.File, update.Open, 0, null), facts);
        return TransferRules.OnKept(s, x, facts.Identity.Id);
    }

    public static (FilesystemState State, ImmutableArray<FilesystemEffect> Effects) Repeat(
        FilesystemState s,
        FilesystemFacts facts
    )
    {
        var tries = ImmutableArray.CreateBuilder<FilesystemEffect>();
        foreach (var (id, fold) in s.FailedFolds)
        {
            if (fold.Due is not { } due || facts.Now < due)
                continue;
            s = s with { FailedFolds = s.FailedFolds.SetItem(id, fold with { Due = null }) };
            tries.Add(new FilesystemEffect.Keep(id, fold.File, fold.Open));
        }
        return (s, tries.ToImmutable());
    }

    private static FilesystemState Postpone(FilesystemState s, TransferId id, FailedFold fold, FilesystemFacts facts)
    {
        var pause = facts.Settings.RetryInterval * (1 << Math.Min(fold.Tries, MaxDoublings));
        var later = fold with { Tries = fold.Tries + 1, Due = facts.Now + pause };
        return s with { FailedFolds = s.FailedFolds.SetItem(id, later) };
    }
}
