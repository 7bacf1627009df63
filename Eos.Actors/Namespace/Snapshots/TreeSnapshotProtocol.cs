using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>The directory commands and events for snapshots of trees. Requires format 6.</summary>
internal static class TreeSnapshotProtocol
{
    /// <summary>The application name with which root may change the directories of preserved files.</summary>
    public const string KeeperApp = "eos-snapshots";

    /// <summary>Sets the mark of the directory and its new subdirectories.</summary>
    /// <param name="Mark">The mark, or 0 for none.</param>
    public sealed record MarkSnapshots(DirectoryId Directory, Call Call, DirectoryId Mark) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            directory.Self!.Snapshots == Mark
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

    public sealed record SnapshotsMarked(Stamp Stamp, DirectoryId Mark) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = directory.Self! with { Snapshots = Mark },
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
