using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// The directories that root has excluded from snapshots. Each is stored with the ids from itself up to the top of its
/// tree, so that a rename finds those below it without a search. Some may have been removed since.
/// </summary>
internal sealed class ExcludedDirectories
{
    public const int MaxCount = 10_000;

    private const string Section = TreeSnapshotSettings.Section + "-excluded";

    private static readonly ConditionalWeakTable<
        ImmutableSortedDictionary<string, string>,
        ExcludedDirectories
    > Parsed = [];

    private readonly ImmutableSortedDictionary<string, string> _section;
    private readonly ILookup<DirectoryId, DirectoryId> _byAncestor;

    private ExcludedDirectories(ImmutableSortedDictionary<string, string> section)
    {
        _section = section;
        _byAncestor = section
            .SelectMany(one => one.Value.Split(' '), (one, ancestor) => (one.Key, Ancestor: ancestor))
            .ToLookup(pair => TreeSettings.IdOf(pair.Ancestor), pair => TreeSettings.IdOf(pair.Key));
    }

    public int Count => _section.Count;

    public static ExcludedDirectories Of(InstanceState instance) =>
        Parsed.GetValue(instance.Section(Section), section => new(section));

    /// <param name="lineage">The directory, followed by its ancestors in the tree.</param>
    public static Revision Add(Revision revision, List<DirectoryId> lineage) =>
        revision.And(Section, TreeSettings.KeyOf(lineage[0]), string.Join(' ', lineage.Select(TreeSettings.KeyOf)));

    public static Revision Remove(Revision revision, DirectoryId directory) =>
        revision.And(Section, TreeSettings.KeyOf(directory), null);

    public bool Contains(DirectoryId directory) => _section.ContainsKey(TreeSettings.KeyOf(directory));

    public IEnumerable<DirectoryId> AtOrBelow(DirectoryId directory) => _byAncestor[directory];
}
