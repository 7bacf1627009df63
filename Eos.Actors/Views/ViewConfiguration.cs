using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// Holds the settings that administrators configured for spaces, groups, nodes and filesystems. As in EOS, they are
/// stored in the section `global` under keys such as `/config/eos&lt;instance&gt;/space/default#quota`, or with `group`
/// or `node` instead of `space`. <see cref="FsConfiguration"/> describes the keys of filesystems.
/// </summary>
/// <param name="Version">The version of the whole configuration at which the settings last changed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewConfiguration(
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> Spaces,
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> Groups,
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> Nodes,
    ImmutableSortedDictionary<FsId, FsConfiguration> Filesystems,
    ulong Version
)
{
    /// <summary>The configuration section for spaces, groups and nodes.</summary>
    public const string Section = "global";

    /// <summary>The kinds of objects that can be configured.</summary>
    public const string Space = "space",
        Group = "group",
        Node = "node";

    /// <summary>The key of the status, which is <c>on</c>, <c>off</c> or, for groups, <c>drain</c>.</summary>
    public const string StatusKey = NodeView.StatusKey;

    /// <summary>The space keys for the max filesystems per group (0 for no limit) and the number of groups.</summary>
    public const string GroupSizeKey = SpaceDefaults.GroupSizeKey,
        GroupModKey = SpaceDefaults.GroupModKey;

    /// <summary>The prefixes of the space keys that define policies and directory attributes.</summary>
    public const string PolicyPrefix = "policy.",
        AttributePrefix = "attr.";

    private static readonly ImmutableSortedDictionary<string, string> NoKeys = ImmutableSortedDictionary.Create<
        string,
        string
    >(StringComparer.Ordinal);
    private static readonly ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, string>> NoObjects =
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<string, string>>(StringComparer.Ordinal);

    public static readonly ViewConfiguration None = new(
        NoObjects,
        NoObjects,
        NoObjects,
        ImmutableSortedDictionary<FsId, FsConfiguration>.Empty,
        0
    );

    private static readonly string[] RuleKeys = ["sys.acl", "user.acl", "sys.eval.useracl"];

    private readonly bool _hasRules = Spaces.Values.Any(keys =>
        RuleKeys.Any(rule => keys.ContainsKey(AttributePrefix + rule))
    );

    /// <summary>The nodes that are about to restart, by the address in their filesystem reports.</summary>
    internal ImmutableHashSet<string> Drained { get; init; } = [];

    internal ImmutableDictionary<DirectoryId, TreeSettings> Trees { get; init; } =
        ImmutableDictionary<DirectoryId, TreeSettings>.Empty;

    internal TreeSnapshotTable Snapshots { get; init; } = TreeSnapshotTable.Empty;

    /// <summary>The stored default number of replicas, or null if the node's settings still decide it.</summary>
    internal DefaultReplicas? Replicas { get; init; }

    public static ViewConfiguration Parse(InstanceState instance)
    {
        var things = instance
            .Section(Section)
            .Select(v => (Path: v.Key.Split('#', 2), v.Value))
            .Where(v => v.Path.Length == 2)
            .Select(v => (Parts: v.Path[0].Split('/', 5), Key: v.Path[1], v.Value))
            .Where(v => v.Parts is ["", "config", _, _, _])
            .GroupBy(v => v.Parts[3])
            .ToDictionary(
                kind => kind.Key,
                kind =>
                    kind.GroupBy(v => v.Parts[4], StringComparer.Ordinal)
                        .ToImmutableSortedDictionary(
                            thing => thing.Key,
                            thing =>
                                thing.ToImmutableSortedDictionary(v => v.Key, v => v.Value, StringComparer.Ordinal),
                            StringComparer.Ordinal
                        )
            );
        return new(
            things.GetValueOrDefault(Space, NoObjects),
            things.GetValueOrDefault(Group, NoObjects),
            things.GetValueOrDefault(Node, NoObjects),
            ConfiguredFilesystems.All(instance),
            instance.SettingsVersion ?? instance.Version
        )
        {
            Drained = [.. NodeDrain.ParseAll(instance.Section(NodeDrain.Section)).Values.Select(d => d.DataAddress)],
            Snapshots = TreeSnapshotTable.Of(instance),
            Replicas = DefaultReplicas.Read(instance),
            Trees = instance
                .Section(TreeSettings.Section)
                .ToImmutableDictionary(tree => TreeSettings.IdOf(tree.Key), tree => TreeSettings.Parse(tree.Value)),
        };
    }

    /// <summary>Returns the full key of a value in <see cref="Section"/>.</summary>
    public static string KeyOf(string instance, string kind, string name, string key) =>
        $"/config/eos{instance}/{kind}/{name}#{key}";

    /// <summary>Returns the configured keys of a space, which may be empty.</summary>
    public ImmutableSortedDictionary<string, string> SpaceKeys(string name) => Spaces.GetValueOrDefault(name, NoKeys);

    public ImmutableSortedDictionary<string, string> GroupKeys(string name) => Groups.GetValueOrDefault(name, NoKeys);

    public ImmutableSortedDictionary<string, string> NodeKeys(string name) => Nodes.GetValueOrDefault(name, NoKeys);

    /// <summary>Returns the group's configured status, or its space's, or <c>on</c> by default.</summary>
    public string GroupStatus(string group) =>
        GroupKeys(group).GetValueOrDefault(StatusKey) ?? SpaceKeys(SpaceOf(group)).GetValueOrDefault(StatusKey) ?? "on";

    public bool IsNodeOn(string node) => NodeKeys(node).GetValueOrDefault(StatusKey, "on") == "on";

    /// <summary>Checks whether a switch of a space, such as <c>quota</c>, is on.</summary>
    public bool IsOn(string space, string key) => SpaceKeys(space).GetValueOrDefault(key) == "on";

    /// <summary>Returns the policies of a space, keyed without the prefix <c>policy.</c>.</summary>
    public ImmutableDictionary<string, string> Policies(string space) =>
        SpaceKeys(space)
            .Where(k => k.Key.StartsWith(PolicyPrefix, StringComparison.Ordinal))
            .ToImmutableDictionary(k => k.Key[PolicyPrefix.Length..], k => k.Value);

    /// <summary>Returns the attributes that a space applies to its directories, without the key prefix.</summary>
    public IEnumerable<KeyValuePair<string, string>> Attributes(string space) =>
        SpaceKeys(space)
            .Where(k => k.Key.StartsWith(AttributePrefix, StringComparison.Ordinal))
            .Select(k => KeyValuePair.Create(k.Key[AttributePrefix.Length..], k.Value));

    /// <summary>
    /// Returns the ACL settings of all spaces. Those of the default space also apply to directories without a space.
    /// </summary>
    public ImmutableArray<SpaceRule> SpaceRules(string defaultSpace) =>
        !_hasRules
            ? []
            :
            [
                .. Spaces.Keys.SelectMany(space =>
                    Attributes(space)
                        .Where(a => RuleKeys.Contains(a.Key))
                        .SelectMany(a =>
                            space == defaultSpace
                                ? [new SpaceRule("", a.Key, a.Value), new SpaceRule(space, a.Key, a.Value)]
                                : new[] { new SpaceRule(space, a.Key, a.Value) }
                        )
                ),
            ];

    /// <summary>Returns the space of a group named <c>space.index</c>, or the whole name if it has no index.</summary>
    public static string SpaceOf(string group) => group.LastIndexOf('.') is var dot and > 0 ? group[..dot] : group;
}
