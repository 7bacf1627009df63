using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>
/// Bytes are discarded by file and open, and a slow disk does it late. The next copy of a file has the same open, so
/// nothing is written under it until the discard is done.
/// </summary>
internal static class DiscardRules
{
    /// <summary>Remembers the discards that a step orders.</summary>
    public static FilesystemStep Noted(FilesystemStep step)
    {
        foreach (var effect in step.Effects)
            if (effect is FilesystemEffect.Discard discard)
                step = step with { State = step.State with { Discarding = step.State.Discarding.Add(discard) } };
        return step;
    }

    public static bool Hinders(FilesystemState s, Capability c) =>
        !s.Discarding.IsEmpty && s.Discarding.Exists(discard => discard.File == c.File && discard.Open == c.Open);

    /// <summary>A transfer may have begun since the sweep has seen them: then they are its own.</summary>
    public static FilesystemStep OnLeftovers(FilesystemState s, Leftovers x) =>
        FilesystemStep.To(
            s,
            [
                .. x
                    .Opens.Where(held => !TransferRules.Uses(s, held))
                    .Select(held => new FilesystemEffect.Discard(held.File, held.Open) { IsLeftover = true }),
            ]
        );

    /// <summary>A leftover that won't go fails no filesystem: each boot would find it again.</summary>
    public static FilesystemStep OnDiscarded(FilesystemState s, Discarded x)
    {
        var next = x.Order is null ? s : s with { Discarding = s.Discarding.Remove(x.Order) };
        return x is { Refusal: { } refusal, Order: not { IsLeftover: true } }
            ? MountRules.Trouble(next, refusal)
            : FilesystemStep.To(next);
    }
}
