using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>Decides how a filesystem repairs and reports missing or corrupt replicas.</summary>
internal static class DamageRules
{
    /// <summary>The max replicas per fault type in a report. The rest follow once these are examined.</summary>
    public const int MaxReported = 100;

    /// <summary>The retry delay for a stripe. It is longer than the timeout of a stripe repair.</summary>
    private static readonly TimeSpan StripeRetryDelay = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ReplicaRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Starts a repair. A failed repair is retried only after a delay, unless a caller is waiting: repairs read the
    /// other copies, so the bad copies of a lost or removed file would trigger each other forever.
    /// </summary>
    public static FilesystemStep OnFoundBad(FilesystemState s, FoundBad x, Instant now)
    {
        var file = x.Replica.Capability.File;
        if (!s.Bad.Contains(file))
            return FilesystemStep.To(
                WithBad(s, file, x.Fault),
                new FilesystemEffect.ToRestorer(x),
                new FilesystemEffect.Report()
            );
        var rest = x.Replica.Capability.Content.Layout.IsCoded ? StripeRetryDelay : ReplicaRetryDelay;
        return !x.IsAwaited && s.RepairFailedAt.TryGetValue(file, out var failed) && now - failed < rest
            ? FilesystemStep.To(s)
            : FilesystemStep.To(s, new FilesystemEffect.ToRestorer(x));
    }

    public static FilesystemState ExpireRetryDelays(FilesystemState s, Instant now)
    {
        var over = s.RepairFailedAt.Where(rest => now - rest.Value >= StripeRetryDelay).Select(rest => rest.Key);
        return s.RepairFailedAt.IsEmpty ? s : s with { RepairFailedAt = s.RepairFailedAt.RemoveRange(over) };
    }

    /// <summary>Leaves the repair to the master, because a scanner does not know the other locations.</summary>
    public static FilesystemStep OnScanFound(FilesystemState s, ScanFound x) =>
        FilesystemStep.To(
            (s.Bad.Contains(x.File) ? s : WithBad(s, x.File, x.Fault)) with
            {
                Unrepaired = s.Unrepaired.SetItem(x.File, x.Fault),
            }
        );

    public static FilesystemStep OnRepaired(FilesystemState s, FileId file) =>
        s.Bad.Contains(file) || s.Unrepaired.ContainsKey(file)
            ? FilesystemStep.To(WithoutBad(s, [file]), new FilesystemEffect.Report())
            : FilesystemStep.To(s);

    /// <summary>Clears the damage state of copies that were repaired, or deleted by a move or removal.</summary>
    public static FilesystemState WithoutBad(FilesystemState s, ImmutableArray<FileId> files) =>
        s with
        {
            Bad = s.Bad.Except(files),
            Unrepaired = s.Unrepaired.RemoveRange(files),
            RepairFailedAt = s.RepairFailedAt.RemoveRange(files),
            Faults = s.Faults with { Restored = s.Faults.Restored + (ulong)files.Count(s.Bad.Contains) },
        };

    public static FilesystemStep OnRepairFailed(FilesystemState s, LocalRepairFailed x, Instant now) =>
        FilesystemStep.To(
            s with
            {
                Unrepaired = s.Unrepaired.SetItem(x.File, x.Fault),
                RepairFailedAt = s.Bad.Contains(x.File) ? s.RepairFailedAt.SetItem(x.File, now) : s.RepairFailedAt,
            }
        );

    /// <summary>Removes a copy from the backlog, and reports more as soon as the master can take them.</summary>
    public static FilesystemStep OnExamined(FilesystemState s, FileId file)
    {
        var next = s with { Unrepaired = s.Unrepaired.Remove(file) };
        return next.Unrepaired.Count is > 0 and var left && left < s.Unrepaired.Count && left % (MaxReported / 2) == 0
            ? FilesystemStep.To(next, new FilesystemEffect.Report())
            : FilesystemStep.To(next);
    }

    /// <summary>Handles an order. Before boot, existing files may seem missing, so it fails with EAGAIN.</summary>
    /// <remarks>A repair order is accepted, because it may follow a boot order and the repair checks again.</remarks>
    public static FilesystemStep OnOrder(FilesystemState s, ReplicaOrder order)
    {
        if (order.ClearsFault)
        {
            var cleared = OnRepaired(s, order.File);
            return FilesystemStep.To(
                cleared.State,
                [.. cleared.Effects, new FilesystemEffect.Reply(OrderResult.Of(order))]
            );
        }
        if (s.Booted && order.Kind == OrderKind.List)
        {
            // A directory counts a replica before the filesystem has finalized it.
            var arriving = (ulong)s.Transfers.Values.Count(transfer => transfer.Writes);
            return FilesystemStep.To(s, new FilesystemEffect.List(order, s.Replicas + arriving));
        }
        if (s.Booted || order.IsRepair)
            return FilesystemStep.To(s, new FilesystemEffect.ToRestorer(order));

        var refusal = OrderResult.Of(order, Errno.TryAgain, $"filesystem {order.Fs} is unavailable: {s.Health.Text}");
        return FilesystemStep.To(s, new FilesystemEffect.Reply(refusal));
    }

    public static ImmutableArray<FileId> Reported(FilesystemState s, ReplicaFault fault) =>
        [.. s.Unrepaired.Where(bad => bad.Value == fault).Select(bad => bad.Key).Take(MaxReported)];

    private static FilesystemState WithBad(FilesystemState s, FileId file, ReplicaFault fault)
    {
        var (missing, broken) = fault == ReplicaFault.Missing ? (1u, 0u) : (0u, 1u);
        var faults = s.Faults with { Missing = s.Faults.Missing + missing, Broken = s.Faults.Broken + broken };
        return s with { Bad = s.Bad.Add(file), Faults = faults };
    }
}
