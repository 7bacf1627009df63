using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>The directory commands and events that limit the space of snapshots.</summary>
internal static class TreeSnapshotSpaceProtocol
{
    /// <summary>Begins or ends the exclusion of one directory, and of its new subdirectories.</summary>
    /// <param name="Epoch">The tree's last epoch. The command fails with EBUSY if a later snapshot exists.</param>
    public sealed record SetExclusion(DirectoryId Directory, Call Call, bool IsExcluded, ulong Epoch) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts)
        {
            var old = directory.Self!.Exclusion;
            if (old.IsActive == IsExcluded)
                return Decision.Answer(this.Done());

            var range = IsExcluded ? old.BeginAfter(Epoch) : old with { Until = Epoch };
            return Decision.Accept(new ExclusionChanged(this.StampAt(facts), range), this.Done());
        }
    }

    /// <summary>Replaces a tree's charge on a quota node. A charge of 0 bytes removes it.</summary>
    public sealed record ChargeHistory(DirectoryId Directory, Call Call, HistoryCharge Charge) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            directory.Self!.IsQuotaNode
            && !directory.Quota.WithHistory(Charge).History.SequenceEqual(directory.Quota.History)
                ? Decision.Accept(new HistoryCharged(this.StampAt(facts), Charge), this.Done())
                : Decision.Answer(this.Done());
    }

    public sealed record ExclusionChanged(Stamp Stamp, TreeSnapshotExclusion Exclusion) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = directory.Self! with { Exclusion = Exclusion },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record HistoryCharged(Stamp Stamp, HistoryCharge Charge) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Quota = directory.Quota.WithHistory(Charge),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<SetExclusion>(
                "dir.exclude",
                (m, w) =>
                {
                    w.Flag(3, m.IsExcluded);
                    w.UInt(4, m.Epoch);
                },
                r => new SetExclusion(To(r), CallOf(r), r.Flag(3), r.UInt(4))
            ),
            Command<ChargeHistory>(
                "dir.charge-history",
                (m, w) => w.Part(3, HistoryCharge.Codec, m.Charge),
                r => new ChargeHistory(To(r), CallOf(r), r.Part(3, HistoryCharge.Codec))
            ),
            Event<ExclusionChanged>(
                "dir.e.excluded",
                (m, w) =>
                {
                    w.UInt(2, m.Exclusion.After);
                    w.UInt(3, m.Exclusion.Until);
                },
                r => new ExclusionChanged(At(r), new(r.UInt(2), r.UInt(3)))
            ),
            Event<HistoryCharged>(
                "dir.e.history-charged",
                (m, w) => w.Part(2, HistoryCharge.Codec, m.Charge),
                r => new HistoryCharged(At(r), r.Part(2, HistoryCharge.Codec))
            ),
        ];
}
