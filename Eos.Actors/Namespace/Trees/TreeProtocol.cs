using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>The directory commands and events for tracked trees and mirrors.</summary>
internal static class TreeProtocol
{
    /// <summary>Directs the changes of the directory and its new subdirectories to a tree's change feed.</summary>
    /// <param name="Tree">The tree, or 0 for none.</param>
    /// <param name="IsArrival">Whether the feed already has readers, which must then list the directory.</param>
    public sealed record MarkTree(DirectoryId Directory, Call Call, DirectoryId Tree, bool IsArrival) : IWholeCommand
    {
        /// <inheritdoc cref="DirectoryRecord.HoldsProc"/>
        public bool HoldsProc { get; init; }

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            directory.Self!.Tree == Tree
                ? Decision.Answer(this.Done())
                : Decision.Accept(
                    new TreeMarked(this.StampAt(facts), Tree, IsArrival) { HoldsProc = HoldsProc },
                    this.Done()
                );
    }

    /// <summary>Gives an entry the properties of its original. An empty file is created if the name is free.</summary>
    /// <param name="Original">The original entry; an empty name means the directory itself.</param>
    public sealed record CopyEntry(
        DirectoryId Directory,
        Call Call,
        TreeEntry Original,
        FileId NewFile,
        LayoutId Layout
    ) : INamedCommand
    {
        public string Name => Original.Name;

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MirrorRules.Copy(directory, this, facts);
    }

    public sealed record TreeMarked(Stamp Stamp, DirectoryId Tree, bool IsArrival) : IDoneEvent
    {
        /// <summary>Whether to set <see cref="DirectoryRecord.HoldsProc"/>, which is never cleared.</summary>
        public bool HoldsProc { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = directory.Self! with { Tree = Tree, HoldsProc = HoldsProc || directory.Self.HoldsProc },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record DirectoryCopied(Stamp Stamp, FileImport Properties) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = MirrorRules.Apply(directory.Self!, Properties).ChangedAt(Stamp.At),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<MarkTree>(
                "dir.mark-tree",
                (m, w) =>
                {
                    w.UInt(3, m.Tree.Value);
                    w.Flag(4, m.IsArrival);
                    w.Flag(5, m.HoldsProc);
                },
                r => new MarkTree(To(r), CallOf(r), new DirectoryId(r.UInt(3)), r.Flag(4)) { HoldsProc = r.Flag(5) }
            ),
            Command<CopyEntry>(
                "dir.copy-entry",
                (m, w) =>
                {
                    w.Part(3, TreeEntry.Codec, m.Original);
                    w.UInt(4, m.NewFile.Value);
                    w.UInt(5, m.Layout.Value);
                },
                r => new CopyEntry(
                    To(r),
                    CallOf(r),
                    r.Part(3, TreeEntry.Codec),
                    new FileId(r.UInt(4)),
                    new LayoutId(r.UInt32(5))
                )
            ),
            Event<TreeMarked>(
                "dir.e.tree-marked",
                (m, w) =>
                {
                    w.UInt(2, m.Tree.Value);
                    w.Flag(3, m.IsArrival);
                    w.Flag(4, m.HoldsProc);
                },
                r => new TreeMarked(At(r), new DirectoryId(r.UInt(2)), r.Flag(3)) { HoldsProc = r.Flag(4) }
            ),
            Event<DirectoryCopied>(
                "dir.e.directory-copied",
                (m, w) => w.Part(2, FileImport.Codec, m.Properties),
                r => new DirectoryCopied(At(r), r.Part(2, FileImport.Codec))
            ),
        ];
}
