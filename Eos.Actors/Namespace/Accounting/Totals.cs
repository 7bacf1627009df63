using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>Holds the totals of a directory tree, excluding its root directory.</summary>
/// <param name="Bytes">The sum of all file sizes.</param>
/// <param name="Modified">The newest propagated change time. See <see cref="DirectoryState.TreeModified"/>.</param>
/// <param name="Usage">The usage by owner, excluding nested quota nodes, in <see cref="UsageTable"/> order.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("tree-totals")]
public sealed partial record TreeTotals(
    [Field(1)] ulong Files,
    [Field(2)] ulong Directories,
    [Field(3)] ulong Bytes,
    [Field(4)] Instant Modified,
    [Field(5)] ImmutableArray<OwnerUsage> Usage
)
{
    public static readonly TreeTotals None = new(0, 0, 0, Instant.Epoch, UsageTable.Empty);
}

/// <summary>
/// Holds the totals that a child has reported for its tree. Later reports have a higher <paramref name="Version"/>, and
/// 0 means that none has arrived yet.
/// </summary>
/// <param name="IsQuotaNode">Whether the child is a quota node, and so accounts for its own usage.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChildTotals(ulong Version, bool IsQuotaNode, TreeTotals Totals)
{
    public static readonly ChildTotals Silent = new(0, false, TreeTotals.None);

    /// <summary>Whether the child may have changed without a due mark. Its first report ends that.</summary>
    internal bool IsAwaited { get; init; }

    /// <inheritdoc cref="Namespace.Totals.Changes"/>
    internal ulong Changes { get; init; }
}

/// <summary>A child directory and its reported totals.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("child-report")]
public sealed partial record ChildReport([Field(1)] DirectoryId Child, [Field(2, 3, 4, 5, 300)] ChildTotals Row);

/// <summary>
/// Holds a directory's accounting state: the usage of its own files, its children's latest reports, and whether its
/// parent is up to date. A subdirectory has a row only while it is an entry of this directory, so reports from one that
/// was moved away are ignored.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Totals
{
    public static readonly Totals Empty = new();

    /// <summary>The usage of the directory's own files and opens.</summary>
    public ImmutableArray<OwnerUsage> Own { get; init; } = UsageTable.Empty;

    public ImmutableDictionary<DirectoryId, ChildTotals> Rows { get; init; } =
        ImmutableDictionary<DirectoryId, ChildTotals>.Empty;

    /// <summary>The sum of the children's rows. Its modification time never decreases.</summary>
    [NotEncoded] // Only its modification time is encoded.
    public TreeTotals Below { get; init; } = TreeTotals.None;

    /// <summary>The report version, which increases with each event that changes the report to the parent.</summary>
    public ulong Version { get; init; }

    /// <summary>A number that increases with each change in the tree, or 0 if changes are not counted yet.</summary>
    internal ulong Changes { get; init; }

    /// <summary>
    /// Whether the parent may lack the latest version. If so, an index row ensures that this directory is woken when it
    /// is passivated.
    /// </summary>
    public bool IsDue { get; init; }

    /// <summary>Accounts for a new entry: adds a file's usage, or a row for a child.</summary>
    public Totals With(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry f => this with { Own = Own.Plus(f.File.Owner, Usage.Measure(f.File)) },
            ChildEntry c => With(c.Id),
            _ => this,
        };

    /// <summary>Accounts for a removed entry: subtracts a file's usage or a child's totals.</summary>
    public Totals Without(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry f => this with { Own = Own.Minus(f.File.Owner, Usage.Measure(f.File)) },
            ChildEntry c => Without(c.Id),
            _ => this,
        };

    public Totals With(DirectoryProtocol.OpenRecord open) =>
        this with
        {
            Own = Own.Plus(open.Owner, Usage.Measure(open)),
        };

    public Totals Without(DirectoryProtocol.OpenRecord open) =>
        this with
        {
            Own = Own.Minus(open.Owner, Usage.Measure(open)),
        };

    internal Totals WithAwaited(DirectoryId child) =>
        this with
        {
            Rows = Rows.SetItem(child, ChildTotals.Silent with { IsAwaited = true }),
        };

    private Totals With(DirectoryId child) =>
        Rows.ContainsKey(child) ? this : this with { Rows = Rows.Add(child, ChildTotals.Silent) };

    private Totals Without(DirectoryId child)
    {
        if (!Rows.TryGetValue(child, out var row))
            return this;
        var left = this with { Rows = Rows.Remove(child) };
        return row.Version == 0 ? left : left with { Below = Exchange([row.Totals], []) };
    }

    /// <summary>Returns the reports of current children that are newer than the stored ones.</summary>
    public ImmutableArray<ChildReport> News(IEnumerable<ChildReport> reports) =>
        [.. reports.Where(r => Rows.TryGetValue(r.Child, out var row) && row.Version < r.Row.Version)];

    public Totals Heard(ImmutableArray<ChildReport> reports)
    {
        var rows = Rows.ToBuilder();
        var gone = new List<TreeTotals>();
        var come = new List<TreeTotals>();
        foreach (var report in News(reports))
        {
            gone.Add(rows[report.Child].Totals);
            come.Add(report.Row.Totals);
            rows[report.Child] = report.Row;
        }
        return this with { Rows = rows.ToImmutable(), Below = Exchange(gone, come) };
    }

    /// <summary>Recomputes <see cref="Below"/> from the rows.</summary>
    public static TreeTotals SumOf(IReadOnlyCollection<ChildTotals> rows, Instant newest) =>
        (Empty with { Below = TreeTotals.None with { Modified = newest } }).Exchange(
            [],
            [.. rows.Select(r => r.Totals)]
        );

    private TreeTotals Exchange(IReadOnlyCollection<TreeTotals> gone, IReadOnlyCollection<TreeTotals> come)
    {
        var files = Below.Files;
        var directories = Below.Directories;
        var bytes = Below.Bytes;
        var newest = Below.Modified;
        foreach (var one in come)
        {
            files += one.Files;
            directories += one.Directories;
            bytes += one.Bytes;
            newest = one.Modified > newest ? one.Modified : newest;
        }
        foreach (var one in gone)
        {
            files -= one.Files;
            directories -= one.Directories;
            bytes -= one.Bytes;
        }
        return new TreeTotals(
            files,
            directories,
            bytes,
            newest,
            Below.Usage.Exchange(gone.Select(t => t.Usage), come.Select(t => t.Usage))
        );
    }
}
