using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>The directory commands and events for snapshots of trees.</summary>
internal static class TreeSnapshotProtocol
{
    /// <summary>The application name with which root may change the directories of preserved files.</summary>
    public const string KeeperApp = "eos-snapshots";

    /// <summary>Sets the mark of the directory and its new subdirectories.</summary>
    /// <param name="Mark">The mark, or 0 to remove it, and with it any exclusion.</param>
    public sealed record MarkSnapshots(DirectoryId Directory, Call Call, DirectoryId Mark) : IWholeCommand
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
    public sealed record OpenCopy(DirectoryId Directory, Call Call, string Name, OpenPlan Plan) : INamedCommand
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
    public sealed record PurgedEntry(DirectoryId Directory, DirectoryEntry Entry, ulong First, ulong Last)
    {
        public static readonly Shape<PurgedEntry> Codec = new(
            "purged-entry",
            (v, w) =>
            {
                w.UInt(1, v.Directory.Value);
                w.Part(2, EntryShapes.Entry, v.Entry);
                w.UInt(3, v.First);
                w.UInt(4, v.Last);
            },
            r => new PurgedEntry(new(r.UInt(1)), r.Part(2, EntryShapes.Entry), r.UInt(3), r.UInt(4))
        );
    }

    /// <summary>
    /// Takes names out of snapshots. It goes to the directory whose id is the tree's mark, because those of the names
    /// may be gone. Its event changes nothing, and only carries the undo rows.
    /// </summary>
    public sealed record PurgeEntries(DirectoryId Directory, Call Call, ImmutableArray<PurgedEntry> Entries)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            Call.Caller is { IsRoot: true, App: KeeperApp } && directory.Self!.Snapshots == Directory
                ? Decision.Accept(new SnapshotsMarked(this.StampAt(facts), Directory), this.Done())
                : this.Refuse(Errno.NotPermitted, "only 'eos snapshot purge' can change a snapshot");
    }

    public sealed record SnapshotsMarked(Stamp Stamp, DirectoryId Mark) : IDoneEvent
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
    public sealed record FilePreserved(Stamp Stamp, Handover Leaves) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithPreserved(Leaves, Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [Leaves.File.Id] };
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<MarkSnapshots>(
                "dir.mark-snapshots",
                (m, w) => w.UInt(3, m.Mark.Value),
                r => new MarkSnapshots(To(r), CallOf(r), new DirectoryId(r.UInt(3)))
            ),
            Command<OpenCopy>(
                "dir.open-copy",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Part(4, EntryShapes.Plan, m.Plan);
                },
                r => new OpenCopy(To(r), CallOf(r), r.Text(3), r.Part(4, EntryShapes.Plan))
            ),
            Command<PurgeEntries>(
                "dir.purge-entries",
                (m, w) => w.Parts(3, PurgedEntry.Codec, m.Entries),
                r => new PurgeEntries(To(r), CallOf(r), r.Parts(3, PurgedEntry.Codec))
            ),
            Event<SnapshotsMarked>(
                "dir.e.snapshots-marked",
                (m, w) => w.UInt(2, m.Mark.Value),
                r => new SnapshotsMarked(At(r), new DirectoryId(r.UInt(2)))
            ),
            Event<FilePreserved>(
                "dir.e.file-preserved",
                (m, w) => w.Part(2, HandoverWire.Shape, m.Leaves),
                r => new FilePreserved(At(r), r.Part(2, HandoverWire.Shape))
            ),
        ];
}
