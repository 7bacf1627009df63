using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Master;

/// <summary>The registration of a cluster member.</summary>
/// <param name="Cluster">The id of the member's cluster.</param>
/// <param name="Roles">The node's roles, separated by commas.</param>
/// <param name="Name">The node's display name.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Enrolment(Incarnation Node, ulong Cluster, string Roles, string Name)
{
    public bool Has(string role) => Roles.Split(',').Contains(role);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Node.Uid} {Cluster} {Roles} {Name}");

    /// <summary>Parses a stored registration, or returns null if the text is malformed.</summary>
    public static Enrolment? Parse(string place, string text)
    {
        var part = text.Split(' ', 4);
        return
            part.Length == 4
            && int.TryParse(part[0], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var uid)
            && Digits.TryParse(part[1], out ulong cluster)
            ? new Enrolment(new Incarnation(place, uid), cluster, part[2], part[3])
            : null;
    }
}

/// <summary>
/// The cluster's member list, stored in the configuration. <c>cluster.founded</c> is the cluster id,
/// <c>cluster.member.host:port</c> registers a member, <c>cluster.cut.host:port</c> lists the nodes that it cannot
/// reach, and <c>cluster.leaves.host:port</c> marks it as leaving for that reason. A node registers once it is up, and
/// only in the recorded cluster, so the founder of a new cluster has seen all members of the previous one.
/// </summary>
/// <param name="Version">The version of the whole configuration.</param>
/// <param name="Cluster">The token of the founder's lease, or 0 if no cluster was ever founded.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterRoll(ulong Version, ulong Cluster, ImmutableSortedDictionary<string, Enrolment> Members)
{
    public const string Prefix = "cluster.";
    internal const string FoundedKey = Prefix + "founded";
    private const string ShardsKey = Prefix + "shards";
    private const string MemberKey = Prefix + "member.";
    private const string CutKey = Prefix + "cut.";
    private const string LeavesKey = Prefix + "leaves.";

    /// <summary>The default shard count of the releases that do not store it.</summary>
    private const int LegacyShardCount = 256;

    public static readonly ClusterRoll Empty = new(
        0,
        0,
        ImmutableSortedDictionary.Create<string, Enrolment>(StringComparer.Ordinal)
    );

    /// <summary>The number of directory shards. If members disagreed, a directory could run on two nodes.</summary>
    public int Shards { get; init; } = LegacyShardCount;

    /// <summary>The broken links that the nodes have reported.</summary>
    public ImmutableArray<Cut> Cuts { get; init; } = [];

    /// <summary>The nodes that are leaving because of a broken link.</summary>
    public ImmutableHashSet<Incarnation> Leavers { get; init; } = [];

    public static ClusterRoll FromValues(ulong version, ImmutableSortedDictionary<string, string> values)
    {
        var members = values
            .Where(v => v.Key.StartsWith(MemberKey, StringComparison.Ordinal))
            .Select(v => Enrolment.Parse(v.Key[MemberKey.Length..], v.Value))
            .OfType<Enrolment>();
        return new ClusterRoll(
            version,
            Digits.TryParse(values.GetValueOrDefault(FoundedKey), out ulong cluster) ? cluster : 0,
            members.ToImmutableSortedDictionary(m => m.Node.Place, m => m, StringComparer.Ordinal)
        )
        {
            Shards = int.TryParse(values.GetValueOrDefault(ShardsKey), CultureInfo.InvariantCulture, out var shards)
                ? shards
                : LegacyShardCount,
            Cuts =
            [
                .. values
                    .Where(v => v.Key.StartsWith(CutKey, StringComparison.Ordinal))
                    .SelectMany(v => Cut.Parse(v.Key[CutKey.Length..], v.Value)),
            ],
            Leavers =
            [
                .. values
                    .Where(v => v.Key.StartsWith(LeavesKey, StringComparison.Ordinal))
                    .Select(v => Incarnation.Parse(v.Value))
                    .OfType<Incarnation>(),
            ],
        };
    }

    /// <summary>Returns the members that have a valid session.</summary>
    public ImmutableArray<Enrolment> Living(IReadOnlySet<Incarnation> sessions) =>
        [.. Members.Values.Where(m => m.Cluster == Cluster && sessions.Contains(m.Node))];

    public bool Has(Incarnation node) =>
        Members.TryGetValue(node.Place, out var member) && member.Node == node && member.Cluster == Cluster;

    /// <summary>Returns the changes that record a new cluster: its id, its shard count and its only member.</summary>
    public ImmutableSortedDictionary<string, string?> Founded(Enrolment founder, int shards) =>
        Changes(
            Members
                .Keys.Where(place => place != founder.Node.Place)
                .Select(place => KeyValuePair.Create(MemberKey + place, (string?)null))
                .Concat(DeleteLinkRecords(_ => true))
                .Append(
                    KeyValuePair.Create(FoundedKey, (string?)founder.Cluster.ToString(CultureInfo.InvariantCulture))
                )
                .Append(KeyValuePair.Create(ShardsKey, (string?)shards.ToString(CultureInfo.InvariantCulture)))
                .Append(KeyValuePair.Create(MemberKey + founder.Node.Place, (string?)founder.ToString()))
        );

    /// <summary>Returns the changes that register a member and remove the members without a session.</summary>
    public ImmutableSortedDictionary<string, string?> Enrolled(Enrolment member, IReadOnlySet<Incarnation> sessions) =>
        Changes(
            Members
                .Values.Where(m => m.Node.Place != member.Node.Place && !sessions.Contains(m.Node))
                .Select(m => KeyValuePair.Create(MemberKey + m.Node.Place, (string?)null))
                .Concat(DeleteLinkRecords(node => !sessions.Contains(node)))
                .Append(KeyValuePair.Create(MemberKey + member.Node.Place, (string?)member.ToString()))
        );

    /// <summary>Returns the change that records which nodes a node cannot reach, or clears the record.</summary>
    public static ImmutableSortedDictionary<string, string?> Unheard(
        Incarnation node,
        IReadOnlyCollection<Incarnation> silent
    ) => Changes([KeyValuePair.Create(CutKey + node.Place, silent.Count == 0 ? null : Cut.Text(node, silent))]);

    /// <summary>Returns the change that marks a member as leaving.</summary>
    public static ImmutableSortedDictionary<string, string?> Leaves(Incarnation node) =>
        Changes([KeyValuePair.Create(LeavesKey + node.Place, (string?)node.ToString())]);

    /// <summary>Returns the changes that delete the broken-link and leaving records of the matching nodes.</summary>
    private IEnumerable<KeyValuePair<string, string?>> DeleteLinkRecords(Func<Incarnation, bool> by) =>
        Cuts.Select(cut => cut.From)
            .Where(by)
            .Select(node => CutKey + node.Place)
            .Concat(Leavers.Where(by).Select(node => LeavesKey + node.Place))
            .Distinct()
            .Select(key => KeyValuePair.Create(key, (string?)null));

    private static ImmutableSortedDictionary<string, string?> Changes(
        IEnumerable<KeyValuePair<string, string?>> changes
    ) => changes.ToImmutableSortedDictionary(StringComparer.Ordinal);
}
