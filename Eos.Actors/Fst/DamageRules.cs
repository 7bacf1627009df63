using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>What a filesystem does about replicas that are missing or broken, and what it reports of them.</summary>
internal static class DamageRules
{
    /// <summary>Replicas of each kind in one report. The others follow when the master has looked at these.</summary>
    private const int MostReported = 100;

    public static FilesystemStep OnFoundBad(FilesystemState s, FoundBad x)
    {
        var file = x.Replica.Capability.File;
        if (s.Bad.Contains(file))
            return FilesystemStep.To(s, new FilesystemEffect.ToRestorer(x));

        var faults =
            x.Fault == ReplicaFault.Missing
                ? s.Faults with
                {
                    Missing = s.Faults.Missing + 1,
                }
                : s.Faults with
                {
                    Broken = s.Faults.Broken + 1,
                };
        return FilesystemStep.To(
            s with
            {
                Bad = s.Bad.Add(file),
                Faults = faults,
            },
            new FilesystemEffect.ToRestorer(x),
            new FilesystemEffect.Report()
        );
    }

    public static FilesystemStep OnMadeGood(FilesystemState s, FileId file)
    {
        if (!s.Bad.Contains(file))
            return FilesystemStep.To(s);

        var faults = s.Faults with { Restored = s.Faults.Restored + 1 };
        return FilesystemStep.To(
            s with
            {
                Bad = s.Bad.Remove(file),
                Unrepaired = s.Unrepaired.Remove(file),
                Faults = faults,
            },
            new FilesystemEffect.Report()
        );
    }

    public static FilesystemStep OnLeftBad(FilesystemState s, LeftBad x) =>
        FilesystemStep.To(s with { Unrepaired = s.Unrepaired.SetItem(x.File, x.Fault) });

    public static FilesystemStep OnExamined(FilesystemState s, FileId file) =>
        FilesystemStep.To(s with { Unrepaired = s.Unrepaired.Remove(file) });

    /// <summary>A filesystem that does not serve says so: what it can't find may be there all the same.</summary>
    public static FilesystemStep OnOrder(FilesystemState s, ReplicaOrder order)
    {
        if (s.Booted)
            return FilesystemStep.To(s, new FilesystemEffect.ToRestorer(order));

        var refusal = OrderResult.Of(order, Errno.TryAgain, $"filesystem {order.Fs} does not serve: {s.Health.Text}");
        return FilesystemStep.To(s, new FilesystemEffect.Reply(refusal));
    }

    public static ImmutableArray<FileId> Reported(FilesystemState s, ReplicaFault fault) =>
        [.. s.Unrepaired.Where(bad => bad.Value == fault).Select(bad => bad.Key).Take(MostReported)];
}
