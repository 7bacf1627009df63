using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The directory commands and events for snapshots of trees.</summary>
internal static partial class TreeSnapshotProtocol
{
    /// <summary>The application name with which root may change the directories of preserved files.</summary>
    public const string KeeperApp = "eos-snapshots";

    /// <summary>Sets the mark of the directory and its new subdirectories.</summary>
    /// <param name="Mark">The mark, or 0 to remove it, and with it any exclusion.</param>
    [Message("dir.mark-snapshots")]
    public sealed partial record MarkSnapshots(DirectoryId Directory, Call Call, [Field(3)] DirectoryId Mark)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            directory.Self!.Snapshots == Mark && (Mark != default || !directory.Self.Exclusion.IsActive)
                ? Decision.Answer(this.Done())
                : Decision.Accept(new SnapshotsMarked(this.StampAt(facts), Mark), this.Done());
    }

    /// <summary>
    /// Opens the copy that preserves a file before an update. The reply is <see cref="Done"/> if the copy exists, or
    /// <see cref="FileOpened"/>, which has the earlier open if the copy is already being made.
    /// </summary>
    [Message("dir.open-copy")]
    public sealed partial record OpenCopy(DirectoryId Directory, Call Call, string Name, [Field(4)] OpenPlan Plan)
        : INamedCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts)
        {
            var earlier = (directory.Entries.Find(Name) as FileEntry)?.File;
            if (earlier is not null && PreservationRules.Covers(earlier, Plan.Size ?? 0))
                return Decision.Answer(this.Done());
            if (
                WriterRules.FindOpen(directory, Name) is { } open
                && open.Expires > facts.Now
                && open.Plan.Size >= Plan.Size
            )
                return Decision.Answer(new FileOpened(Directory, Call.Op, open));

            var plan = Plan with { Replaces = earlier?.Id };
            return OpenRules.OpenFile(
                directory,
                new OpenFile(Directory, Call, Name, Overwrite: earlier is not null, plan),
                facts
            );
        }
    }

    /// <summary>A name to take out of the snapshots of a range of epochs.</summary>
    /// <param name="Entry">The entry that the first of them shows.</param>
    [Wire("purged-entry")]
    public sealed partial record PurgedEntry(
        [Field(1)] DirectoryId Directory,
        [Field(2, As = nameof(EntryShapes.Entry))] DirectoryEntry Entry,
        [Field(3)] ulong First,
        [Field(4)] ulong Last
    ) { }

    /// <summary>
    /// Takes names out of snapshots. It goes to the directory whose id is the tree's mark, because those of the names
    /// may be gone. Its event changes nothing, and only carries the undo rows.
    /// </summary>
    [Message("dir.purge-entries")]
    public sealed partial record PurgeEntries(
        DirectoryId Directory,
        Call Call,
        [Field(3)] ImmutableArray<PurgedEntry> Entries
    ) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            Call.Caller is { IsRoot: true, App: KeeperApp } && directory.Self!.Snapshots == Directory
                ? Decision.Accept(new SnapshotsMarked(this.StampAt(facts), Directory), this.Done())
                : this.Refuse(Errno.NotPermitted, "only 'eos snapshot purge' can change a snapshot");
    }

    [Message("dir.e.snapshots-marked")]
    public sealed partial record SnapshotsMarked(Stamp Stamp, [Field(2)] DirectoryId Mark) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = directory.Self! with
                {
                    Snapshots = Mark,
                    Exclusion = Mark == default ? default : directory.Self.Exclusion,
                },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>Records that a file which the preceding events deleted goes to the preserved files instead.</summary>
    [Message("dir.e.file-preserved")]
    public sealed partial record FilePreserved(Stamp Stamp, [Field(2)] Handover Leaves) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithPreserved(Leaves, Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [Leaves.File.Id] };
    }
}
