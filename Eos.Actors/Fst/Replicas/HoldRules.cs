using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>Specifies the outcome of a complete upload. New values may only be appended.</summary>
public enum Settlement
{
    /// <summary>The directory has accepted the file.</summary>
    Keep = 1,

    /// <summary>The directory will never accept the file.</summary>
    Drop = 2,
}

/// <summary>
/// Holds a complete upload on a filesystem other than the head, until the head or the directory decides to keep or
/// discard it. Data is never dropped while the open can still be committed: after a Wait reply, the open is abandoned
/// and the query repeated. If the directory does not know the file, the file may have moved, so its current directory
/// is queried.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HoldRules
{
    /// <summary>The max wait before the directory is queried, if there is no reason to wait for the head.</summary>
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(10);

    public static FilesystemStep Hold(FilesystemState s, Hold x, FilesystemFacts facts)
    {
        if (
            s.Transfers.TryGetValue(x.Transfer, out var transfer)
            && transfer is { Writes: true, Commit: null, Awaiting: null }
        )
            return FilesystemStep.To(
                With(s, x.Transfer, transfer, new Awaiting(facts.Now, null)),
                new FilesystemEffect.Reply(new Holding(x.Transfer))
            );
        var refusal = new Refusal(Errno.TryAgain, "the filesystem was restarted during the transfer");
        return FilesystemStep.To(
            s,
            new FilesystemEffect.Discard(x.Record.File, x.Record.Open),
            new FilesystemEffect.Reply(new NotStored(x.Transfer, refusal))
        );
    }

    /// <summary>Applies the head's decision. Does nothing if this filesystem does not hold the upload.</summary>
    public static FilesystemStep Settle(FilesystemState s, Settle x)
    {
        var (id, transfer) = s.Transfers.FirstOrDefault(t =>
            t.Value is { Awaiting: not null, Attempt: null, Capability: var c } && c.File == x.File && c.Open == x.Open
        );
        return transfer is null ? FilesystemStep.To(s) : Settle(s, id, transfer, x.Settlement);
    }

    /// <summary>Applies the directory's reply to an ownership query.</summary>
    public static FilesystemStep OnOwned(FilesystemState s, FstProtocol.Owned x, FilesystemFacts facts)
    {
        var (id, transfer) = s.Transfers.FirstOrDefault(t =>
            t.Value.Awaiting is { Asked: { } asked } && asked == x.Asked
        );
        if (transfer is null || x.Verdicts.Length != 1)
            return FilesystemStep.To(s);
        switch (x.Verdicts[0])
        {
            case FstProtocol.Ownership.Keep when transfer is { Restores: true, Refused: { } refusal }:
                return KeepRefusedCopy(s, id, transfer, refusal);
            case FstProtocol.Ownership.Keep:
                return Settle(s, id, transfer, Settlement.Keep);
            // A restored directory may have forgotten the commit, and a salvage would conclude that there was none.
            case FstProtocol.Ownership.GivenUp
            or FstProtocol.Ownership.Unknown
                when x.IsAfterRestore && transfer is { Capability.IsInSeries: true, Commit: null }:
                return FilesystemStep.To(With(s, id, transfer, new Awaiting(facts.Now, null)));
            case FstProtocol.Ownership.Drop or FstProtocol.Ownership.GivenUp:
                return Drop(s, id, x.WasNeverCommitted ? transfer : WithUnknownOutcome(transfer));
            case FstProtocol.Ownership.Unknown:
            case FstProtocol.Ownership.Stranger when transfer.Attempt is not null: // A new directory has restarted.
                return FilesystemStep.To(s, new FilesystemEffect.Locate(x.Asked, transfer.Capability.File));
            case FstProtocol.Ownership.Wait:
                var c = transfer.Capability;
                var abandoned = new Awaiting(facts.Now, null) { IsOverdue = true };
                return FilesystemStep.To(
                    With(s with { Begun = s.Begun + 1 }, id, transfer, abandoned),
                    new FilesystemEffect.ToDirectory(
                        new FstProtocol.AbandonOpen(c.Directory, new OpId(facts.Session, s.Begun + 1), c.Open, c.File)
                    )
                );
            default:
                return FilesystemStep.To(With(s, id, transfer, new Awaiting(facts.Now, null)));
        }
    }

    /// <summary>
    /// Handles the result of an index lookup. If the index names the directory that did not know the file, the query is
    /// repeated, as a rename may be in progress. If the file is still unknown, it has left this filesystem and the hold
    /// ends. Data that is not deleted yet is kept for fsck to check.
    /// </summary>
    public static FilesystemStep OnLocated(FilesystemState s, Located x, FilesystemFacts facts)
    {
        var (id, transfer) = s.Transfers.FirstOrDefault(t =>
            t.Value.Awaiting is { Asked: { } asked } && asked == x.Asked
        );
        if (transfer is not { Awaiting: { } awaiting } || !x.IsKnown)
            return FilesystemStep.To(s);
        if (x.Directory is not { } directory)
            return Drop(s, id, WithUnknownOutcome(transfer));
        if (directory == (awaiting.Elsewhere ?? transfer.Capability.Directory))
            return awaiting.IsOverdue && !IsUpdate(transfer)
                ? Settle(s, id, transfer, Settlement.Keep)
                : FilesystemStep.To(With(s, id, transfer, awaiting with { At = facts.Now, IsOverdue = true }));
        var (next, question) = QueryOwnership(s, id, transfer, awaiting with { Elsewhere = directory }, facts);
        return FilesystemStep.To(next, question);
    }

    /// <summary>Queries the directory about each held upload whose timeout has expired.</summary>
    public static (FilesystemState State, ImmutableArray<FilesystemEffect> Effects) Repeat(
        FilesystemState s,
        FilesystemFacts facts
    )
    {
        var questions = ImmutableArray.CreateBuilder<FilesystemEffect>();
        foreach (
            var (id, transfer) in s
                .Transfers.Where(t =>
                    t.Value.Awaiting is { } awaiting && facts.Now - awaiting.At >= Timeout(s, t.Value, facts)
                )
                .ToArray()
        )
        {
            (s, var question) = QueryOwnership(s, id, transfer, transfer.Awaiting!, facts);
            questions.Add(question);
        }

        return (s, questions.ToImmutable());
    }

    /// <summary>Makes the head query the directory about an upload whose commit has an unknown outcome.</summary>
    public static FilesystemStep Doubt(FilesystemState s, TransferId id, Transfer transfer, FilesystemFacts facts)
    {
        var (next, question) = QueryOwnership(s, id, transfer, new Awaiting(facts.Now, null), facts);
        return FilesystemStep.To(next, question);
    }

    /// <summary>Discards an upload. If its commit was rejected, sends the error to the writer.</summary>
    public static FilesystemStep Drop(FilesystemState s, TransferId id, Transfer transfer)
    {
        var c = transfer.Capability;
        var next = s with { Transfers = s.Transfers.Remove(id) };
        var discard = new FilesystemEffect.Discard(c.File, c.Open);
        return transfer.Refused is { } refusal
            ? FilesystemStep.To(next, discard, new FilesystemEffect.Answer(id, new NotStored(id, refusal)))
            : FilesystemStep.To(next, discard);
    }

    /// <summary>
    /// Returns how long to wait before a query. A drain cannot finish while uploads are held, so the wait is short if
    /// the head is already overdue, the disk is drained as dead, or the upload is inline and waits for no client.
    /// </summary>
    private static TimeSpan Timeout(FilesystemState s, Transfer held, FilesystemFacts facts) =>
        held is { Refused: not null, Restores: false } ? facts.Settings.RetryInterval // Its client is waiting.
        : (
            held.Awaiting!.IsOverdue
            || held.Attempt is not null
            || facts.StatusOf(s) == FstProtocol.ConfigStatus.DrainDead
        )
        && ShortTimeout < facts.Settings.SettleTimeout
            ? ShortTimeout
        : facts.Settings.SettleTimeout;

    /// <summary>Keeps a rejected copy, as an earlier attach may still succeed. Otherwise fsck finds it.</summary>
    private static FilesystemStep KeepRefusedCopy(FilesystemState s, TransferId id, Transfer transfer, Refusal why)
    {
        var step = Settle(s, id, transfer, Settlement.Keep);
        return step with { Effects = step.Effects.Add(new FilesystemEffect.Answer(id, new NotStored(id, why))) };
    }

    /// <summary>
    /// Replaces the error of a repeated update that found its open or directory gone, because its first commit may
    /// have succeeded. An upload needs none of this: the directory tracks its file until this filesystem drops it.
    /// </summary>
    private static Transfer WithUnknownOutcome(Transfer transfer) =>
        IsInPlace(transfer) && transfer.Refused is { Why: Errno.Busy or Errno.NoEntry }
            ? transfer with
            {
                Refused = new Refusal(
                    Errno.TryAgain,
                    "the outcome is not known: the response to the commit was lost, and the file has changed since"
                ),
            }
            : transfer;

    private static bool IsInPlace(Transfer transfer) =>
        transfer.Capability is { Operation: CapabilityOperation.Write, Updates: not null };

    /// <summary>Treats a restored copy as an update, since the disk may hold other data of the file.</summary>
    private static bool IsUpdate(Transfer transfer) => transfer.Capability.ChangesFile || transfer.Restores;

    private static (FilesystemState State, FilesystemEffect Question) QueryOwnership(
        FilesystemState s,
        TransferId id,
        Transfer transfer,
        Awaiting awaiting,
        FilesystemFacts facts
    )
    {
        var c = transfer.Capability;
        var op = new OpId(facts.Session, s.Begun + 1);
        return (
            With(s with { Begun = s.Begun + 1 }, id, transfer, awaiting with { At = facts.Now, Asked = op }),
            new FilesystemEffect.ToDirectory(
                new FstProtocol.WhoOwns(
                    awaiting.Elsewhere ?? c.Directory,
                    op,
                    facts.Identity.Id,
                    [new FstProtocol.Held(c.File, c.Open) { IsUpdate = IsUpdate(transfer) }]
                )
                {
                    Generation = IsInPlace(transfer) ? c.Generation : 0,
                }
            )
        );
    }

    internal static FilesystemStep Settle(FilesystemState s, TransferId id, Transfer transfer, Settlement settlement) =>
        settlement == Settlement.Keep
            ? FilesystemStep.To(
                With(s, id, transfer, null),
                new FilesystemEffect.Keep(id, transfer.Capability.File, transfer.Capability.Open)
            )
            : Drop(s, id, transfer);

    private static FilesystemState With(FilesystemState s, TransferId id, Transfer transfer, Awaiting? awaiting) =>
        s with
        {
            Transfers = s.Transfers.SetItem(id, transfer with { Awaiting = awaiting }),
        };
}
