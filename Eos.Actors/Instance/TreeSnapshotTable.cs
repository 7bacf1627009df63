using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>The snapshot settings of all trees, by mark.</summary>
internal sealed class TreeSnapshotTable
{
    public static readonly TreeSnapshotTable Empty = new(ImmutableSortedDictionary<string, string>.Empty);

    private static readonly ConditionalWeakTable<ImmutableSortedDictionary<string, string>, TreeSnapshotTable> Parsed =
    [];

    private TreeSnapshotTable(ImmutableSortedDictionary<string, string> section) =>
        Trees = section.ToImmutableSortedDictionary(
            tree => TreeSettings.IdOf(tree.Key),
            tree => TreeSnapshotSettings.Parse(tree.Value)
        );

    public ImmutableSortedDictionary<DirectoryId, TreeSnapshotSettings> Trees { get; }

    /// <summary>Returns the settings of a mark, or null if its tree no longer supports snapshots.</summary>
    public TreeSnapshotSettings? this[DirectoryId mark] =>
        Trees.GetValueOrDefault(mark) is { State: not TreeSnapshotState.Ending } settings ? settings : null;

    public static TreeSnapshotTable Of(InstanceState instance) =>
        instance.Section(TreeSnapshotSettings.Section) is { IsEmpty: false } section
            ? Parsed.GetValue(section, values => new(values))
            : Empty;

    /// <summary>Returns the revision that stores a tree's settings, or removes them if they are null.</summary>
    public static Revision Set(DirectoryId mark, TreeSnapshotSettings? settings, string note) =>
        Revision
            .None.And(TreeSnapshotSettings.Section, TreeSettings.KeyOf(mark), settings?.Serialize())
            .And(TreeSnapshotSettings.EpochSection, TreeSettings.KeyOf(mark), settings?.Epochs) with
        {
            Note = note,
        };

    /// <summary>Returns the mark of the tree with this root directory, or 0 if snapshots are not enabled.</summary>
    public DirectoryId MarkOf(DirectoryId top) => Trees.FirstOrDefault(tree => tree.Value.Top == top.Value).Key;

    /// <summary>Returns EBUSY if the directory is the root of a tree that has snapshots, or else null.</summary>
    public Refusal? CheckRemoval(DirectoryId directory) =>
        this[MarkOf(directory)] is { Snapshots.IsEmpty: false }
            ? new(Errno.Busy, "has snapshots; remove them first with 'eos snapshot rm'")
            : null;
}
