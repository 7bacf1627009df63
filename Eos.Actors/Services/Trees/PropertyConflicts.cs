using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Services;

/// <summary>
/// The changes of owners, modes and attributes that never reached the other site, and that a failback would undo. Each
/// is kept as an empty file in <c>conflicts</c>, with the entry's key and old properties. Until that file is removed,
/// the entry grants nothing that the old properties withhold.
/// </summary>
internal sealed class PropertyConflicts(TreeDependencies dependencies)
{
    private ImmutableDictionary<string, ImmutableList<TreeEntry>> _byKey = ImmutableDictionary<
        string,
        ImmutableList<TreeEntry>
    >.Empty;

    /// <summary>The number of entries in <c>conflicts</c> when it was last read, or null if it must be read.</summary>
    private ulong? _countRead;

    /// <summary>A text that changes whenever a conflict is added or settled. Empty if there are none.</summary>
    public string Signature { get; private set; } = "";

    /// <summary>Returns the source's entry without the permissions that its old state withholds.</summary>
    public static TreeEntry Narrow(TreeEntry wanted, TreeEntry old)
    {
        var next = MirrorNarrowing.Between(old, wanted)?.Properties ?? wanted.Properties;

        // The mode of a file has no effect without this attribute.
        var attributes =
            old.Properties.Attributes.GetValueOrDefault(PosixRules.Key) == PosixRules.Posix
                ? next.Attributes.SetItem(PosixRules.Key, PosixRules.Posix)
                : next.Attributes;
        return wanted with
        {
            Properties = next with
            {
                Mode = next.Mode | (old.Properties.Mode & Permission.Sticky),
                Modified = wanted.Properties.Modified,
                Attributes = attributes,
            },
        };
    }

    /// <summary>Narrows a source entry if it has conflicts.</summary>
    public TreeEntry Narrow(TreeEntry wanted) => _byKey.GetValueOrDefault(wanted.Key, []).Aggregate(wanted, Narrow);

    /// <summary>Reads the conflicts again if their number has changed. Must not run during a pass.</summary>
    public async Task RefreshAsync(DirectoryId conflicts, ulong count, CancellationToken cancel)
    {
        if (count == _countRead)
            return;
        var entries = await DescriptionPages.ListAsync(conflicts, after =>
            dependencies.RunAsync(steps => steps.Describer.ListAsync(default, after), cancel)
        ) ?? [];
        var found = entries
            .Values.Where(entry => entry.Name.StartsWith(PrefixOf(entry), StringComparison.Ordinal))
            .ToList();
        _byKey = found
            .GroupBy(entry => entry.Key)
            .ToImmutableDictionary(same => same.Key, same => same.ToImmutableList());
        Signature = found.Count == 0 ? "" : MirrorKeys.Digest(string.Join('/', found.Select(entry => entry.Name)));
        _countRead = count;
    }

    /// <summary>Stores a local entry's properties as a conflict, unless another of its hard links has.</summary>
    public async Task AddAsync(TreeName at, TreeEntry old, DirectoryId conflicts, CancellationToken cancel)
    {
        var properties = old.IsDirectory
            ? old.Properties with
            {
                Mode = old.Properties.Mode & Modes.PermissionsAndSticky,
            }
            : old.Properties;
        var record = new TreeEntry("", IsDirectory: false, 0, properties);
        if (_byKey.GetValueOrDefault(old.Key, []).Exists(record.HasPropertiesOf))
            return;
        _countRead = null;
        await dependencies.RunAsync(
            steps => steps.Aside.RecordAsideAsync(at, record, PrefixOf(record), conflicts),
            cancel
        );
        ImmutableInterlocked.AddOrUpdate(ref _byKey, old.Key, [record], (_, others) => others.Add(record));
    }

    /// <summary>Returns the start of a conflict's name. A name that began with the key would be restored.</summary>
    private static string PrefixOf(TreeEntry entry) => MirrorKeys.Digest($"properties {entry.Key}");
}
