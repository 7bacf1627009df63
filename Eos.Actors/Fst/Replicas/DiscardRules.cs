using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>
/// Blocks writes for a file and open while a discard of their data is pending. A slow disk may run the discard late,
/// and would then delete the next copy of the file, which has the same open id.
/// </summary>
internal static class DiscardRules
{
    /// <summary>Records the discard effects of a step as pending.</summary>
    public static FilesystemStep TrackDiscards(FilesystemStep step)
    {
        foreach (var effect in step.Effects)
            if (effect is FilesystemEffect.Discard discard)
                step = step with { State = step.State with { Discarding = step.State.Discarding.Add(discard) } };
        return step;
    }

    public static bool IsDiscardPending(FilesystemState s, Capability c) =>
        !s.Discarding.IsEmpty && s.Discarding.Exists(discard => discard.File == c.File && discard.Open == c.Open);

    /// <summary>Discards leftovers of a sweep, except those that a transfer has started to use since.</summary>
    public static FilesystemStep OnLeftovers(FilesystemState s, Leftovers x) =>
        FilesystemStep.To(
            s,
            [
                .. x
                    .Opens.Where(held => !TransferRules.Uses(s, held))
                    .Select(held => new FilesystemEffect.Discard(held.File, held.Open) { IsLeftover = true }),
            ]
        );

    /// <summary>Completes a discard. A leftover never fails the filesystem, as each boot would hit it.</summary>
    public static FilesystemStep OnDiscarded(FilesystemState s, Discarded x)
    {
        var next = x.Order is null ? s : s with { Discarding = s.Discarding.Remove(x.Order) };
        return x is { Refusal: { } refusal, Order: not { IsLeftover: true } }
            ? MountRules.OnDiskError(next, refusal)
            : FilesystemStep.To(next);
    }
}
