using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The directory commands and events that limit the space of snapshots.</summary>
internal static partial class TreeSnapshotSpaceProtocol
{
    /// <summary>Begins or ends the exclusion of one directory, and of its new subdirectories.</summary>
    /// <param name="Epoch">The tree's last epoch. The command fails with EBUSY if a later snapshot exists.</param>
    [Message("dir.exclude")]
    public sealed partial record SetExclusion(
        DirectoryId Directory,
        Call Call,
        [Field(3)] bool IsExcluded,
        [Field(4)] ulong Epoch
    ) : IWholeCommand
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
    [Message("dir.charge-history")]
    public sealed partial record ChargeHistory(DirectoryId Directory, Call Call, [Field(3)] HistoryCharge Charge)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            directory.Self!.IsQuotaNode
            && !directory.Quota.WithHistory(Charge).History.SequenceEqual(directory.Quota.History)
                ? Decision.Accept(new HistoryCharged(this.StampAt(facts), Charge), this.Done())
                : Decision.Answer(this.Done());
    }

    [Message("dir.e.excluded")]
    public sealed partial record ExclusionChanged(Stamp Stamp, [Field(2, 3)] TreeSnapshotExclusion Exclusion)
        : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = directory.Self! with { Exclusion = Exclusion },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.history-charged")]
    public sealed partial record HistoryCharged(Stamp Stamp, [Field(2)] HistoryCharge Charge) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Quota = directory.Quota.WithHistory(Charge),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }
}
