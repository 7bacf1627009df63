using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The directory commands and events for tracked trees and mirrors.</summary>
internal static partial class TreeProtocol
{
    /// <summary>Directs the changes of the directory and its new subdirectories to a tree's change feed.</summary>
    /// <param name="Tree">The tree, or 0 for none.</param>
    /// <param name="IsArrival">Whether the feed already has readers, which must then list the directory.</param>
    [Message("dir.mark-tree")]
    public sealed partial record MarkTree(
        DirectoryId Directory,
        Call Call,
        [Field(3)] DirectoryId Tree,
        [Field(4)] bool IsArrival
    ) : IWholeCommand
    {
        /// <inheritdoc cref="DirectoryRecord.HoldsProc"/>
        [Field(5)]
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
    [Message("dir.copy-entry")]
    public sealed partial record CopyEntry(
        DirectoryId Directory,
        Call Call,
        [Field(3)] TreeEntry Original,
        [Field(4)] FileId NewFile,
        [Field(5)] LayoutId Layout
    ) : INamedCommand
    {
        public string Name => Original.Name;

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => MirrorRules.Copy(directory, this, facts);
    }

    [Message("dir.e.tree-marked")]
    public sealed partial record TreeMarked(Stamp Stamp, [Field(2)] DirectoryId Tree, [Field(3)] bool IsArrival)
        : IDoneEvent
    {
        /// <summary>Whether to set <see cref="DirectoryRecord.HoldsProc"/>, which is never cleared.</summary>
        [Field(4)]
        public bool HoldsProc { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = directory.Self! with { Tree = Tree, HoldsProc = HoldsProc || directory.Self.HoldsProc },
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.directory-copied")]
    public sealed partial record DirectoryCopied(Stamp Stamp, [Field(2)] FileImport Properties) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory with
            {
                Self = MirrorRules.Apply(directory.Self!, Properties).ChangedAt(Stamp.At),
            };

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }
}
