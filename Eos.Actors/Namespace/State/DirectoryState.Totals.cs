using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

public sealed partial record DirectoryState
{
    /// <summary>The attribute that makes a directory propagate modification times to its parent.</summary>
    public const string Propagation = "sys.mtime.propagation";

    public Totals Totals { get; init; } = Totals.Empty;

    /// <summary>The quota state; empty unless this directory is a quota node.</summary>
    public QuotaNode Quota { get; init; } = QuotaNode.Empty;

    /// <summary>
    /// Whether this directory reflects modification times from its subtree and propagates them to its parent.
    /// </summary>
    public bool PassesChanges => Self!.Attributes.TryGetValue(Propagation, out var value) && value == "1";

    /// <summary>
    /// The time of the latest name change in the tree (EOS's sync time). A change propagates upward as long as each
    /// directory on the path has <see cref="Propagation"/>.
    /// </summary>
    public Instant TreeModified =>
        PassesChanges && Totals.Below.Modified > Self!.Times.Modified ? Totals.Below.Modified : Self!.Times.Modified;

    /// <summary>The totals of the whole tree, as far as subdirectories have reported them. Costs O(owners).</summary>
    public TreeTotals Tree =>
        new(
            Counts.Files + Totals.Below.Files,
            Counts.Directories + Totals.Below.Directories,
            Counts.Bytes + Totals.Below.Bytes,
            TreeModified,
            Totals.Own.IsEmpty ? Totals.Below.Usage : UsageTable.Sum([Totals.Own, Totals.Below.Usage])
        );

    /// <summary>The totals of the whole tree without the usage per owner. Costs O(1).</summary>
    public TreeCounts TreeCounts =>
        new(
            Counts.Files + Totals.Below.Files,
            Counts.Directories + Totals.Below.Directories,
            Counts.Bytes + Totals.Below.Bytes,
            TreeModified
        );

    /// <summary>The totals that this directory reports to its parent.</summary>
    public ChildReport Report
    {
        get
        {
            var tree = Tree with { Modified = PassesChanges ? TreeModified : Instant.Epoch };
            return new ChildReport(
                Self!.Id,
                new ChildTotals(
                    Totals.Version,
                    Self.IsQuotaNode,
                    Self.IsQuotaNode ? tree with { Usage = UsageTable.Empty } : tree
                )
                {
                    Changes = Totals.Changes,
                }
            );
        }
    }

    /// <summary>Sets whether the directory is a quota node, and its quota state.</summary>
    internal DirectoryState WithQuota(bool isNode, QuotaNode quota) =>
        this with
        {
            Self = Self! with { IsQuotaNode = isNode },
            Quota = quota,
        };

    /// <summary>Increments the version of the totals if the report to the parent has changed.</summary>
    private DirectoryState WithNextVersion(DirectoryState before)
    {
        if (before.Self is null || !HasReportChangedSince(before))
            return this;
        return this with { Totals = Totals with { Version = before.Totals.Version + 1 } };
    }

    private bool HasReportChangedSince(DirectoryState before)
    {
        if (Counts != before.Counts || Totals.Own != before.Totals.Own || Totals.Changes != before.Totals.Changes)
            return true;
        if (!ReferenceEquals(Totals.Below, before.Totals.Below))
            return true;
        if (ReferenceEquals(Self, before.Self))
            return false;
        return Self!.Parent != before.Self!.Parent
            || Self.IsQuotaNode != before.Self.IsQuotaNode
            || PassesChanges != before.PassesChanges
            || (PassesChanges && TreeModified != before.TreeModified);
    }
}
